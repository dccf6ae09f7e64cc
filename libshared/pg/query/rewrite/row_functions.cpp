#include "pg/query/rewrite/row_functions.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "pg/query/rewrite/ahead.hpp"
#include "pg/query/rewrite/calls.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/rewrite/frame.hpp"
#include "pg/query/rewrite/function_bodies.hpp"
#include "pg/query/rewrite/results.hpp"
#include "pg/query/rewrite/volatility.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/callee.hpp"
#include "pg/query/tree/correlation.hpp"
#include "pg/query/tree/functions.hpp"
#include "pg/query/tree/table_functions.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

constexpr const char* series_source = "pg_series";

/// The values of a function that returns rows.
struct FunctionRows {
  std::vector<NamedKind> columns;
  std::vector<Value> arrays;        // one for each
  std::optional<From> series = {};  // a source with the column `value`, which is cheaper than the array
};

std::string unnested_name(size_t place) { return place == 0 ? "value" : fmt::format("value{}", place); }

/// Its columns are called by unnested_name(), and are texts. A last one numbers the rows.
From unnested(const std::vector<Value>& arrays, const SourceId& id) {
  constexpr size_t arrays_max = 60;
  if (arrays.size() > arrays_max) stop("54011", "too many functions that return rows");
  std::vector<std::string> names;
  for (size_t i = 0; i <= arrays.size(); ++i) names.push_back(unnested_name(i));
  return table_function(unnest_function(arrays.size(), names, (uint64_t{1} << arrays.size()) - 1), arrays, id);
}

Value array_of_rows(const Value& element, std::vector<From> from) {
  return scalar_query(select_from({with_clauses(call("pg_array_agg", dynamic, {"", element}))}, std::move(from)), {});
}

/// Returns generate_series() of numerics or timestamps, as a recursion.
Select counted_series(std::vector<Value> arguments, bool is_numeric) {
  const Value value = column_value("", "value"), last = column_value("", "stop"), step = column_value("", "step");
  const auto in_order = [&](const Value& one) { return is_numeric ? collated(one, "decimal") : one; };
  const auto failure = [](std::string_view message) { return call("raise_error", dynamic, {message, "22023"}); };
  const Value next = in_order(call(is_numeric ? "pg_numeric_add" : "pg_plus", dynamic, {value, step}));
  std::vector tests{infix(next, Operator::less, value),    infix(in_order(value), Operator::greater_equal, last),
                    infix(next, Operator::greater, value), infix(in_order(value), Operator::less_equal, last),
                    infix(next, Operator::equal, value),   failure("step size cannot equal zero")};
  if (is_numeric) {
    const Value all = infix(infix(value, Operator::concatenate, last), Operator::concatenate, step);
    tests.insert(tests.begin(), {infix(all, Operator::glob, "*[NI]*"), failure("a series cannot have NaN or infinity")});
    for (Value& argument : arguments) argument = as_exact(std::move(argument));
  }
  arguments.resize(3, integer_constant(1));
  const From earlier{.shape = From::Shape::common, .name = series_source};
  Select out = select_from({value}, {earlier}), further = select_from({next, last, step}, {earlier});
  out.where = further.where = case_when({.type = oid::boolean}, std::move(tests));
  Select both{.shape = Select::Shape::compound,
              .terms = {{shared(select_of(std::move(arguments)))}, {.query = shared(std::move(further)), .all = true}}};
  out.with = {{.name = series_source,
               .id = series_source,
               .columns = {{"value"}, {"stop"}, {"step"}},
               .query = shared(std::move(both)),
               .is_recursive = true}};
  out.recursive = true;
  return out;
}

/// Returns the rows of a function whose columns would each compute its volatile argument, as one array of records.
FunctionRows rows_as_records(const Signature& signature, const Value& argument, const std::vector<NamedKind>& columns) {
  Select given{.targets = {{"pg_given", argument}}};
  add_fence(given);
  std::vector<Value> fields;
  for (size_t i = 0; i < columns.size(); ++i) fields.push_back(column_value("", unnested_name(i)));
  const From rows = unnested(function_body(signature, std::vector{column_value("", "pg_given", argument.kind)}), "");
  return {{{"", record_kind(columns)}},
          {array_of_rows(call("pg_record", oid::record, std::move(fields)), {subquery_source(std::move(given)), rows})}};
}

/// `runs_once`: and not for each row of a join.
FunctionRows rows_of_built_in(Rewriter& rewriter, const Value& bound, bool runs_once) {
  const Signature& signature = *bound.signature;
  std::vector<Value> arguments = passed_to(rewriter, signature, rewritten_operands(rewriter, bound));
  for (Value& argument : arguments)
    if (runs_once && argument.varies()) argument = scalar_query(select_of({argument}), argument.kind);
  FunctionRows out;
  for (const auto& [name, returned] : signature.returns)
    out.columns.push_back({std::string{name}, returned_kind(signature, bound.operands, out.columns.size())});
  const uint32_t type = out.columns.front().kind.type;
  if (out.columns.size() > 1 && arguments.front().varies() && !is_record(type))
    return rows_as_records(signature, arguments.front(), out.columns);
  if (signature.name != "generate_series") return {out.columns, function_body(signature, arguments)};
  out.series = is_integer(type) ? From{.shape = From::Shape::function, .name = "generate_series", .arguments = arguments}
                                : subquery_source(counted_series(arguments, type == oid::numeric));
  out.arrays.push_back(array_of_rows(column_value("", "value"), {*out.series}));
  // A subquery does not see the sources beside it.
  if (!is_integer(type) && (rewriter.frame->is_read_by(bound) || bound.has(Trait::row_call) || bound.has(Trait::aggregate)))
    out.series.reset();
  return out;
}

