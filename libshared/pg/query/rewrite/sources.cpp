#include "pg/query/rewrite/sources.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/rewrite/frame.hpp"
#include "pg/query/rewrite/results.hpp"
#include "pg/query/rewrite/row_functions.hpp"
#include "pg/query/rewrite/volatility.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/correlation.hpp"
#include "pg/query/tree/table_functions.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/namespaces.hpp"

namespace ddb::pg::queries {

namespace {

From rewrite_source(Rewriter& rewriter, const From& bound, bool before_right_join);

/// Returns (SELECT *, more FROM source), under the source's id.
From with_all_columns(From source, std::optional<Target> more = {}) {
  const SourceId id = source.id;
  Select all = select_from({star_value()}, {std::move(source)});
  if (more) all.targets.push_back(*std::move(more));
  return subquery_source(std::move(all), id);
}

From read_common(Rewriter& rewriter, const From& bound) {
  const auto part = std::ranges::find(rewriter.commons.rbegin(), rewriter.commons.rend(), bound.name, &Common::id);
  DDB_ASSERT(part != rewriter.commons.rend());
  std::vector<Value>& columns = rewriter.columns[bound.id] = {};
  for (const auto& [name, kind] : part->columns)
    columns.emplace_back(column_value(bound.id, name, kind)).kind.explicit_collation = false;
  return bound;
}

From read_view(Rewriter& rewriter, const From& bound) {
  std::vector<Value>& columns = rewriter.columns[bound.id] = {};
  for (const auto& [name, kind] : bound.columns) {
    Value& value = columns.emplace_back(column_value(bound.id, name, kind));
    value.kind.explicit_collation = false;
    // Releases differ in which of a view's numerics they keep as text.
    if (kind.type == oid::numeric && kind.table == 0) value.kind.exact = false, value = as_exact(std::move(value));
  }
  return with_settled_columns(rewriter, bound, rewriter.frame->has_join());
}

/// The fence makes SQLite copy the rows, which it can then index for a join.
From read_transition_table(const From& bound) {
  std::vector<std::string> names;
  for (const NamedKind& column : bound.columns) names.push_back(column.name);
  Select rows = select_from({star_value()}, {table_function(lent_function(names), bound.arguments)});
  add_fence(rows);
  return subquery_source(std::move(rows), bound.id);
}

From read_sequence(const sql::Schema& schema, const From& bound) {
  const std::string name = sql::quote_name(bound.name);
  const Value last = call("sequence_last_value", oid::int8, {name});
  const Value uncalled = call("sequence_uncalled_value", oid::int8, {name});
  const Value value = call("coalesce", oid::int8, {uncalled, last, column_value("", "seqstart")});
  const Value given = call("iif", oid::int8, {null_test(uncalled, false), last, null_value(last.kind)});
  return subquery_source(
      {.targets = {{"last_value", value}, {"log_cnt", integer_constant(0)}, {"is_called", null_test(given, true)}},
       .from = {From{.name = "pg_sequence"}},
       .where =
           infix(column_value("", "seqrelid"), Operator::equal, call("pg_regclass", regclass, {bound_name(schema, bound.name)}))},
      bound.id);
}

From read_sqlite_function(Rewriter& rewriter, From function) {
  for (Value& argument : function.arguments) argument = checked(rewriter.value(argument));
  if (!std::exchange(function.ordinality, false)) return function;
  return with_all_columns(std::move(function),
                          Target{"ordinality", with_clauses(call("row_number", oid::int8), {.window = Window{}})});
}

/// In SQLite only the arguments of a table function may read the sources before it.
From as_lateral(std::vector<Value> columns, From rows) {
  std::vector<std::string> names;
  for (const Value& column : columns) names.push_back(column.name);
  if (names.empty()) names.emplace_back("none"), columns.push_back(null_value());
  const SourceId id = rows.id;
  Select packed = select_from({with_clauses(call("pg_rows", dynamic, std::move(columns)))}, {std::move(rows)});
  return table_function(lateral_function(names), {scalar_query(std::move(packed), {})}, id);
}

/// `found`: one more column that it needs.
From read_subquery(Rewriter& rewriter, const From& bound, const std::optional<Target>& found) {
  const Frame& frame = *rewriter.frame;
  Select inner = with_settled_results(rewriter, rewriter.query(*bound.query), frame.has_join());
  if (found && inner.shape != Select::Shape::plain) inner = wrapped(rewriter, std::move(inner));
  if (found) inner.targets.push_back(*found);
  if (inner.is_open()) {
    for (Target& target : inner.targets) target.value = resolved(rewriter, std::move(target.value));
    return subquery_source(std::move(inner), bound.id);
  }
  Select rows = wrapped_as(rewriter, std::move(inner), bound.id);
  std::vector<Value>& columns = rewriter.columns[bound.id] = {};
  for (Target& target : rows.targets) columns.push_back(std::move(target.value));
  if (frame.has_join() && frame.is_read_by(*bound.query)) return as_lateral(columns, std::move(rows.from.front()));
  return std::move(rows.from.front());
}

From read_leaf(Rewriter& rewriter, const From& bound) {
  std::optional<Target> found;
  if (std::ranges::count(rewriter.frame->bound.whole_rows, bound.id) > 0) found = {found_column, integer_constant(1)};
  const auto marked = [&](From rows) { return found ? with_all_columns(std::move(rows), found) : std::move(rows); };
  switch (bound.shape) {
    case From::Shape::subquery: return read_subquery(rewriter, bound, found);
    case From::Shape::calls: return rewrite_function_source(rewriter, bound);
    case From::Shape::function: return read_sqlite_function(rewriter, bound);
    case From::Shape::common: return marked(read_common(rewriter, bound));
    case From::Shape::transition: return marked(read_transition_table(bound));
    case From::Shape::sequence: return marked(read_sequence(rewriter.context.schema, bound));
    default: return marked(bound.view != nullptr ? read_view(rewriter, bound) : bound);
  }
}

/// SQLite 3.40 tests a constant part of an ON before all else, and returns nothing if it is false, even where a RIGHT JOIN follows.
Value condition_of_each_row(Rewriter& rewriter, const Value& bound) {
  if (bound.op == Op::infix && bound.symbol == Operator::logical_and) {
    std::vector<Value> parts;
    for (const Value& part : bound.operands) parts.push_back(condition_of_each_row(rewriter, part));
    return conjunction(std::move(parts));
  }
  Value condition = rewriter.condition(bound);
  if (rewriter.frame->is_read_by(bound)) return condition;
  return call("iif", oid::boolean, {null_test(call("random", oid::int8)), null_value(), condition});
}

/// An outer join may find no row of this side. The binder has done the same for columns that stay as they are.
void make_nullable(Rewriter& rewriter, const From& side) {
  for (const From* const source : leaves_of({&side, 1}))
    if (const auto columns = rewriter.columns.find(source->id); columns != rewriter.columns.end())
      for (Value& column : columns->second) column.kind.nullable = true;
}

From rewrite_join(Rewriter& rewriter, From join, bool before_right_join) {
  Frame& frame = *rewriter.frame;
  const bool keeps_right = join.join == From::Join::right || join.join == From::Join::full;
  const size_t begin = frame.witnesses.size();
  join.left = std::make_shared<const From>(rewrite_source(rewriter, *join.left, before_right_join || keeps_right));
  From right = rewrite_source(rewriter, *join.right, before_right_join);
  // SQLite loses the arguments when it looks for the rows that nothing has matched.
  if (keeps_right && right.shape == From::Shape::function) right = with_all_columns(std::move(right));
  join.right = std::make_shared<const From>(std::move(right));
  if (keeps_right) make_nullable(rewriter, *join.left);
  if (join.join == From::Join::left || join.join == From::Join::full) make_nullable(rewriter, *join.right);
  if (!join.on) return join;
  frame.first_visible = begin;
  join.on = before_right_join && join.join == From::Join::inner ? condition_of_each_row(rewriter, *join.on)
                                                                : rewriter.condition(*join.on);
  frame.first_visible = 0;
  return join;
}

/// `before_right_join`: it is on the left of a RIGHT or FULL JOIN.
From rewrite_source(Rewriter& rewriter, const From& bound, bool before_right_join) {
  rewriter.limits.check_stack();
  if (bound.shape == From::Shape::join) return rewrite_join(rewriter, bound, before_right_join);
  From out = read_leaf(rewriter, bound);
  add_witness(rewriter, bound);
  return out;
}

}  // namespace

std::vector<From> rewrite_from(Rewriter& rewriter) {
  std::vector<From> out;
  for (const From& bound : rewriter.frame->bound.from) out.push_back(rewrite_source(rewriter, bound, false));
  return out;
}

}  // namespace ddb::pg::queries
