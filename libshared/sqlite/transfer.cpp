#include "sqlite/transfer.hpp"

#include "sql/parse/sql_error.hpp"
#include "sqlite/connection.hpp"
#include "sqlite/query_rows.hpp"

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
sql::SqlResult<bool> create_table(sqlite3* outer, Connection& connection, const Transfer& transfer) {
  const auto columns = columns_for(outer, transfer.query);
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

sql::SqlResult<sql::StatementResult> copy_rows(sqlite3* outer, Connection& connection, const Transfer& transfer,
                                               std::span<const sql::Parameter> arguments) {
  const ReentrancyGuard inside;
  sql::StatementResult result{.kind = sql::StatementKind::insert, .tag = "INSERT"};
  const auto wanted = transfer.create.empty() ? sql::SqlResult<bool>{true} : create_table(outer, connection, transfer);
  if (!wanted) return std::unexpected(wanted.error());
  if (!*wanted) return result;
  const auto query = sql::Query::prepare(outer, transfer.query);
  if (!query) return std::unexpected(error_at(outer));
  // All rows come first, because the query may read the table that they go to.
  Answer rows;
  if (const auto taken = take_rows(*query, arguments, rows); !taken) return std::unexpected(taken.error());
  std::string insert = transfer.insert + " VALUES (?";
  for (int i = 1; i < query->columns(); ++i) insert += ",?";
  insert += ")";
  std::vector<sql::Parameter> values(rows.columns().size());
  for (size_t row = 0; row < rows.rows(); ++row) {
    if (const auto reached = rows.reach(row); !reached) return std::unexpected(sql::to_sql_error(reached.error()));
    for (size_t i = 0; i < values.size(); ++i) values[i].value = rows.at(row, i);
    const auto inserted = run_without_rows(connection, insert, values);
    if (!inserted) return inserted;
    result.changes += inserted->changes;
  }
  return result;
}

}  // namespace

sql::SqlResult<sql::StatementResult> run_transfer(Connection& from, const Transfer& transfer,
                                                  std::span<const sql::Parameter> arguments) {
  Connection* const attachment = from.beside.adopted().find(transfer.attachment);
  if (attachment == nullptr && !transfer.attachment.empty())
    return std::unexpected(to_error({SQLITE_ERROR, "unknown database " + transfer.attachment}));
  if (const auto joined = attachment != nullptr ? AdoptedAttachments::join(from, *attachment) : sql::SqlResult<void>{}; !joined)
    return std::unexpected(joined.error());
  Connection& connection = attachment != nullptr ? *attachment : from;
  const bool alone = !connection.in_transaction();
  if (auto begun = run_without_rows(connection, alone ? "BEGIN" : "SAVEPOINT \"$transfer\""); !begun) return begun;
  auto result = copy_rows(from.outer(), connection, transfer, arguments);
  if (!result && !alone) (void)run_without_rows(connection, "ROLLBACK TO \"$transfer\"");
  if (result || !alone) {
    const auto ended = run_without_rows(connection, alone ? "COMMIT" : "RELEASE \"$transfer\"");
    if (result && !ended) result = ended;
  }
  if (alone && connection.in_transaction()) (void)run_without_rows(connection, "ROLLBACK");
  if (result) from.counts.count_attached(result->changes, attachment != nullptr ? result->changes : 0);
  if (result && result->changes > 0) from.counts.set_last_insert_rowid(connection.counts.last_insert_rowid());
  return result;
}

}  // namespace ddb::sqlite
