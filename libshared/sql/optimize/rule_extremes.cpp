// Turns each min() and max() of a block into a subquery for the first row in an index's order.
#include <fmt/format.h>

#include "sql/optimize/rewrite.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/read/sort_keys.hpp"

namespace ddb::sql::optimize {

namespace {

/// Appends the calls of min() and max() in a result. False if it needs anything else of the rows.
bool add_extremes(Rewrite& rewrite, const SyntaxNode& node, std::vector<TokenSpan>& calls) {
  if (node.is(NodeKind::select) || node.is(NodeKind::column) || node.is(NodeKind::table) ||
      node.child(NodeKind::window) != nullptr || node.child(NodeKind::where) != nullptr)
    return false;
  if (rewrite.functions.of_node(rewrite.s, node) != FunctionKind::aggregate)
    return std::ranges::all_of(node.children, [&](const SyntaxNode* child) { return add_extremes(rewrite, *child, calls); });
  calls.push_back(node.span);
  return rewrite.s.is_any(node.token, {"min", "max"});
}

std::optional<std::string> read_of_extreme(Rewrite& rewrite, const Block& block, TokenSpan call) {
  const Syntax& s = rewrite.s;
  const TokenSpan argument = s.unwrap({call.first + 2, call.last - 1});
  const auto column = rewrite.resolver.ordered_column(block, argument);
  if (!column || column->optional) return std::nullopt;
  if (!leads_key(column->table(), column->id, rewrite.estimator.of(block).of(column->source).fixed)) return std::nullopt;
  const char* const ascending = may_be_null(column->table(), column->id) ? " NULLS LAST" : "";
  // Like the aggregate, the result has no affinity, and a collation only if the argument names one.
  return fmt::format("((SELECT +({0}) {1} ORDER BY {0}{2} LIMIT 1) {3})", s.cut(argument), rewrite.text(block.rows()),
                     s.is(call.first, "max") ? " DESC" : ascending,
                     s.is(argument.last - 2, "COLLATE") ? s.cut({argument.last - 2, argument.last}) : "");
}

}  // namespace

void read_extremes(Rewrite& rewrite, const Block& block) {
  if (block.sources.empty() || !block.group_by.empty() || !block.having.empty() || !block.order.empty()) return;
  if (std::ranges::none_of(calls_within(rewrite.s, block.select_list),
                           [&](size_t call) { return rewrite.s.is_any(call, {"min", "max"}); }))
    return;
  std::vector<std::pair<TokenSpan, std::string>> reads;
  for (const ResultColumn& result : block.results) {
    std::vector<TokenSpan> calls;
    const SyntaxNode* const value = rewrite.s.tree().expression(result.expression);
    if (value == nullptr || !add_extremes(rewrite, *value, calls) || calls.empty()) return;
    for (const TokenSpan call : calls) {
      auto read = read_of_extreme(rewrite, block, call);
      if (!read) return;
      reads.emplace_back(call, *std::move(read));
    }
  }
  if (!rewrite.resolver.is_repeatable(block.rows())) return;
  for (const auto& [call, read] : reads) rewrite.replace(call, read);
  rewrite.replace(block.rows(), "");
}

}  // namespace ddb::sql::optimize
