#include "sqlite/listed_schema.hpp"

#include "shell/spool.hpp"
#include "shell/sqlite_file.hpp"
#include "shell/text_dump.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/read/list_table.hpp"
#include "sql/read/virtual_table.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema_text/mark_seals.hpp"
#include "sql/schema_text/schema_rows.hpp"
#include "sqlite/connection.hpp"

namespace ddb::sqlite {

namespace {

/// In SQLite's own words. There are none if this SQLite is too old for the table.
void list_parts(const sql::Table& owner, sql::ListRows& rows) {
  sql::PrivateDb db;
  if (!db.run(owner.sql)) return;
  const auto parts = sql::Query::prepare(db.get(), "SELECT name, sql FROM sqlite_schema WHERE type = 'table' AND rootpage > 0");
  while (parts && parts->step() == SQLITE_ROW)
    rows.push_back({"table", parts->text(0), parts->text(0), static_cast<int64_t>(owner.id), parts->text(1)});
}

sql::ListRows listed_rows(const sql::Schema& schema) {
  sql::ListRows rows;
  bool has_sequence = false;
  for (sql::SchemaRow& row : sql::schema_rows(schema)) {
    const sql::Table* const table = row.type == "table" ? schema.find_table(row.name) : nullptr;
    if (row.sql) row.sql = sql::with_seals(*row.sql);
    if (auto of_module = row.type == "view" ? sql::find_module_table(schema, row.name) : std::nullopt) {
      row.type = "table";
      row.sql = std::move(of_module->sql);
    }
    const auto page = static_cast<int64_t>(row.id);
    rows.push_back({row.type, row.name, row.tbl_name, page, row.sql ? sql::Value{*std::move(row.sql)} : sql::Value{}});
    if (table != nullptr && table->text) list_parts(*table, rows);
    if (table != nullptr && table->autoincrement && !std::exchange(has_sequence, true))
      rows.push_back({"table", "sqlite_sequence", "sqlite_sequence", page, "CREATE TABLE sqlite_sequence(name,seq)"});
  }
  return rows;
}

Result<void> read_part(sql::Session& session, uint64_t owner, const std::string& query, Answer& answer) {
  const auto schema = session.schema();
  if (!schema) return std::unexpected(schema.error());
  const auto table = (*schema)->tables.find(owner);
  if (table == (*schema)->tables.end()) return fail(Code::failed, "database schema has changed");
  const auto spool = shell::text_in_spool(session, table->second);
  if (!spool) return std::unexpected(spool.error());
  return shell::each_row_of((*spool)->get(), query, [&](std::span<const sql::ValueView> row) { return answer.row(row); });
}

}  // namespace

void list_schema(sqlite3* inner, std::function<std::shared_ptr<const sql::Schema>()> present) {
  auto rows = [present = std::move(present), listed = std::shared_ptr<const sql::Schema>{},
               kept = std::shared_ptr<const sql::ListRows>{}]() mutable -> Result<std::shared_ptr<const sql::ListRows>> {
    if (auto schema = present(); schema != listed) {
      kept = sql::list_of(listed_rows(*schema));
      listed = std::move(schema);
    }
    return kept;
  };
  sql::register_list_table(inner, "$schema", "type TEXT, name TEXT, tbl_name TEXT, rootpage INT, sql TEXT", std::move(rows));
}

Result<ShownTables::Table> shown_part(Connection& connection, const sql::Table& owner, const std::string& part) {
  sql::PrivateDb db;
  if (auto made = db.run(owner.sql); !made) return std::unexpected(made.error());
  const std::string name = sql::quote_name(part);
  const bool has_rowid = sql::Query::prepare(db.get(), "SELECT _rowid_ FROM " + name).has_value();
  ShownTables::Table table{.source = "main." + name,
                           .query = (has_rowid ? "SELECT _rowid_, * FROM " : "SELECT NULL, * FROM ") + name,
                           .declaration = "",
                           .columns = {{"rowid", ""}}};
  for (const std::string& column : shell::columns_of(db.get(), part)) {
    table.declaration += (table.declaration.empty() ? "CREATE TABLE x(" : ",") + sql::quote_name(column);
    table.columns.push_back({column, ""});
  }
  table.declaration += ")";
  table.read = [&connection, id = owner.id, columns = table.columns](const std::string& query, std::span<const sql::Parameter>,
                                                                     Answer& answer) -> sql::SqlResult<void> {
    (void)answer.columns(columns);
    const auto read = connection.with_session([&](sql::Session& session) { return read_part(session, id, query, answer); });
    return read ? sql::SqlResult<void>{} : std::unexpected(sql::to_sql_error(read.error()));
  };
  return table;
}

}  // namespace ddb::sqlite
