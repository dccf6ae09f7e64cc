#include "pg/query/rewrite/subqueries.hpp"

#include <algorithm>
#include <utility>

#include "pg/query/rewrite/calls.hpp"
#include "pg/query/rewrite/comparisons.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/rewrite/held_values.hpp"
#include "pg/query/rewrite/results.hpp"
#include "pg/query/rewrite/row_functions.hpp"
#include "pg/query/rewrite/volatility.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/correlation.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/collation.hpp"

namespace ddb::pg::queries {

namespace {

Value aggregate_over(std::string_view function, Kind kind, Operands arguments) {
  return with_clauses(call(function, std::move(kind), std::move(arguments)));
}

/// Returns (SELECT value FROM ...), with the sources of `rows`.
Value value_from(const Value& value, const Select& rows) { return scalar_query(select_from({value}, rows.from), value.kind); }

Select inner_query(Rewriter& rewriter, const Select& bound) {
  Select select = rewriter.query(bound);
  // Of a query that gives one value, SQLite leaves DISTINCT out, or takes a row that OFFSET skips.
  return select.distinct && select.offset ? wrapped(rewriter, std::move(select)) : std::move(select);
}

/// True if an aggregate of the query's result would be its own, and would see the rows that it returns.
bool can_aggregate_result(const Select& select) {
  if (!is_editable(select) || select.limit || select.aggregates || select.windows) return false;
  const std::set<SourceId> read = sources_read(select.targets.front().value);
  return std::ranges::any_of(leaves_of(select.from), [&](const From* source) { return read.contains(source->id); });
}

/// SQLite takes the first of several rows, where PostgreSQL fails.
Value sole_value(Rewriter& rewriter, const Select& bound, Select select) {
  edit(rewriter, select, [&](Value value, size_t) { return resolved(rewriter, std::move(value)); });
  Kind kind = select.targets.front().value.kind;
  kind.nullable = true, kind.table = 0, kind.explicit_collation = false;
  if (!bound.single && !rewriter.context.is_stored() && !select.is_open()) {
    if (!can_aggregate_result(select)) select = wrapped(rewriter, std::move(select));
    select.targets.front().value = aggregate_over("pg_sole", kind, {select.targets.front().value});
    select.aggregates = true;
  }
  return scalar_query(std::move(select), std::move(kind));
}

std::vector<Value> result_values(const Select& select) {
  std::vector<Value> out;
  for (const Target& target : select.targets) out.push_back(target.value);
  return out;
}

/// Rewrites an operand of Op::quantified for this row.
Value for_row(Rewriter& rewriter, const Value& bound, std::vector<Value> row) {
  std::swap(rewriter.each, row);
  Value out = rewriter.value(bound);
  std::swap(rewriter.each, row);
  return out;
}

/// Returns the fields of a row that is compared field by field, or else the value itself.
std::span<const Value> compared_parts(const Value& bound) {
  return bound.form == Form::row ? std::span<const Value>{bound.operands} : std::span{&bound, 1};
}

/// Returns `left IN (select)`.
Value among_rows(Rewriter& rewriter, const Value& bound, const std::vector<Value>& given, Select select) {
  std::vector<Value> left = given;
  edit(rewriter, select, [&](Value value, size_t place) {
    value =
        for_row(rewriter, compared_parts(bound.operands[1])[place], std::vector(place + 1, resolved(rewriter, std::move(value))));
    compare(rewriter, left[place] = given[place], value, true);
    return value;
  });
  return in_query(left.size() == 1 ? left.front() : tuple(left), std::move(select), bound.symbol == Operator::not_equal);
}

Value compared_with_sole_row(Rewriter& rewriter, const Value& bound) {
  Value left = bound.operands[0];
  left.operands = rewritten_operands(rewriter, left);
  const Select rows = wrapped(rewriter, rewriter.query(*bound.query));
  std::vector<Value> row = result_values(rows);
  for (Value& value : row) value = aggregate_over("pg_sole", value.kind, {value});
  Value right = for_row(rewriter, bound.operands[1], std::move(row));
  compare(rewriter, left, right, bound.symbol < Operator::less);
  return infix(left, bound.symbol, scalar_query(select_from(right.operands, rows.from), {}));
}

/// Only the least and the greatest count, which SQLite computes once if they do not depend on the row.
Value compared_with_extremes(Rewriter& rewriter, const Value& left, Operator symbol, bool all, Value each, const Select& rows) {
  derive_collation(each.kind, left.kind);
  const auto against = [&](const Value& value, std::string_view function) {
    Value extreme = value_from(aggregate_over(function, each.kind, {ordered(in_locale(rewriter, each))}), rows);
    extreme.kind.table = 0;
    return compared(rewriter, value, symbol, std::move(extreme));
  };
  const auto against_both = [&](const Value& value) {
    const Operands both{against(value, "min"), against(value, "max")};
    return all ? conjunction(both) : disjunction(both);
  };
  const bool is_above = symbol == Operator::greater || symbol == Operator::greater_equal;
  const Value test =
      symbol < Operator::less ? once(rewriter, left, against_both) : against(left, is_above == all ? "max" : "min");
  return call("pg_quantified", oid::boolean, {int{all}, test, value_from(aggregate_over("max", {}, {null_test(each)}), rows)});
}

Value tested_for_each(Rewriter& rewriter, const Value& test, bool all, const Select& rows) {
  const Value holds = column_value("", "holds");
  Select results = with_settled_results(rewriter, {.targets = {{"holds", test}}, .from = rows.from}, true);
  return value_from(
      call("pg_quantified", oid::boolean,
           {int{all}, aggregate_over(all ? "min" : "max", {}, {holds}), aggregate_over("max", {}, {null_test(holds)})}),
      {.from = {subquery_source(std::move(results))}});
}

/// The array may differ for each row, and no index can help: to look through it is faster than a subquery.
bool is_searched_as_text(const Value& left, const Value& array) {
  const uint32_t element = type_of(array.type()).element;
  const bool has_one_text = is_integer(element) ? is_integer(left.type()) : element == oid::text && left.type() == oid::text;
  return has_one_text && left.form != Form::column && array.form == Form::column && !is_nondeterministic(left.kind.collation) &&
         !is_nondeterministic(array.kind.collation);
}

/// A volatile array has to name a column. The compared one is best, because the role may lack the right to read others.
Value array_of_each_row(Rewriter& rewriter, const Value& bound, std::span<const Value> left) {
  const Value array = rewriter.value(bound);
  Value tied = tied_to_rows(rewriter, array, bound);
  const bool has_column = !left.empty() && left.front().form == Form::column;
  return has_column && array.varies() && !same(tied, array) ? call("iif", array.kind, {1, array, left.front()}) : std::move(tied);
}

}  // namespace

Value rewrite_subquery(Rewriter& rewriter, const Value& bound) {
  std::vector<Value> given = rewritten_operands(rewriter, bound);
  if (!bound.operands.empty()) std::swap(rewriter.each, given);
  Select select = inner_query(rewriter, *bound.query);
  if (!bound.operands.empty()) std::swap(rewriter.each, given);
  if (bound.op == Op::subquery) return sole_value(rewriter, *bound.query, std::move(select));
  if (bound.op == Op::exists) {
    edit(rewriter, select, [](Value value, size_t) {
      return value.is_row() && !value.has(Trait::aggregate) ? integer_constant(1) : checked(std::move(value));
    });
    return exists(std::move(select));
  }
  const Select rows = wrapped(rewriter, std::move(select));
  const Value& element = rows.targets.front().value;
  const Value all = aggregate_over(is_array(element.type()) ? "pg_arrays_agg" : "pg_array_agg", {}, {"", as_element(element)});
  return call("pg_array_of", bound.kind, {value_from(all, rows)});
}

Value rewrite_quantified(Rewriter& rewriter, const Value& bound) {
  const Quantifier quantifier = quantifier_of(bound);
  if (quantifier == Quantifier::sole) return compared_with_sole_row(rewriter, bound);
  const bool all = quantifier == Quantifier::all, compares = bound.symbol != Operator::none;
  const bool is_in = bound.symbol == (all ? Operator::not_equal : Operator::equal);
  const Value& last = bound.operands[bound.operands.size() - 1];
  std::vector<Value> left;
  if (compares)
    for (const Value& part : compared_parts(bound.operands[0])) left.push_back(rewriter.value(part));

  Select select;
  if (bound.query) {
    select = inner_query(rewriter, *bound.query);
  } else if (const Value array = array_of_each_row(rewriter, last, left); is_in && is_searched_as_text(left.front(), array)) {
    const Value found = call("pg_any", oid::boolean, {checked(left.front()), array});
    return all ? negated(found) : found;
  } else {
    select = elements_of(rewriter, array.kind.nullable ? call("coalesce", array.kind, {array, "{NULL}"}) : array);
  }
  if (is_in) return among_rows(rewriter, bound, left, std::move(select));

  const Select rows = wrapped(rewriter, with_settled_results(rewriter, std::move(select), true));
  const Value each = checked(for_row(rewriter, bound.operands[compares ? 1 : 0], result_values(rows)));
  if (!compares) return tested_for_each(rewriter, each, all, rows);
  const Value& value = left.front();
  const bool can_move = !value.varies() && !value.has(Trait::aggregate) && !value.has(Trait::window);
  if (can_move && effects_of(rows).varies())  // each extreme would run the query again
    return tested_for_each(rewriter, compared(rewriter, value, bound.symbol, each), all, rows);
  return compared_with_extremes(rewriter, value, bound.symbol, all, each, rows);
}

}  // namespace ddb::pg::queries
