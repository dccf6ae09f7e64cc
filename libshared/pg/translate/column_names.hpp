// Which names in a statement of a function are columns, although a variable or an argument may be called the same.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

enum class ColumnUse : unsigned char {
  input,  // of a table or a subquery in scope: a variable of that name conflicts with it
  output  // a result column, in ORDER BY or GROUP BY: it hides a variable
};

/// Names without a table before them, by their offsets. `path`: the schemas that are searched for tables. Empty if PostgreSQL's grammar
/// refuses the statement.
std::map<size_t, ColumnUse> column_names(std::string_view statement, const sql::Schema& schema,
                                         const std::vector<std::string>& path);

}  // namespace ddb::pg
