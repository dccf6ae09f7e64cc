#include "pg/query/rewrite/volatility.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "pg/query/rewrite/forms.hpp"
#include "pg/query/rewrite/frame.hpp"
#include "pg/query/rewrite/results.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/table_functions.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

/// Clients of other protocols run it too, and have no table functions.
bool is_for_all_clients(const Destination& destination) { return destination.view || destination.is_stored(); }

/// A subquery without outer columns runs only once in PostgreSQL too.
bool varies_outside_subqueries(const Value& value) {
  return value.own.varies() || (value.varies() && std::ranges::any_of(value.operands, varies_outside_subqueries));
}

/// True if a table function computes a volatile value, as those of compute_once() do.
bool has_varying_function(const From& from) {
  const Effects effects = effects_of(from);
  return effects.varies() && effects.has(Trait::table_function);
}

}  // namespace

/// No index is used for a condition with a unary plus. One without columns has to name some, or SQLite tests it before the join.
Value for_each_row(Rewriter& rewriter, Value condition, const Value& bound) {
  const bool is_connective = (bound.op == Op::infix || bound.op == Op::prefix) && bound.symbol <= Operator::logical_not;
  if (rewriter.context.is_stored() || is_connective || !condition.varies() || !varies_outside_subqueries(bound)) return condition;
  if (rewriter.frame != nullptr && rewriter.frame->has_join()) condition = tied_to_rows(rewriter, std::move(condition), bound);
  return prefixed(Operator::plus, condition);
}

Value tied_to_rows(const Rewriter& rewriter, Value value, const Value& bound) {
  const Frame* const frame = rewriter.frame;
  if (!varies_outside_subqueries(bound) || frame == nullptr || frame->first_visible == frame->witnesses.size() ||
      frame->reads_groups() || rewriter.returning != nullptr || frame->is_read_by(bound))
    return value;
  std::vector columns(frame->witnesses.begin() + static_cast<ptrdiff_t>(frame->first_visible), frame->witnesses.end());
  columns.push_back(integer_constant(0));
  return call("iif", value.kind, {1, value, call("coalesce", dynamic, std::move(columns))});
}

size_t repetition_of(const Rewriter& rewriter, const Value& bound) {
  if (!bound.varies() || rewriter.frame == nullptr) return 0;
  std::set<size_t> offsets;  // the copies of one call share theirs
  const auto note = [&](const Value& value) {
    if (same(value, bound)) offsets.insert(value.offset);
    return value.varies();
  };
  for (const Target& target : rewriter.frame->bound.targets) walk(target.value, {.value = note});
  return offsets.contains(bound.offset) ? static_cast<size_t>(std::distance(offsets.begin(), offsets.find(bound.offset))) : 0;
}

/// A table function gets its arguments once for each row of the sources before it. SQLite's triggers cannot have one.
void compute_once(Rewriter& rewriter, std::span<Value* const> values, std::vector<From>& sources) {
  if (values.empty() || rewriter.context.is_stored()) return;
  const SourceId id = rewriter.aliases.add("pg_once");
  std::vector<std::string> names;
  std::vector<Value> row;
  for (Value* const value : values) {
    names.push_back(fmt::format("c{}", row.size()));
    row.push_back(resolved(rewriter, std::move(*value)));
    *value = column_value(id, names.back(), row.back().kind);
  }
  cross_join(sources, {table_function(lateral_function(names), {call("pg_one_row", dynamic, std::move(row))}, id)});
}

/// Conditions on other columns still reach the tables, as in PostgreSQL. But a join would compute the results again for each of its rows.
Select with_settled_results(Rewriter& rewriter, Select select, bool is_joined) {
  const bool is_simple = select.shape == Select::Shape::plain;
  std::vector<size_t> places;
  for (size_t i = 0; is_simple && i < select.targets.size(); ++i)
    if (select.targets[i].value.varies()) places.push_back(i);
  const bool varies = is_simple ? !places.empty() || (is_joined && std::ranges::any_of(select.from, has_varying_function))
                                : effects_of(select).varies();
  if (!varies) return select;
  if (select.shape == Select::Shape::values) select = wrapped(rewriter, std::move(select));
  if (is_joined || is_for_all_clients(rewriter.context) || !is_simple || select.from.empty() || select.has_own_clauses()) {
    add_fence(select);
    return select;
  }
  select = wrapped(rewriter, std::move(select));
  std::vector<Value*> values;
  for (const size_t place : places) values.push_back(&select.targets[place].value);
  compute_once(rewriter, values, select.from);
  return select;
}

/// Each column that the view computes has the effects of its query.
From with_settled_columns(Rewriter& rewriter, From view, bool is_joined) {
  const auto is_computed = [](const NamedKind& column) { return column.kind.table == 0; };
  if (!view.own.varies() || std::ranges::none_of(view.columns, is_computed)) return view;
  const SourceId id = std::exchange(view.id, rewriter.aliases.add("pg_view"));
  Select rows{.from = {view}};
  for (const NamedKind& column : view.columns) {
    Value value = column_value(view.id, column.name, {.type = dynamic});
    if (is_computed(column)) value.own.volatility = view.own.volatility;
    rows.targets.push_back({column.name, completed(std::move(value))});
  }
  return subquery_source(with_settled_results(rewriter, std::move(rows), is_joined), id);
}

}  // namespace ddb::pg::queries
