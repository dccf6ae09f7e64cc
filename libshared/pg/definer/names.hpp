// Tests of names that several definers need.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

inline bool is_named(const std::vector<std::string>& names, std::string_view name) {
  return std::ranges::any_of(names, [&](const std::string& one) { return sql::same_name(one, name); });
}

inline bool speaks_of(std::string_view sql, std::string_view name) {
  const sql::ParsedStatement s = sql::parse_statement(sql);
  for (size_t i = 0; i < s.tokens.size(); ++i)
    if (s.is_name(i) && sql::same_name(s.name(i), name)) return true;
  return false;
}

}  // namespace ddb::pg
