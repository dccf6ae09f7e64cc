// Substitutes bound values for a statement's parameters, like sqlite3_expanded_sql().
#pragma once

#include <string>
#include <string_view>

namespace ddb::sqlite {

/// `select`: the expanded SELECT that stands for the statement (answer_table.hpp), which has all values as literals.
std::string expand(std::string_view sql, std::string_view select);

}  // namespace ddb::sqlite
