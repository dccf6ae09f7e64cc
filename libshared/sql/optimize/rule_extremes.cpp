// Turns each min() and max() of a block into a subquery for the first row in an index's order.
#include <algorithm>

#include "sql/optimize/rewrite.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/read/sort_keys.hpp"

namespace ddb::sql::optimize {

namespace {

/// Appends the calls of min() and max() in a result. False if it needs anything else of the rows.
bool add_extremes(Rewrite& rewrite, const SyntaxNode& node, std::vector<const SyntaxNode*>& calls) {
  if (node.is(NodeKind::select) || node.is(NodeKind::column) || node.is(NodeKind::table) || node.is(NodeKind::star) ||
      node.child(NodeKind::window) != nullptr || node.child(NodeKind::where) != nullptr)
    return false;
  if (rewrite.functions.of_node(rewrite.s, node) != FunctionKind::aggregate)
    return std::ranges::all_of(node.children, [&](const SyntaxNode* child) { return add_extremes(rewrite, *child, calls); });
  calls.push_back(&node);
  return is_call_of(rewrite.s, node, {"min", "max"}) && node.children.size() == 1;
}

std::optional<Subtree> read_of_extreme(Rewrite& rewrite, const Block& block, const SyntaxNode& call) {
  const SyntaxNode& argument = call[0].unwrapped();
  const auto column = rewrite.stored.ordered_column(block, &argument);
  if (!column || column->optional) return std::nullopt;
  if (!leads_key(column->table(), column->id, rewrite.estimator.of(block).of(column->source).fixed)) return std::nullopt;
  const bool is_max = rewrite.s.is(call.token, "max");
  // Like the aggregate, the result has no affinity, and a collation only if the argument names one.
  build::Select first = rewrite.over_rows_of(block, {build::prefix("+", rewrite.subtree(&argument))});
  first.order_by = {build::sort_term(rewrite.subtree(&argument), is_max, !is_max && may_be_null(column->table(), column->id))};
  first.limit = build::integer(1);
  const std::string collation = argument.is(NodeKind::collate) ? rewrite.s.name(argument.span.last - 1) : "";
  return build::collate(build::subquery(build::query(std::move(first))), collation);
}

}  // namespace

void read_extremes(Rewrite& rewrite, const Block& block) {
  if (block.sources.empty() || block.group_by != nullptr || block.having != nullptr || !block.order.empty()) return;
  std::vector<std::pair<const SyntaxNode*, Subtree>> reads;
  for (const SyntaxNode* const result : block.results().children) {
    std::vector<const SyntaxNode*> calls;
    if (!add_extremes(rewrite, *result, calls) || calls.empty()) return;
    for (const SyntaxNode* const call : calls) {
      auto read = read_of_extreme(rewrite, block, *call);
      if (!read) return;
      reads.emplace_back(call, *std::move(read));
    }
  }
  if (!rewrite.facts.is_repeatable(block.rows())) return;
  for (const auto& [call, read] : reads) rewrite.changes.replace(*call, read);
  rewrite.changes.remove(*block.from);
  if (block.where != nullptr) rewrite.changes.remove(*block.where->parent);
}

}  // namespace ddb::sql::optimize
