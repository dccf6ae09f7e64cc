#include "sql/rewrite/explicit_collations.hpp"

#include <algorithm>

#include "sql/parse/schema.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/tree/build.hpp"

namespace ddb::sql {

namespace {

/// Values that are equal under BINARY are equal under every collation, so no row is lost by that one.
bool has_loose_collate(const ParsedStatement& s, TokenSpan span) {
  for (size_t i = span.first; i < span.last; ++i)
    if (s.is(i, "COLLATE") && !same_name(s.name(i + 1), "BINARY")) return true;
  return false;
}

/// Only one whose left side is a column reaches a table.
void hide_collated_list(const ParsedStatement& s, const SyntaxNode& in, Replacements& changes) {
  if (in.is_negated() || !in[0].unwrapped().is(NodeKind::column) || !in[1].is(NodeKind::subquery)) return;
  const auto collates = [&](const SyntaxNode* arm) {
    return has_loose_collate(s, arm->is(NodeKind::values) ? arm->span : arm->span_of(NodeKind::results));
  };
  if (std::ranges::none_of(in[1][0].children, collates)) return;
  changes.wrap(in, build::opaque);
}

/// One operand that is no plain comparison is enough.
void keep_disjunction(const ParsedStatement& s, const SyntaxNode& any, Replacements& changes) {
  for (const SyntaxNode* const operand : any.children)
    if (has_loose_collate(s, operand->span))
      changes.wrap(*operand, [](const Subtree& own) { return build::all_of({own, build::integer(1)}); });
}

}  // namespace

void keep_explicit_collations(const ParsedStatement& s, Replacements& changes) {
  if (!has_loose_collate(s, {0, s.tokens.size()})) return;
  for (const SyntaxNode& node : s.tree().nodes()) {
    if (node.is(NodeKind::in) && node.is_in_condition()) hide_collated_list(s, node, changes);
    if (node.is(NodeKind::disjunction) && node.is_in_condition()) keep_disjunction(s, node, changes);
  }
}

}  // namespace ddb::sql
