#include "pg/query/rewrite/ordering.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "pg/query/rewrite/comparisons.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/rewrite/held_values.hpp"
#include "pg/query/rewrite/results.hpp"
#include "pg/query/rewrite/volatility.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/constants.hpp"
#include "pg/query/tree/correlation.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

void add_key_or_fields(const sql::Schema& schema, const SortKey& key, std::vector<SortKey>& out) {
  const auto fields = is_record(key.value.type()) ? record_fields(schema, key.value.kind) : nullptr;
  if (!fields || key.value.varies()) return out.push_back(key);
  if (const Value whole = checked(key.value); whole.kind.nullable)
    out.push_back({call("iif", oid::boolean, {null_test(whole), null_value(), 1}), key.descending, key.nulls_first});
  for (size_t i = 0; i < fields->size(); ++i)
    add_key_or_fields(schema, {field_of(schema, key.value, i), key.descending, key.descending}, out);
}

/// Returns the number of the result that the key names.
Value position_of(const SortKey& key) {
  Value place = integer_constant(static_cast<int64_t>(key.target) + 1);
  place.kind.nullable = key.value.kind.nullable;
  std::string order = order_of(key.value.kind);
  if (order.empty() && key.value.op == Op::collate) order = "BINARY";  // or it inherits that of a comparison within it
  return order.empty() ? place : collated(place, order);
}

/// Ranks the rows that share the first keys, and returns the rank for a WHERE. The keys become columns of the query's source.
Value add_rank(Rewriter& rewriter, Select& select, std::vector<SortKey>& keys, size_t partitions, std::string_view function) {
  if (select.windows || select.distinct) select = with_keys_below(rewriter, std::move(select), keys);
  Window window;
  for (SortKey& key : sorting(rewriter, keys)) {
    if (window.partition.size() < partitions) window.partition.push_back(std::move(key.value));
    else window.order.push_back(std::move(key));
  }
  select.targets.push_back({"pg_rank", with_clauses(call(function, oid::int8), {.window = std::move(window)})});
  select = with_keys_below(rewriter, std::move(select), keys);
  Value rank = std::move(select.targets.back().value);
  select.targets.pop_back();
  return rank;
}

/// Replaces a LIMIT and an OFFSET by a condition on the numbers of the rows.
void cut_by_numbers(Rewriter& rewriter, Select& select) {
  const Value count = *std::exchange(select.limit, integer_constant(-1));  // without one, SQLite may leave the ORDER BY out
  const Value skipped = call("max", oid::int8, {std::exchange(select.offset, std::nullopt).value_or(integer_constant(0)), 0});
  std::vector<SortKey> none;
  select = wrapped(rewriter, std::move(select));
  const Value number = add_rank(rewriter, select, none, 0, "row_number");
  select.where = between(infix(number, Operator::minus, skipped, oid::int8), integer_constant(1),
                         call("iif", oid::int8, {infix(count, Operator::less, 0), INT64_MAX, count}));
}

}  // namespace

std::vector<SortKey> rewrite_sort_keys(Rewriter& rewriter, std::span<const SortKey> keys) {
  std::vector<SortKey> out;
  for (const SortKey& key : keys)
    add_key_or_fields(rewriter.context.schema,
                      {in_one_form(rewriter, rewriter.value(key.value)), key.descending, key.nulls_first}, out);
  return out;
}

std::vector<SortKey> rewrite_sort_keys(Rewriter& rewriter, const Select& bound, std::span<const Target> targets) {
  std::vector<SortKey> out;
  for (SortKey key : bound.order) {
    if (key.target != SIZE_MAX && !same(key.value, bound.targets[key.target].value))
      key.target = SIZE_MAX;  // it was converted since
    key.value = in_one_form(rewriter, key.target != SIZE_MAX ? targets[key.target].value : rewriter.value(key.value));
    if (out.size() < bound.distinct_keys) out.push_back(std::move(key));
    else add_key_or_fields(rewriter.context.schema, key, out);
  }
  return out;
}

