// Tests of names for definitions.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "pg/type/namespaces.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

inline bool is_named(const std::vector<std::string>& names, std::string_view name) {
  return std::ranges::any_of(names, [&](const std::string& one) { return sql::same_name(one, name); });
}

/// For a statement in PostgreSQL's dialect, whatever the search path is.
inline std::string qualified_name(const sql::Schema& schema, std::string_view stored) {
  return shown_place(place_of(schema, stored), true);
}

inline bool speaks_of(std::string_view sql, std::string_view name) {
  const sql::ParsedStatement s = sql::parse_statement(sql);
  for (size_t i = 0; i < s.tokens.size(); ++i)
    if (s.is_name(i) && sql::same_name(s.name(i), name)) return true;
  return false;
}

}  // namespace ddb::pg
