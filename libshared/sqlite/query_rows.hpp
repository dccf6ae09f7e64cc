// Puts the rows of a statement that SQLite runs by itself into an answer.
#pragma once

#include <functional>

#include "sql/row/query.hpp"
#include "sqlite/answer.hpp"

namespace ddb::sqlite {

std::vector<sql::ColumnInfo> columns_of(const sql::Query& query);

/// Binds as many arguments as the query takes, and runs it to its end. `step`: in place of its own. Errors: SQLite's, with their codes; as Answer.
sql::SqlResult<void> take_rows(const sql::Query& query, std::span<const sql::Parameter> arguments, Answer& answer,
                               const std::function<int()>& step = {});

}  // namespace ddb::sqlite