std::vector<SortKey> sorting(const Rewriter& rewriter, std::vector<SortKey> keys) {
  for (SortKey& key : keys) {
    key.value = in_locale(rewriter, resolved(rewriter, std::move(key.value)));
    if (!key.value.kind.collation.empty()) key.value = with_kind(without_spaces(key.value), key.value.kind);
    key.value = ordered(std::move(key.value));
  }
  return keys;
}

void sort(Rewriter& rewriter, Select& select, std::vector<SortKey> keys) {
  if (select.shape != Select::Shape::change &&
      std::ranges::any_of(keys, [&](const SortKey& key) { return reads_outer(key.value, select.from); }))
    select = with_keys_below(rewriter, std::move(select), keys);
  std::erase_if(keys, [](const SortKey& key) { return resembles_place(key.value) || key.value.form == Form::null; });
  select.order = sorting(rewriter, std::move(keys));
  for (SortKey& key : select.order) {
    if (key.target == SIZE_MAX || !key.value.has(Trait::subquery) || key.value.type() == oid::jsonb) continue;
    key.value = position_of(key);  // so that the subquery runs only once
    select.by_position = true;
  }
  if (select.by_position)
    for (Target& target : select.targets) target.value = resolved(rewriter, std::move(target.value));
}

Select with_keys_below(Rewriter& rewriter, Select select, std::vector<SortKey>& keys) {
  const size_t shown = select.targets.size();
  for (SortKey& key : keys) {
    const Value value = select.distinct ? ordered(resolved(rewriter, key.value)) : checked(key.value);
    if (value.varies() && key.target != SIZE_MAX) continue;
    const auto is_it = [&](const Target& target) { return value.varies() && same(checked(target.value), value); };
    key.target = static_cast<size_t>(std::ranges::find_if(select.targets, is_it) - select.targets.begin());
    if (key.target == select.targets.size()) select.targets.push_back({"pg_key", value});
  }
  select = wrapped(rewriter, with_settled_results(rewriter, std::move(select), true));
  for (SortKey& key : keys) key.value = select.targets[std::exchange(key.target, SIZE_MAX)].value;
  select.targets.resize(shown);
  return select;
}

void keep_ranked(Rewriter& rewriter, const Select& bound, Select& select, std::vector<SortKey>& keys) {
  if (bound.distinct_keys > 0) {
    const Value number = add_rank(rewriter, select, keys, bound.distinct_keys, "row_number");
    select.where = infix(number, Operator::equal, 1);
  }
  if (!bound.with_ties) return;
  const Value skipped = bound.offset ? amount(rewriter, *bound.offset, "OFFSET") : integer_constant(0);
  const Value count = amount(rewriter, *bound.limit, "LIMIT"), rank = add_rank(rewriter, select, keys, 0, "rank");
  const Value last = once(rewriter, count, [&](const Value& rows) {
    return call("iif", oid::int8, {infix(rows, Operator::greater, 0), infix(rows, Operator::plus, skipped, oid::int8), 0});
  });
  select.where = infix(rank, Operator::less_equal, last.varies() ? scalar_query(select_of({last}), last.kind) : last);
}

Value amount(Rewriter& rewriter, const Value& bound, std::string_view clause) {
  Value value = checked(rewriter.value(bound));
  if (value.form == Form::null) return integer_constant(-1, oid::int8);
  // The ranges can only sort and cut by these two forms.
  if (value.form == Form::constant) return value;
  if (value.form == Form::parameter) return called("ifnull", value, oid::int8, {-1});
  return called("pg_amount", value, oid::int8, {clause});
}

void limit(Rewriter& rewriter, const Select& bound, Select& select) {
  const bool counts = bound.limit && !bound.with_ties;
  if (!counts && !bound.offset) return;
  if (select.shape == Select::Shape::values) select = wrapped(rewriter, std::move(select));
  select.limit = counts ? amount(rewriter, *bound.limit, "LIMIT") : integer_constant(-1, oid::int8);
  if (bound.offset) select.offset = amount(rewriter, *bound.offset, "OFFSET");
  if (!bound.change && (is_correlated(*select.limit) || (select.offset && is_correlated(*select.offset))))
    cut_by_numbers(rewriter, select);
}

}  // namespace ddb::pg::queries
