#include "sql/report/order_checks.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "sql/report/input_order.hpp"

namespace ddb::sql::report {

namespace {

/// How many of its last arguments an aggregate sorts by. pg/function/functions_sorted.cpp has a flag for each.
size_t count_sort_keys(const ParsedStatement& s, const SyntaxNode& call, std::span<const Scalar> arguments) {
  if (!s.is_any(call.token, {"pg_string_agg", "pg_array_agg", "pg_json_made_agg", "pg_mode_agg", "pg_pick_agg"}) ||
      arguments.empty())
    return 0;
  const auto* const flags = arguments[0].value ? std::get_if<std::string>(&*arguments[0].value) : nullptr;
  return flags != nullptr ? std::min(static_cast<size_t>(std::ranges::count(*flags, '|')), arguments.size()) : 0;
}

/// nullopt: the aggregate does not sort its terms, or does so by an unknown order.
std::optional<Aggregate> check_of_sorted(Scope& scope, const Grouping& grouping, const SyntaxNode& call) {
  std::vector<Scalar> arguments, keys;
  std::vector<Computed> values;
  for (const SyntaxNode* const argument : call.children) {
    const Compiled value = scope.compile(argument->is(NodeKind::where) ? (*argument)[0] : *argument);
    if (!value) return std::nullopt;
    if (!argument->is(NodeKind::where)) arguments.push_back(*value);
    values.push_back({.value = *value});
  }
  for (Scalar& key : std::span{arguments}.last(count_sort_keys(scope.planning().rewrite.s, call, arguments))) {
    if (key.traits.form == Form::unknown && !key.is_constant()) return std::nullopt;
    key.traits.collation = key.traits.form == Form::decimal ? "decimal" : "rtrim";
    keys.push_back(key);
  }
  if (keys.empty()) return std::nullopt;
  for (const Computed& key : grouping.aggregate().keys) keys.push_back(key.value);
  return tie_check(keys, values);
}

/// The grouping collects the aggregates that have kernels, and the columns outside aggregates.
bool add_group_checks(Scope& scope, Grouping& grouping, const SyntaxNode& node, std::vector<Aggregate>& checks) {
  Planning& planning = scope.planning();
  if (node.is(NodeKind::star)) return false;
  if (node.is(NodeKind::subquery))
    return std::ranges::all_of(find_nodes(node, NodeKind::column),
                               [&](const SyntaxNode* column) { return add_group_checks(scope, grouping, *column, checks); });
  const bool is_aggregate = planning.facts.is_aggregate(node);
  if (is_aggregate && ignores_order(planning.rewrite.s, node)) return true;
  const auto value = grouping.match(node);
  if (!value)
    return std::ranges::all_of(node.children,
                               [&](const SyntaxNode* child) { return add_group_checks(scope, grouping, *child, checks); });
  if (*value || !is_aggregate) return value->has_value();
  const auto check = check_of_sorted(scope, grouping, node);
  if (check) checks.push_back(*check);
  return check.has_value();
}

/// Without a frame, an aggregate gives the same value for all rows that tie.
bool ignores_ties(const ParsedStatement& s, const SyntaxNode& window) {
  const SyntaxNode& call = *window.parent;
  if (!call.is(NodeKind::call)) return false;
  const bool has_frame =
      window.span.last - (window.children.empty() ? window.span.first + 1 : window.children.back()->span.last) > 1;
  return s.is_any(call.token, {"rank", "dense_rank", "percent_rank", "cume_dist"}) || (!has_frame && ignores_order(s, call));
}

}  // namespace

bool ignores_order(const ParsedStatement& s, const SyntaxNode& call) {
  if (s.is_any(call.token, {"pg_numeric_sum", "pg_numeric_avg"})) return !s.is(call.token + 2, "DISTINCT");
  return s.is_any(call.token, {"count", "pg_integer_sum", "pg_percentile_cont", "bit_and", "bit_or", "bit_xor"});
}

Aggregate tie_check(std::span<const Scalar> keys, std::span<const Computed> values) {
  Aggregate check;
  for (const Scalar& key : keys) check.keys.push_back({.value = key});
  for (const Computed& one : values)
    if (!one.value.is_constant() && std::ranges::count(keys, one.value) == 0)
      check.calls.push_back({.call = {.function = batch::AggregateFunction::first, .argument = one.value}});
  allow_any_order(check);
  return check;
}

Planned<std::vector<Aggregate>> checks_of_groups(Scope& scope) {
  Grouping grouping{scope};
  if (const auto bound = grouping.bind(); !bound) return std::unexpected(bound.error());
  std::vector<Aggregate> checks;
  for (const SyntaxNode* const clause : scope.planning().names.block_of(scope.select()).later_clauses())
    if (!add_group_checks(scope, grouping, *clause, checks)) return std::unexpected("an aggregate shows the order of the rows");
  allow_any_order(checks.emplace_back(grouping.aggregate()));
  return checks;
}

Planned<std::vector<Aggregate>> checks_of_windows(Scope& scope, std::span<const Computed> columns, bool sorts_fully) {
  Planning& planning = scope.planning();
  std::vector<Aggregate> checks;
  for (const SyntaxNode* const window : find_nodes(*scope.select().parent, NodeKind::window, false)) {
    // One that names another sorts at least as that does.
    if (select_around(*window) != &scope.select() || window->child(NodeKind::name) != nullptr) continue;
    if (!sorts_fully && ignores_ties(planning.rewrite.s, *window)) continue;
    std::vector<const SyntaxNode*> terms = window->children;
    std::erase_if(terms, [](const SyntaxNode* part) { return !part->is_expression(); });
    for (const SyntaxNode* const term : find_nodes(*window, NodeKind::sort_term, false)) terms.push_back(term->children.front());
    std::vector<Scalar> keys;
    for (const SyntaxNode* const term : terms) {
      const Compiled value = scope.compile(*term);
      Compiled key = value ? planning.compiler.group_key(*value) : value;
      if (!key && value) key = planning.compiler.sort_key(*value);
      if (key) keys.push_back(*key);  // fewer keys only make more ties
    }
    if (keys.empty()) return std::unexpected("a window shows the order of the rows");
    checks.push_back(tie_check(keys, columns));
  }
  return checks;
}

}  // namespace ddb::sql::report
