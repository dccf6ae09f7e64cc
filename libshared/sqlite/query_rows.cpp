#include "sqlite/query_rows.hpp"

#include "sql/parse/sql_error.hpp"
#include "sqlite/calls.hpp"
#include "sqlite/errors.hpp"

namespace ddb::sqlite {

std::vector<sql::ColumnInfo> columns_of(const sql::Query& query) {
  std::vector<sql::ColumnInfo> columns;
  for (int i = 0; i < query.columns(); ++i) {
    const char* const type = own.sqlite3_column_decltype(query.get(), i);
    columns.push_back({own.sqlite3_column_name(query.get(), i), type != nullptr ? type : ""});
  }
  return columns;
}

sql::SqlResult<void> take_rows(const sql::Query& query, std::span<const sql::Parameter> arguments, Answer& answer,
                               const std::function<int()>& step) {
  for (int i = 0; i < query.parameters() && static_cast<size_t>(i) < arguments.size(); ++i)
    query.bind(i + 1, codec::to_view(arguments[static_cast<size_t>(i)].value));
  (void)answer.columns(columns_of(query));
  std::vector<sql::ValueView> row(answer.columns().size());
  for (;;) {
    const int code = step ? step() : query.step();
    if (code == SQLITE_DONE) return {};
    if (code != SQLITE_ROW) return std::unexpected(to_error(trouble_at(sqlite3_db_handle(query.get()))));
    for (size_t i = 0; i < row.size(); ++i) row[i] = query.column(static_cast<int>(i));
    if (const auto kept = answer.row(row); !kept) return std::unexpected(sql::to_sql_error(kept.error()));
  }
}

}  // namespace ddb::sqlite
