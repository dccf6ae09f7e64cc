#include "sql/tree/parameters.hpp"

#include <algorithm>

#include "sql/parse/parameters.hpp"

namespace ddb::sql {

std::vector<const SyntaxNode*> parameter_nodes(const ParsedStatement& s) {
  std::vector<const SyntaxNode*> found;
  for (const SyntaxNode& node : s.tree().nodes())
    if (node.is(NodeKind::literal) && s.tokens[node.token].kind == TokenKind::parameter) found.push_back(&node);
  return found;
}

void number_parameters(const ParsedStatement& s, Replacements& changes) {
  if (!std::ranges::contains(s.tokens, TokenKind::parameter, &Token::kind)) return;
  const std::vector<const SyntaxNode*> nodes = parameter_nodes(s);
  auto node = nodes.begin();
  for (const ParameterUse& use : parameter_uses(s)) {
    if (node == nodes.end() || s.tokens[(*node)->token].offset != use.offset) continue;  // SQLite will refuse it there
    if (use.text != "?" + std::to_string(use.number))
      changes.respell((*node)->token, {.kind = TokenKind::parameter, .text = "?" + std::to_string(use.number)});
    ++node;
  }
}

StatementPtr with_numbered_parameters(const ParsedStatement& s) {
  Replacements changes{s};
  number_parameters(s, changes);
  return changes.statement();
}

StatementPtr with_numbered_parameters(const StatementPtr& statement) {
  Replacements changes{*statement};
  number_parameters(*statement, changes);
  return changes.empty() ? statement : changes.statement();
}

}  // namespace ddb::sql
