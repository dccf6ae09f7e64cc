// coalesce(price, 0) > 5, where price is a text that sorts by COLLATE decimal.
//
// A column's affinity and collation end at functions that return what they are given, and at CASE: SQLite would compare a text with 5, and
// texts are above all numbers.
#pragma once

#include <functional>
#include <string_view>

#include "sql/tree/replacements.hpp"

namespace ddb::sql {

/// Where such a result is compared or sorted by, CAST(... AS NUMERIC) stands around it. `is_decimal`: of a column's name.
void compare_as_numbers(const ParsedStatement& s, const std::function<bool(std::string_view)>& is_decimal, Replacements& changes);

}  // namespace ddb::sql
