#include "pg/function/library.hpp"

#include "pg/function/call.hpp"
#include "pg/query/tree/signatures.hpp"
#include "sql/row/sql_clock.hpp"
#include "sql/schema_text/sqlite_features.hpp"

namespace ddb::pg {

std::unique_ptr<Environment> environment_without_client() {
  // Parsed at once, since all threads read them.
  static Settings defaults;
  static const Settings::Parsed& parsed = defaults.parsed();
  (void)parsed;
  auto out = std::make_unique<Environment>();
  out->settings = &defaults;
  out->schema = [none = std::make_shared<const sql::Schema>()] { return none; };
  out->unix_microseconds = [] { return sql::time_of_day().count(); };
  return out;
}

static void add_shared_function(sqlite3* db, std::string_view name) {
  const std::string called{name};
  if (name.starts_with(sql::postgres_function_prefix)) name.remove_prefix(sql::postgres_function_prefix.size());
  bool is_scalar = false;
  for (Function one : scalar_functions()) {
    if (one.name != name) continue;
    one.name = called.c_str();
    is_scalar = true;
    if (one.needs == Needs::session) continue;
    (void)add_function(db, one, environment_without_client().release(),
                       [](void* kept) { std::default_delete<Environment>{}(static_cast<Environment*>(kept)); });
  }
  const auto lines = queries::signatures_of(name);
  const bool aggregates = !lines.empty() && lines.front().role == queries::Role::aggregate;
  if (!is_scalar && (aggregates || name.starts_with("pg_"))) (void)add_aggregates_and_orders(db);
}

void add_from_library(sqlite3* db, sql::Missed kind, std::string_view name) {
  if (kind == sql::Missed::function) add_shared_function(db, name);
  else if (name.starts_with("pg_") && !name.starts_with("pg_record")) (void)add_aggregates_and_orders(db);
  else add_named_order(db, std::string{name}.c_str());
}

}  // namespace ddb::pg