/// `source`: that the call stands in; nullptr: a select list.
FunctionRows rows_of_call(Rewriter& rewriter, const Value& bound, const From* source) {
  const bool is_free = source != nullptr && !rewriter.frame->is_read_by(bound);
  if (bound.op == Op::function && bound.signature->role == Role::rows)
    return rows_of_built_in(rewriter, bound, is_free && rewriter.frame->has_join());
  Value value = resolved(rewriter, rewriter.value(bound));
  value.kind.fields = bound.kind.fields;  // the binder has made columns of these
  if (source == nullptr) return {{{"", value.kind}}, {value}};
  const bool is_users = bound.op == Op::user_call || bound.has(Trait::volatile_call);
  const auto only_once = [&](const Value& one) {  // and not for each row of a join
    return !is_users ? one : is_free ? once_in_from(rewriter, *source, one) : scalar_query(select_of({one}), one.kind);
  };
  if (bound.op == Op::user_call && bound.callee->rows) return {{{"", value.kind}}, {only_once(value)}};
  FunctionRows out{{{"", value.kind}}, {call("pg_array", dynamic, {only_once(as_element(value))})}};
  if (is_free) out.series = subquery_source({.targets = {{"value", source->ahead ? only_once(value) : value}}});
  return out;
}

FunctionRows rows_side_by_side(Rewriter& rewriter, std::span<const Value> calls, const From* source) {
  FunctionRows all = rows_of_call(rewriter, calls.front(), source);
  for (const Value& bound : calls.subspan(1)) {
    const FunctionRows more = rows_of_call(rewriter, bound, source);
    all.columns.insert(all.columns.end(), more.columns.begin(), more.columns.end());
    all.arrays.insert(all.arrays.end(), more.arrays.begin(), more.arrays.end());
    all.series.reset();
  }
  return all;
}

From rows_source(const std::vector<Value>& arrays, std::optional<From> series, const SourceId& id) {
  if (!series || arrays.size() > 1) return unnested(arrays, id);
  series->id = id;
  return *std::move(series);
}

}  // namespace

Value rewrite_row_call(Rewriter& rewriter, const Value& bound) {
  FunctionRows rows = rows_side_by_side(rewriter, bound.operands, nullptr);
  if (const size_t number = repetition_of(rewriter, bound); number > 0)
    for (Value& array : rows.arrays) array = call("iif", array.kind, {number, array, null_value()});
  // A call within the arguments of another is expanded first.
  std::vector<RowFunctions>& levels = rewriter.frame->row_functions;
  const std::set<SourceId> read = sources_read(tuple(rows.arrays));
  size_t level = levels.size();
  while (level > 0 && !read.contains(levels[level - 1].id)) --level;
  if (level == levels.size()) levels.push_back({.id = rewriter.aliases.add("pg_rows"), .series = rows.series});
  std::vector<Value> parts, &arrays = levels[level].arrays;
  for (const Value& array : rows.arrays) {
    const auto place =
        static_cast<size_t>(std::ranges::find_if(arrays, [&](const Value& one) { return same(one, array); }) - arrays.begin());
    if (place == arrays.size()) arrays.push_back(array);
    parts.push_back(of_element(column_value(levels[level].id, unnested_name(place)), rows.columns[parts.size()].kind));
  }
  if (parts.size() == 1) return parts.front();
  return completed({.op = Op::row, .form = Form::whole, .kind = record_kind(rows.columns, false), .operands = std::move(parts)});
}

std::vector<From> take_row_functions(Frame& frame) {
  std::vector<From> out;
  for (const RowFunctions& level : std::exchange(frame.row_functions, {}))
    out.push_back(rows_source(level.arrays, level.series, level.id));
  return out;
}

Select elements_of(Rewriter& rewriter, const Value& array) {
  const SourceId id = rewriter.aliases.add("pg_rows");
  return {.targets = {{"value", of_element(column_value(id, "value"), element_kind(array.kind))}},
          .from = {unnested({array}, id)}};
}

From rewrite_function_source(Rewriter& rewriter, const From& bound) {
  const sql::Schema& schema = rewriter.context.schema;
  FunctionRows rows = rows_side_by_side(rewriter, bound.arguments, &bound);
  if (bound.ordinality) rows.series.reset();
  std::vector<Value> columns;
  for (size_t i = 0; const auto& [name, kind] : rows.columns) {
    Value value = column_value(bound.id, unnested_name(i++), kind);
    if (!rows.series) value = of_element(std::move(value), kind);
    if (value.op == Op::column) value.form = Form::column;
    const auto fields = is_record(kind.type) ? record_fields(schema, kind) : nullptr;
    for (size_t place = 0; fields && place < fields->size(); ++place) columns.push_back(field_of(schema, value, place));
    if (!fields) columns.push_back(std::move(value));
  }
  if (bound.ordinality)
    columns.push_back(column_value(bound.id, unnested_name(rows.arrays.size()), {.type = oid::int8, .nullable = false}));
  rewriter.columns[bound.id] = std::move(columns);
  return rows_source(rows.arrays, std::move(rows.series), bound.id);
}

}  // namespace ddb::pg::queries
