#include "pg/query/bind/aggregates.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/query/bind/calls.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/hypothetical.hpp"
#include "pg/query/bind/ordering.hpp"
#include "pg/query/bind/overloads.hpp"
#include "pg/query/bind/range_frames.hpp"
#include "pg/query/bind/windows.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/correlation.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

/// `order`: the call's ORDER BY or WITHIN GROUP.
Value with_bound_clauses(Binder& binder, const Node& node, Scope& scope, Value function, std::vector<SortKey> order) {
  (void)node["agg_star"];
  Clauses clauses{.distinct = bool{node["agg_distinct"]}, .order = std::move(order)};
  if (const Node& filter = node["agg_filter"]) clauses.filter = bind_condition(binder, filter, scope);
  if (const Node& over = node["over"]) {
    clauses.window = bind_window(binder, over, scope);
    return over_window(binder, std::move(function), std::move(clauses));
  }
  Effects within = function.effects;
  for (const SortKey& key : clauses.order) within |= key.value.effects;
  if (clauses.filter) within |= clauses.filter->effects;
  if (within.has(Trait::aggregate)) stop("42803", "aggregate function calls cannot be nested", node.offset());
  if (within.has(Trait::window)) stop("42803", "aggregate function calls cannot contain window function calls", node.offset());
  if (within.has(Trait::row_call)) stop("0A000", "set-returning functions are not allowed here", node.offset());
  Value out = with_clauses(std::move(function), std::move(clauses));
  count_in_owner(out, scope);
  return out;
}

Value bind_hypothetical(Binder& binder, const Node& node, Scope& scope, const std::vector<Value>& given,
                        std::vector<SortKey> order) {
  Clauses clauses{.order = std::move(order)};
  if (const Node& filter = node["agg_filter"]) clauses.filter = bind_condition(binder, filter, scope);
  Value rows = with_clauses({}, clauses);
  count_in_owner(rows, scope);
  // The arguments are compared with each row, where a key has its value even in the sets that lack it.
  if (!rows.source.empty() || (scope.has_sets && is_correlated(tuple(given))))
    unsupported(fmt::format("{}() WITHIN GROUP of an outer query, or of a key of grouping sets,", function_name(node)),
                node.offset());
  return hypothetical_rank(binder, function_name(node), given, clauses, node.offset());
}

}  // namespace

void count_in_owner(Value& aggregate, Scope& scope) {
  const std::set<SourceId> read = scope.outer == nullptr ? std::set<SourceId>{} : sources_read(aggregate);
  for (Scope* level = &scope; level != nullptr; level = level->outer) {
    const auto own = std::ranges::find_if(read, [&](const SourceId& id) { return level->source_with(id) != nullptr; });
    if (own == read.end()) continue;
    if (level != &scope) aggregate.source = *own;
    ++level->aggregates;
    return;
  }
  ++scope.aggregates;
}

Value bind_aggregate(Binder& binder, const Node& node, Scope& scope) {
  const std::string_view name = function_name(node);
  const bool within = bool{node["agg_within_group"]}, ranks = name == "rank" || name == "dense_rank" || name == "percent_rank";
  std::vector<Value> given = bind_arguments(binder, node, scope);
  std::vector<SortKey> order = bind_sort_keys(binder, node["agg_order"], scope);
  if (within && is_hypothetical(name)) return bind_hypothetical(binder, node, scope, given, std::move(order));
  if (within != (name == "percentile_cont" || name == "percentile_disc" || name == "mode"))
    stop("42809", fmt::format("WITHIN GROUP does not go with {}", name), node.offset());
  if (within) given.push_back(order.front().value);
  Value out = resolve(binder, name, std::move(given), node.offset());
  if (out.signature->role == Role::window && !node["over"])
    stop("42809", fmt::format("window function {} requires an OVER clause", name), node.offset());
  const bool is_extreme = name == "min" || name == "max";
  if (is_extreme && is_record(out.type()))
    stop("42883", fmt::format("function {}({}) does not exist", name, words_of(out.type())), node.offset());
  if (out.type() == oid::varchar || out.operands.size() > 2) out.kind.modifier = -1;
  if (out.type() == oid::varchar && is_extreme) out.kind.type = oid::text;
  const uint32_t type = out.type();
  if (is_extreme && !order.empty() && !node["agg_distinct"] && !out.varies() &&
      (type == oid::numeric || type == oid::interval || type == oid::citext)) {
    // Of equal values, such as 1.0 and 1.00, the last one is the result.
    order.insert(order.begin(), {.value = out.operands[0], .descending = name == "min"});
    out = resolve(binder, "percentile_disc", {integer_constant(1), out.operands[0]}, node.offset());
  }
  out.kind.nullable = name != "count" && name != "row_number" && !ranks;
  return with_bound_clauses(binder, node, scope, std::move(out), std::move(order));
}

Value bind_aggregate(Binder& binder, const Node& node, Scope& scope, Value call) {
  return with_bound_clauses(binder, node, scope, std::move(call), bind_sort_keys(binder, node["agg_order"], scope));
}

}  // namespace ddb::pg::queries
