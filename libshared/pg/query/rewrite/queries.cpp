#include "pg/query/rewrite/queries.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "pg/query/rewrite/aggregates.hpp"
#include "pg/query/rewrite/comparisons.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/rewrite/frame.hpp"
#include "pg/query/rewrite/groups.hpp"
#include "pg/query/rewrite/locking.hpp"
#include "pg/query/rewrite/ordering.hpp"
#include "pg/query/rewrite/results.hpp"
#include "pg/query/rewrite/row_functions.hpp"
#include "pg/query/rewrite/set_operations.hpp"
#include "pg/query/rewrite/sources.hpp"
#include "pg/query/rewrite/subqueries.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

/// True if a volatile sort key has to have the same value elsewhere: as a result, for DISTINCT, or in a rank.
bool has_shared_volatile_key(const Select& bound) {
  return std::ranges::any_of(bound.order, [&](const SortKey& key) {
    const auto is_it = [&](const Target& target) { return same(target.value, key.value); };
    return key.value.varies() &&
           (bound.distinct || bound.distinct_keys > 0 || bound.with_ties || std::ranges::any_of(bound.targets, is_it));
  });
}

/// PostgreSQL computes results with effects after it has sorted and cut the rows, and SQLite before.
bool needs_results_last(const Select& bound) {
  if (bound.order.empty() || bound.distinct || bound.distinct_keys > 0 || bound.with_ties || bound.windows || bound.is_open())
    return false;
  Effects results;
  for (const Target& target : bound.targets) results |= target.value.effects;
  return results.volatility == Volatility::effects && !results.has(Trait::row_call);
}

std::vector<Target> rewritten_results(Rewriter& rewriter, const Frame& frame) {
  std::vector<Target> out;
  out.reserve(frame.bound.targets.size());
  for (const Target& target : frame.bound.targets) {
    DDB_ASSERT(target.key == SIZE_MAX || frame.groups);
    out.push_back({.name = target.name,
                   .value = target.key != SIZE_MAX ? frame.groups->column(target.key) : rewriter.value(target.value),
                   .star_size = frame.bound.whole_rows.empty() && !frame.groups ? target.star_size : 0,
                   .keeps_name = target.keeps_name});
  }
  return out;
}

/// Adds groups, results and HAVING to a query that has its FROM and WHERE, and returns its sort keys.
std::vector<SortKey> add_results(Rewriter& rewriter, Frame& frame, Select& select, bool groups_apart) {
  const Select& bound = frame.bound;
  if (groups_apart) begin_groups(rewriter);
  else select.group = rewrite_group_by(rewriter);
  std::vector<From> grouped_functions = groups_apart ? take_row_functions(frame) : std::vector<From>{};
  select.targets = rewritten_results(rewriter, frame);
  std::vector<SortKey> keys = rewrite_sort_keys(rewriter, bound, select.targets);
  if (bound.having) select.having = rewriter.condition(*bound.having);
  if (bound.windows && !frame.row_functions.empty() && select.group.empty())
    unsupported("a window function beside a function that returns rows", std::string_view::npos, "call that function in FROM");

  if (select.from.empty() && !frame.once.empty()) select.from.push_back(subquery_source(select_of({1})));
  cross_join(select.from, std::exchange(frame.once, {}));
  if (groups_apart) {
    cross_join(select.from, std::move(grouped_functions));
    select.from = {groups_source(rewriter, {.from = select.from, .where = select.where})};
    select.where = std::exchange(select.having, std::nullopt);
  }
  cross_join(select.from, take_row_functions(frame));
  if (select.distinct)
    for (Target& target : select.targets)
      target.value = ordered(resolved(rewriter, in_one_form(rewriter, std::move(target.value))));
  return keys;
}

/// Sorts and cuts the rows of `groups`, which is all that the query reads.
void sort_below_results(Rewriter& rewriter, const Select& bound, const Groups& groups, Select& select,
                        std::vector<SortKey> keys) {
  Select rows{.from = std::move(select.from), .where = std::exchange(select.where, std::nullopt)};
  for (size_t i = 0; i < groups.columns.size(); ++i) rows.targets.push_back({groups.column(i).name, groups.column(i)});
  if (bound.aggregates) rows.targets.push_back({set_column, column_value(groups.id, set_column)});
  for (SortKey& key : keys) key.target = SIZE_MAX;
  sort(rewriter, rows, std::move(keys));
  limit(rewriter, bound, rows);
  add_fence(rows);
  select.from = {subquery_source(std::move(rows), groups.id)};
}

Select rewrite_select(Rewriter& rewriter, const Select& bound) {
  Frame frame{rewriter, bound};
  Select out{
      .distinct = bound.distinct, .from = rewrite_from(rewriter), .aggregates = bound.aggregates, .windows = bound.windows};
  if (bound.where) out.where = rewriter.condition(*bound.where);
  std::optional<LockingQuery> locking = rewriter.locks.begin(rewriter, bound, out.where);
  const bool keys_first = !locking && has_shared_volatile_key(bound),
             results_last = !locking && !keys_first && needs_results_last(bound);
  std::vector<SortKey> keys = add_results(rewriter, frame, out, results_last || needs_groups(rewriter));
  // LIMIT sees neither of these.
  const std::optional<Groups> groups = std::exchange(frame.groups, std::nullopt);
  frame.witnesses.clear();
  if (results_last) {
    sort_below_results(rewriter, bound, *groups, out, std::move(keys));
    return out;
  }
  if (keys_first) out = with_keys_below(rewriter, std::move(out), keys);
  keep_ranked(rewriter, bound, out, keys);
  sort(rewriter, out, std::move(keys));
  if (!locking || !rewriter.locks.finish(rewriter, *std::move(locking), bound, out)) limit(rewriter, bound, out);
  return out;
}

/// Most conversions of results need no query of their own.
Select rewrite_projection(Rewriter& rewriter, const Select& bound) {
  const From& source = bound.from.front();
  Select out = rewriter.query(*source.query);
  std::vector<Value>& columns = rewriter.columns[source.id];
  columns.resize(out.targets.size());
  edit(rewriter, out, [&](Value value, size_t place) {
    columns[place] = std::move(value);
    return rewriter.value(bound.targets[place].value);
  });
  return out;
}

}  // namespace

Select rewrite_query(Rewriter& rewriter, const Select& bound) {
  DDB_ASSERT(bound.shape != Select::Shape::change);
  Select out = bound.is_projection                    ? rewrite_projection(rewriter, bound)
               : bound.shape == Select::Shape::plain  ? rewrite_select(rewriter, bound)
               : bound.shape == Select::Shape::values ? rewrite_values(rewriter, bound)
                                                      : rewrite_compound(rewriter, bound);
  if (bound.shape != Select::Shape::plain) limit(rewriter, bound, out);
  out.single = bound.single;
  return out;
}

std::optional<Value> rewrite_in_query(Rewriter& rewriter, const Value& bound) {
  if (auto key = repeated_key(rewriter, bound)) return key;
  if (bound.clauses) return rewrite_aggregate(rewriter, bound);
  switch (bound.op) {
    case Op::column: return rewrite_column(rewriter, bound);
    case Op::subquery:
    case Op::array_query:
    case Op::exists: return rewrite_subquery(rewriter, bound);
    case Op::quantified: return rewrite_quantified(rewriter, bound);
    case Op::each: return rewriter.each.at(bound.place());
    case Op::grouping: return rewrite_grouping(rewriter, bound);
    case Op::row_call: return rewrite_row_call(rewriter, bound);
    default: return std::nullopt;
  }
}

}  // namespace ddb::pg::queries
