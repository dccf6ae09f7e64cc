#include "sqlite/expanded.hpp"

#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::sqlite {

namespace {

/// Of each call's arguments those behind the first two.
std::vector<std::string> literals(std::string_view select) {
  std::vector<std::string> found;
  const sql::ParsedStatement s = sql::parse_statement(select);
  for (const sql::SyntaxNode& node : s.tree().nodes())
    if (node.is(sql::NodeKind::call) && s.is(node.token, "ddb_arguments"))
      for (size_t k = 2; k < node.children.size(); ++k) found.emplace_back(s.cut(node[k].span));
  return found;
}

}  // namespace

std::string expand(std::string_view sql, std::string_view select) {
  const std::vector<std::string> values = literals(select);
  if (values.empty()) return std::string{sql};
  return sql::with_parameters(sql, [&](size_t number) { return number <= values.size() ? values[number - 1] : ""; });
}

}  // namespace ddb::sqlite
