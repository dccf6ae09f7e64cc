#include "pg/execute/dump_load.hpp"

#include <algorithm>
#include <array>

#include "pg/parse/scan.hpp"
#include "shell/dump_dialect.hpp"
#include "sql/parse/head.hpp"
#include "sql/write/typed_values.hpp"

namespace ddb::pg {

namespace {

/// As a local setting, it ends with its transaction or savepoint, and each change of it empties the session's cache of statements.
constexpr std::string_view dump_dialect_setting = "ddb.dump_dialect";
constexpr std::array<std::string_view, 4> verbs_of_dumps{"create", "insert", "update", "delete"};

}  // namespace

SqlResult<void> follow_dump_dialect(std::string_view pragma, Settings& settings) {
  const sql::ParsedStatement s = sql::parse_statement(pragma);
  if (s.cut(s.all()) != shell::dump_dialect_pragma) return {};
  return settings.set(dump_dialect_setting, "sqlite", true);
}

bool loads_dump(const Settings& settings) { return settings.get(dump_dialect_setting) == "sqlite"; }

std::shared_ptr<Statement> statement_of_dump(std::string_view text, const sql::Schema& schema) {
  const Token verb = first_token(text);
  if (!std::ranges::contains(verbs_of_dumps, sql::to_lower(text.substr(verb.offset, verb.size)))) return nullptr;
  // The session trusts a PostgreSQL client's statements to convert their values, and any client can send the PRAGMA.
  const sql::ParsedStatement s = sql::parse_statement(text);
  const sql::Table* const table = schema.find_table(s.head.dml.table);
  const sql::StatementPtr typed = table != nullptr ? sql::with_typed_values(s, s.head.dml, *table) : nullptr;
  return Statement::of(text, {.sql = std::string{typed ? typed->text : text}, .by_tree = false});
}

}  // namespace ddb::pg
