#include "sql/tree/parameters.hpp"

#include "base/assert.hpp"
#include "sql/parse/parameters.hpp"
#include "sql/tree/build.hpp"

namespace ddb::sql {

std::vector<const SyntaxNode*> parameter_nodes(const ParsedStatement& s) {
  std::vector<const SyntaxNode*> found;
  for (const SyntaxNode& node : s.tree().nodes())
    if (node.is(NodeKind::literal) && s.tokens[node.token].kind == TokenKind::parameter) found.push_back(&node);
  return found;
}

void number_parameters(const ParsedStatement& s, Replacements& changes) {
  const std::vector<const SyntaxNode*> nodes = parameter_nodes(s);
  if (nodes.empty()) return;
  auto node = nodes.begin();
  for (const ParameterUse& use : parameter_uses(s)) {
    if (node == nodes.end() || s.tokens[(*node)->token].offset != use.offset) continue;  // SQLite will refuse it there
    if (use.text != "?" + std::to_string(use.number)) changes.replace(**node, build::parameter(use.number));
    ++node;
  }
}

StatementPtr with_numbered_parameters(const StatementPtr& statement) {
  DDB_ASSERT(statement->tree().root() != nullptr);
  Replacements changes{*statement};
  number_parameters(*statement, changes);
  return changes.empty() ? statement : changes.statement();
}

}  // namespace ddb::sql
