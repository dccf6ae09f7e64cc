// What $1, $2 and so on mean in the source of a stored expression (expression_text.hpp).
#pragma once

#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// The columns whose names are words of the SQL, each once, from left to right. This order is a stored format, so it also counts a column
/// that the expression does not read, such as `escape` in a LIKE b ESCAPE c.
std::vector<const Column*> source_columns(std::string_view sql, const Table& table);

}  // namespace ddb::sql
