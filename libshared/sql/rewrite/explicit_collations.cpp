#include "sql/rewrite/explicit_collations.hpp"

#include <algorithm>

#include "sql/parse/syntax_tree.hpp"

namespace ddb::sql {

namespace {

/// Values that are equal under BINARY are equal under every collation, so no row is lost by that one.
bool has_loose_collate(const ParsedStatement& s, TokenSpan span) {
  for (size_t i = span.first; i < span.last; ++i)
    if (s.is(i, "COLLATE") && !same_name(s.name(i + 1), "BINARY")) return true;
  return false;
}

/// Only one whose left side is a column reaches a table.
void hide_collated_list(const ParsedStatement& s, const SyntaxNode& in, Edits& edits) {
  if (in.is_negated() || !in[0].unwrapped().is(NodeKind::column) || !in[1].is(NodeKind::subquery)) return;
  const auto collates = [&](const SyntaxNode* arm) {
    return has_loose_collate(s, arm->is(NodeKind::values) ? arm->span : arm->span_of(NodeKind::results));
  };
  if (std::ranges::none_of(in[1][0].children, collates)) return;
  edits.insert(s.tokens[in.span.first].offset, "+(");
  edits.insert(s.tokens[in.span.last - 1].end(), ")");
}

/// One operand that is no plain comparison is enough. It stands before an OR, where no other rewrite closes a parenthesis.
void keep_disjunction(const ParsedStatement& s, const SyntaxNode& any, Edits& edits) {
  for (size_t i = 0; i < any.children.size(); ++i)
    if (has_loose_collate(s, any[i].span))
      edits.insert(s.tokens[any[std::min(i, any.children.size() - 2)].span.last].offset, " AND 1 ");
}

}  // namespace

void keep_explicit_collations(const ParsedStatement& s, Edits& edits) {
  if (!has_loose_collate(s, {0, s.tokens.size()})) return;
  for (const SyntaxNode& node : s.tree().nodes()) {
    if (node.is(NodeKind::in) && node.is_in_condition()) hide_collated_list(s, node, edits);
    if (node.is(NodeKind::disjunction) && node.is_in_condition()) keep_disjunction(s, node, edits);
  }
}

}  // namespace ddb::sql
