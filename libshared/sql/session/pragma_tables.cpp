#include "sql/session/pragma_tables.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "sql/catalog/catalog.hpp"
#include "sql/execute/executor.hpp"
#include "sql/session/check_tables.hpp"
#include "sql/session/pragma.hpp"
#include "sql/read/list_table.hpp"
#include "sql/row/query.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema/stand_ins.hpp"

namespace ddb::sql {

namespace {


struct PragmaTable {
  std::string_view name;
  std::string_view columns;
  std::string_view about;  // what its argument names, by its type in sqlite_schema; empty: it needs none
};

constexpr PragmaTable pragma_tables[] = {
    {"table_info", R"(cid, name, type, "notnull", dflt_value, pk)", "'table', 'view'"},
    {"table_xinfo", R"(cid, name, type, "notnull", dflt_value, pk, "hidden")", "'table', 'view'"},
    {"table_list", "schema, name, type, ncol, wr, strict", ""},
    {"index_list", R"(seq, name, "unique", origin, partial)", "'table'"},
    {"index_info", "seqno, cid, name", "'index'"},
    {"index_xinfo", R"(seqno, cid, name, "desc", coll, key)", "'index'"},
    {"foreign_key_list", R"(id, seq, "table", "from", "to", on_update, on_delete, "match")", "'table'"},
};

/// Of all objects, each row with the name it is about: SQLite picks those of the argument.
std::string query_of(const PragmaTable& table) {
  const std::string pragma = "pragma_" + std::string{table.name};
  if (table.about.empty()) return "SELECT *, name FROM " + pragma;
  return "SELECT p.*, m.name FROM sqlite_schema m, " + pragma + "(m.name) p WHERE m.type IN (" + std::string{table.about} + ")";
}

Result<ListRows> read_rows(sqlite3* shadow, const std::string& sql) {
  const auto query = Query::prepare(shadow, sql);
  if (!query) return std::unexpected(query.error());
  ListRows rows;
  for (;;) {
    const auto there = query->next();
    if (!there) return std::unexpected(there.error());
    if (!*there) return rows;
    auto& row = rows.emplace_back();
    for (int i = 0; i < query->columns(); ++i) row.push_back(codec::to_owned(query->column(i)));
  }
}

/// Kept for as long as the schema stays: a join asks once per row.
class PragmaRows {
 public:
  PragmaRows(Executor& executor, const PragmaTable& table) : executor_{executor}, name_{table.name}, sql_{query_of(table)} {}

  Result<std::shared_ptr<const ListRows>> operator()() {
    const auto schema = executor_.transaction().present_schema();
    const auto hidden = executor_.privileges().hidden();
    if (schema == schema_ && hidden == hidden_) return rows_;
    const auto done = executor_.transaction().with_shadow([&](sqlite3* shadow) -> Result<void> {
      auto rows = read_rows(shadow, sql_);
      if (!rows) {  // one view that calls a session's function would hide the columns of all tables
        const StandIns stand_ins{shadow, *schema};
        rows = read_rows(shadow, sql_);
      }
      if (!rows) return std::unexpected(rows.error());
      if (hidden) std::erase_if(*rows, [&](const auto& row) { return is_among(*hidden, row.back()); });
      for (auto& row : *rows) seal_default(name_, row);
      rows_ = list_of(*std::move(rows));
      return {};
    });
    if (!done) return std::unexpected(done.error());
    schema_ = schema;
    hidden_ = hidden;
    return rows_;
  }

 private:
  Executor& executor_;
  std::string_view name_;
  std::string sql_;
  std::shared_ptr<const Schema> schema_;
  std::shared_ptr<const std::set<std::string>> hidden_;
  std::shared_ptr<const ListRows> rows_;
};

ListSource one_number(std::function<Result<int64_t>()> number) {
  return [number = std::move(number)]() -> Result<std::shared_ptr<const ListRows>> {
    const auto value = number();
    if (!value) return std::unexpected(value.error());
    return list_of({{*value}});
  };
}

/// What there is to say about rows, as the transaction sees them: of those that the role may read.
Result<std::shared_ptr<const ListRows>> violations(Executor& executor) {
  ListRows all;
  for (const auto& [id, table] : executor.workspace().schema()->tables) {
    if (!executor.privileges().may(Right::select, id)) continue;
    const auto query = foreign_key_check_query(*executor.workspace().schema(), &table);
    if (!query) return std::unexpected(query.error());
    const auto rows = read_rows(executor.workspace().db(), "SELECT *, \"table\" FROM (" + *query + ")");
    if (!rows) return std::unexpected(rows.error());
    all.insert(all.end(), rows->begin(), rows->end());
  }
  return list_of(std::move(all));
}

Result<void> add_own(Executor& executor) {
  sqlite3* const db = executor.workspace().db();
  int rc = SQLITE_OK;
  const auto add = [&](const std::string& name, const std::string& columns, ListSource rows, int argument = -1) {
    if (rc == SQLITE_OK) rc = register_list_table(db, "pragma_" + name, columns, std::move(rows), argument);
  };
  for (const char* name : {"user_version", "application_id"}) add(name, name, one_number([&executor, name] { return executor.stored_pragmas().get(name, false); }));
  add("module_list", "name", [&executor]() -> Result<std::shared_ptr<const ListRows>> {
    auto rows = read_rows(executor.workspace().db(), "PRAGMA module_list");
    if (!rows) return std::unexpected(rows.error());
    const auto hidden = executor.privileges().hidden();
    std::erase_if(*rows, [&](const auto& row) { return !shows_module(hidden.get(), row.front()); });
    return list_of(*std::move(rows));
  });
  add("foreign_keys", "foreign_keys", one_number([&executor]() -> Result<int64_t> { return executor.settings().foreign_keys ? 1 : 0; }));
  add("defer_foreign_keys", "defer_foreign_keys", one_number([&executor]() -> Result<int64_t> { return executor.settings().defer_foreign_keys ? 1 : 0; }));
  add("query_only", "query_only", one_number([&executor]() -> Result<int64_t> { return executor.settings().query_only ? 1 : 0; }));
  add("schema_version", "schema_version", one_number([&executor]() -> Result<int64_t> { return static_cast<int64_t>(executor.transaction().present_schema()->version); }));
  add("foreign_key_check", R"("table", rowid, parent, fkid, arg HIDDEN)", [&executor] { return violations(executor); }, 4);
  if (rc == SQLITE_OK) rc = add_check_tables(executor);
  return rc == SQLITE_OK ? Result<void>{} : std::unexpected(sqlite_error(db));
}

}  // namespace

Result<void> add_pragma_tables(Executor& executor) {
  if (auto added = add_own(executor); !added) return added;
  sqlite3* const db = executor.workspace().db();
  for (const PragmaTable& table : pragma_tables) {
    const auto argument = static_cast<int>(std::ranges::count(table.columns, ',')) + 1;
    const std::string columns = std::string{table.columns} + ", arg HIDDEN";
    const int rc = register_list_table(db, "pragma_" + std::string{table.name}, columns, PragmaRows{executor, table}, argument);
    if (rc != SQLITE_OK) return std::unexpected(sqlite_error(db));
  }
  return {};
}

}  // namespace ddb::sql
