#include "sql/read/long_conditions.hpp"

#include <span>

#include "sql/parse/node_search.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/tree/build.hpp"

namespace ddb::sql {

namespace {

constexpr size_t terms_max = 32;  // in a row: fewer are left as they are

Subtree in_halves(NodeKind connective, std::span<const Subtree> terms) {
  build::Subtrees operands;
  if (const size_t half = terms.size() / 2; terms.size() > terms_max)
    operands = {build::parentheses(in_halves(connective, terms.first(half))),
                build::parentheses(in_halves(connective, terms.subspan(half)))};
  else operands.assign_range(terms);
  return connective == NodeKind::conjunction ? build::all_of(std::move(operands)) : build::any_of(std::move(operands));
}

}  // namespace

void balance_conditions(const ParsedStatement& s, Replacements& changes) {
  if (s.tokens.size() < 2 * terms_max) return;
  if (!may_have(s, s.all(), NodeKind::conjunction) && !may_have(s, s.all(), NodeKind::disjunction)) return;
  for (const SyntaxNode& node : s.tree().nodes()) {
    const bool names_result = node.parent != nullptr && node.parent->is(NodeKind::result);  // by its text
    if ((node.is(NodeKind::conjunction) || node.is(NodeKind::disjunction)) && !names_result && node.children.size() > terms_max)
      changes.wrap(node, [](const Subtree& all) { return in_halves(all.kind(), all.children()); });
  }
}

}  // namespace ddb::sql
