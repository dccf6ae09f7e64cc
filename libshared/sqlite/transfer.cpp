#include "sqlite/transfer.hpp"

#include "sql/row/query.hpp"
#include "sqlite/connection.hpp"

namespace ddb::sqlite {

namespace {

sql::SqlError error_at(sqlite3* outer) { return to_error(trouble_at(outer)); }

sql::SqlResult<sql::StatementResult> run_without_rows(Connection& connection, const std::string& sql,
                                                      std::span<const sql::Parameter> values = {}) {
  Answer none;
  return connection.run(sql, values, none);
}

/// "(a INT, b TEXT)": the columns that SQLite gives a table which it creates from the query.
sql::SqlResult<std::string> columns_for(sqlite3* outer, const std::string& query) {
  const auto run = [&](const std::string& sql) {
    return sqlite3_exec(outer, sql.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK;
  };
  // A view, because SQLite cannot drop a table while the program's statement runs.
  if (!run("CREATE TEMP VIEW \"$transfer\" AS " + query)) return std::unexpected(error_at(outer));
  std::string columns;
  const auto rows = sql::Query::prepare(outer, "PRAGMA temp.table_info(\"$transfer\")");
  while (rows && rows->step() == SQLITE_ROW)
    columns += (columns.empty() ? "(" : ",") + sql::quote_name(rows->text(1)) + " " + rows->text(2);
  run("DROP VIEW temp.\"$transfer\"");
  return columns + ")";
}

/// False: CREATE TABLE IF NOT EXISTS has found the table, so no rows are to be copied.
sql::SqlResult<bool> create_table(Connection& connection, const Transfer& transfer) {
  const auto columns = columns_for(connection.outer(), transfer.query);
  if (!columns) return std::unexpected(columns.error());
  const auto count = [&] {
    Answer answer;
    (void)connection.run("SELECT (SELECT count(*) FROM sqlite_schema) + (SELECT count(*) FROM sqlite_temp_schema)", {}, answer);
    return answer.digest();
  };
  const uint64_t before = count();
  if (const auto made = run_without_rows(connection, transfer.create + *columns); !made) return std::unexpected(made.error());
  return count() != before;
}

sql::SqlResult<sql::StatementResult> copy_rows(Connection& connection, const Transfer& transfer,
                                               std::span<const sql::Parameter> arguments) {
  const ReentrancyGuard inside;
  sql::StatementResult result{.kind = sql::StatementKind::insert, .tag = "INSERT"};
  const auto wanted = transfer.create.empty() ? sql::SqlResult<bool>{true} : create_table(connection, transfer);
  if (!wanted) return std::unexpected(wanted.error());
  if (!*wanted) return result;
  const auto query = sql::Query::prepare(connection.outer(), transfer.query);
  if (!query) return std::unexpected(error_at(connection.outer()));
  for (int i = 0; i < query->parameters() && static_cast<size_t>(i) < arguments.size(); ++i)
    query->bind(i + 1, codec::to_view(arguments[static_cast<size_t>(i)].value));
  // All rows come first, because the query may read the table that they go to.
  std::vector<std::vector<sql::Parameter>> rows;
  int code = query->step();
  for (; code == SQLITE_ROW; code = query->step()) {
    auto& values = rows.emplace_back();
    for (int i = 0; i < query->columns(); ++i) values.push_back({"", codec::to_owned(query->column(i))});
  }
  if (code != SQLITE_DONE) return std::unexpected(error_at(connection.outer()));
  std::string insert = transfer.insert + " VALUES (?";
  for (int i = 1; i < query->columns(); ++i) insert += ",?";
  insert += ")";
  for (const auto& values : rows) {
    const auto inserted = run_without_rows(connection, insert, values);
    if (!inserted) return inserted;
    result.changes += inserted->changes;
  }
  return result;
}

}  // namespace

sql::SqlResult<sql::StatementResult> run_transfer(Connection& connection, const Transfer& transfer,
                                                  std::span<const sql::Parameter> arguments) {
  const bool alone = !connection.in_transaction();
  if (auto begun = run_without_rows(connection, alone ? "BEGIN" : "SAVEPOINT \"$transfer\""); !begun) return begun;
  auto result = copy_rows(connection, transfer, arguments);
  if (!result && !alone) (void)run_without_rows(connection, "ROLLBACK TO \"$transfer\"");
  if (result || !alone) {
    const auto ended = run_without_rows(connection, alone ? "COMMIT" : "RELEASE \"$transfer\"");
    if (result && !ended) result = ended;
  }
  if (alone && connection.in_transaction()) (void)run_without_rows(connection, "ROLLBACK");
  if (result) connection.set_changes(result->changes);
  return result;
}

}  // namespace ddb::sqlite
