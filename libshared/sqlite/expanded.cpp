#include "sqlite/expanded.hpp"

#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/rewriter.hpp"

namespace ddb::sqlite {

namespace {

/// Of each call's arguments those behind the first two.
std::vector<std::string> literals(std::string_view select) {
  std::vector<std::string> found;
  const sql::ParsedStatement s = sql::parse_statement(select);
  for (size_t i = 0; i + 1 < s.tokens.size(); ++i) {
    if (!s.is(i, "ddb_arguments") || !s.symbol(i + 1, "(")) continue;
    const size_t end = sql::skip_parentheses(s, i + 1, s.tokens.size());
    const auto arguments = sql::split_row(s, {i + 2, end - 1});
    for (size_t k = 2; k < arguments.size(); ++k) found.emplace_back(s.cut(arguments[k]));
    i = end - 1;
  }
  return found;
}

}  // namespace

std::string expand(std::string_view sql, std::string_view select) {
  const std::vector<std::string> values = literals(select);
  if (values.empty()) return std::string{sql};
  return sql::with_parameters(sql, [&](size_t number) { return number <= values.size() ? values[number - 1] : ""; });
}

}  // namespace ddb::sqlite
