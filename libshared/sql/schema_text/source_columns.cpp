#include "sql/schema_text/source_columns.hpp"

#include <algorithm>

#include "sql/parse/head.hpp"

namespace ddb::sql {

std::vector<const Column*> source_columns(std::string_view sql, const Table& table) {
  const ParsedStatement s = parse_statement(sql);
  std::vector<const Column*> out;
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    if (!s.is_identifier(i) || s.symbol(i + 1, "(") || s.is_any(i - 1, {"AS", "COLLATE"}) ||
        s.is_any(i, {"AND",  "AS", "BETWEEN", "CASE", "COLLATE", "DISTINCT", "ELSE",   "END",  "FALSE", "FROM",
                     "GLOB", "IN", "IS",      "NOT",  "NULL",    "OR",       "REGEXP", "THEN", "TRUE",  "WHEN"}))
      continue;
    const Column* const column = table.find_column(s.name(i));
    if (column != nullptr && std::ranges::count(out, column) == 0) out.push_back(column);
  }
  return out;
}

}  // namespace ddb::sql
