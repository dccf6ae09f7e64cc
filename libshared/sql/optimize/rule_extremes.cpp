// Turns each min() and max() of a block into a subquery for the first row in an index's order.
#include <fmt/format.h>

#include "sql/optimize/rewrite.hpp"
#include "sql/read/sort_keys.hpp"

namespace ddb::sql::optimize {

namespace {

/// The calls of min() and max() in a result. None if it needs anything else of the rows.
std::vector<TokenSpan> extremes_of(Rewrite& rewrite, TokenSpan result) {
  const Syntax& s = rewrite.s;
  std::vector<TokenSpan> calls;
  for (size_t i = result.first; i < result.last; ++i) {
    if (s.is_any(i, {"SELECT", "OVER", "FILTER"}) || !s.references({i, i + 1}).empty()) return {};
    if (!s.is_call(i) || rewrite.functions.of_call(s, i) != FunctionKind::aggregate) continue;
    if (!s.is_any(i, {"min", "max"})) return {};
    calls.push_back({i, s.skip(i + 1)});
    i = calls.back().last - 1;
  }
  return calls;
}

std::optional<std::string> read_of_extreme(Rewrite& rewrite, const Block& block, TokenSpan call) {
  const Syntax& s = rewrite.s;
  const TokenSpan argument = s.unwrap({call.first + 2, call.last - 1});
  const auto column = rewrite.resolver.column(block, argument);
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
  if (!rewrite.s.contains(block.select_list, "min") && !rewrite.s.contains(block.select_list, "max")) return;
  std::vector<std::pair<TokenSpan, std::string>> reads;
  for (const ResultColumn& result : block.results) {
    const auto calls = extremes_of(rewrite, result.expression);
    if (calls.empty()) return;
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
