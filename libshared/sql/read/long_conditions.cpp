#include "sql/read/long_conditions.hpp"

#include <span>

#include "sql/parse/node_search.hpp"
#include "sql/parse/syntax_tree.hpp"

namespace ddb::sql {

namespace {

constexpr size_t terms_max = 32;  // in a row: fewer are left as they are

void group_in_halves(const ParsedStatement& s, std::span<const SyntaxNode* const> terms, Edits& edits) {
  if (terms.size() <= terms_max) return;
  const size_t half = terms.size() / 2;
  for (const auto part : {terms.first(half), terms.subspan(half)}) {
    edits.insert(s.tokens[part.front()->span.first].offset, "(");
    edits.insert(s.tokens[part.back()->span.last - 1].end(), ")");
    group_in_halves(s, part, edits);
  }
}

}  // namespace

void balance_conditions(const ParsedStatement& s, Edits& edits) {
  if (s.tokens.size() < 2 * terms_max) return;
  if (!may_have(s, s.all(), NodeKind::conjunction) && !may_have(s, s.all(), NodeKind::disjunction)) return;
  for (const SyntaxNode& node : s.tree().nodes()) {
    const bool names_result = node.parent != nullptr && node.parent->is(NodeKind::result);  // by its text
    if ((node.is(NodeKind::conjunction) || node.is(NodeKind::disjunction)) && !names_result)
      group_in_halves(s, node.children, edits);
  }
}

}  // namespace ddb::sql
