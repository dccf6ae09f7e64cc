#include "sql/rewrite/row_lists.hpp"

#include <algorithm>
#include <optional>

#include "sql/bind/resolver.hpp"
#include "sql/tree/build.hpp"

namespace ddb::sql {

namespace {

/// Of a stored table's column without a collation; otherwise nullopt. The kinds of numeric affinity make no difference here.
std::optional<Affinity> plain_affinity(Resolver& names, const SyntaxNode& item) {
  const auto column = item.is(NodeKind::column) ? names.resolve_name(item).column : std::nullopt;
  if (!column || column->source->table == nullptr || !column->traits.is_binary()) return std::nullopt;
  return std::min(column->traits.affinity, Affinity::numeric);
}

/// Every column is compared alone as it is in the whole.
bool can_be_taken_apart(Resolver& names, const SyntaxNode& in) {
  if (!in[1].is(NodeKind::subquery)) return false;
  const SyntaxNode& select = in[1][0][0];
  const auto compares_alike = [&](const SyntaxNode* left, const SyntaxNode* right) {
    const auto affinity = plain_affinity(names, *left);
    if (!affinity || !right->is(NodeKind::result)) return false;
    return affinity == Affinity::numeric || affinity == plain_affinity(names, (*right)[0]);
  };
  return select.is(NodeKind::select) && std::ranges::equal(in[0].unwrapped().children, select[0].children, compares_alike);
}

}  // namespace

void keep_row_lists_whole(const ParsedStatement& s, const Schema& schema, Replacements& changes, bool temporary) {
  bool may_have_one = false;
  for (size_t i = 1; i < s.tokens.size(); ++i) may_have_one |= s.is(i, "IN") && s.symbol(i - 1, ")");
  if (!may_have_one) return;
  const SyntaxTree& tree = s.tree();
  const VisibleRelations names{schema};
  Resolver resolver{s, names};
  for (const SyntaxNode& node : tree.nodes()) {
    if (!node.is(NodeKind::in) || node.is_negated() || !node[0].unwrapped().is(NodeKind::row)) continue;
    // A result without an alias is named by its text, and no condition can use it.
    const bool names_result = node.clause().is(NodeKind::result) && node.clause().token == SyntaxNode::no_token;
    if (names_result || (!temporary && can_be_taken_apart(resolver, node))) continue;
    changes.wrap(node, build::opaque);
  }
}

}  // namespace ddb::sql
