#include "pg/query/plans.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/print/printer.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/rewrite/results.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/table_functions.hpp"
#include "pg/query/tree/walk.hpp"
#include "sql/schema_text/row_security.hpp"

namespace ddb::pg::queries {

namespace {

std::string packed_name(size_t place) { return fmt::format("c{}", place); }

/// Returns a source of the packed rows that a parameter has.
From packed_source(size_t width, size_t parameter, const SourceId& id) {
  std::vector<std::string> names;
  while (names.size() < std::max<size_t>(width, 1)) names.push_back(packed_name(names.size()));
  return table_function(lateral_function(names), {parameter_value(parameter, {.type = dynamic})}, id);
}

// MERGE.

/// Returns the change for many rows that does what `one` does for its parameters.
Select for_packed_rows(const Select& one, const SourceId& id) {
  size_t width = 0;
  Mapper mapper;
  mapper.value = [&](const Value& value) {
    if (value.op != Op::parameter) return mapped(value, mapper);
    width = std::max(width, value.place());
    return column_value(id, packed_name(value.place() - 1), value.kind);
  };
  Select out = mapped(one, mapper);
  const From rows = packed_source(width, 1, id);
  if (out.change->rows) {
    const auto change = std::make_shared<Change>(*out.change);
    change->rows = shared(select_from(change->rows->rows.front(), {rows}));
    out.change = change;
  } else {
    out.from = {rows};
  }
  return out;
}

/// The same for a statement that only compares with its parameters, by IN: one request reads and locks a whole list.
/// Two lists in one key would multiply, so the rows have to agree in their first `fixed` values.
Select for_listed_rows(const Select& one, size_t fixed, const SourceId& id) {
  Mapper mapper;
  mapper.value = [&](const Value& value) {
    if (value.op != Op::infix || value.operands[1].op != Op::parameter) return mapped(value, mapper);
    const size_t number = value.operands[1].place();
    const Select list = select_from({column_value(id, packed_name(number - 1))}, {packed_source(number, 1, id)});
    return number > fixed ? in_query(value.operands[0], list) : infix(value.operands[0], value.symbol, scalar_query(list, {}));
  };
  return mapped(one, mapper);
}

Value has_given_key(const Merge& merge) {
  std::vector<Value> tests;
  for (const Value& key : merge.keys)
    tests.push_back(infix(key, key.kind.nullable ? Operator::is : Operator::equal, parameter_value(tests.size() + 1, key.kind)));
  return conjunction(std::move(tests));
}

// Calls.

bool has_only_calls_in_results(const Select& bound) {
  const auto is_entangled = [](const Target& target) {
    const Value& value = target.value;
    return value.has(Trait::row_call) ||
           (value.has(Trait::subquery) && (value.has(Trait::volatile_call) || value.has(Trait::aggregate))) ||
           any_node(value, [](const Value& one) { return one.clauses && one.clauses->filter; });
  };
  if (bound.shape != Select::Shape::plain || bound.from.empty() || bound.windows || bound.distinct || bound.offset ||
      bound.having || !bound.group.empty() || !bound.sets.empty() || std::ranges::any_of(bound.targets, is_entangled))
    return false;
  const auto has_subquery = [](const Target& target) { return target.value.has(Trait::subquery); };
  if (bound.aggregates && (bound.limit || !bound.order.empty() || std::ranges::any_of(bound.targets, has_subquery))) return false;
  Select rows = bound;
  rows.targets.clear();
  return !effects_of(rows).has(Trait::volatile_call) && std::ranges::none_of(bound.order, &Value::varies, &SortKey::value);
}

/// Has `below` compute the value, and returns its column there.
Value moved_to(Select& below, const SourceId& id, const Value& value) {
  below.targets.push_back({"", value});
  return column_value(id, {}, value.kind, static_cast<int32_t>(below.targets.size() - 1));
}

}  // namespace

MergePlan plan_merge(Rewriter& rewriter, const Merge& merge) {
  const sql::Schema& schema = rewriter.context.schema;
  const sql::Table& table = *merge.target.table;
  const SourceId id = rewriter.aliases.add("pg_merged");
  const auto step_of = [&](const Select& one) {
    const bool is_listed = !one.change || one.change->verb == Change::Verb::erase;
    const size_t fixed = is_listed ? merge.keys.size() - 1 : 0;
    const Select many = is_listed ? for_listed_rows(one, fixed, id) : for_packed_rows(one, id);
    return MergePlan::Step{print_statement(rewriter.query(one)), print_statement(rewriter.query(many)), fixed};
  };
  MergePlan out{.key_size = merge.keys.size(),
                .is_temporary = table.id >= sql::temporary_ids,
                .has_triggers = table.id >= sql::temporary_ids || schema.has_triggers_or_rules(table.name),
                .has_policies = sql::RowSecurity::of(schema, table.name).enabled};
  for (Change action : merge.actions) {
    const bool is_matched = action.verb != Change::Verb::insert;
    action.checks_policies = is_matched && out.has_policies;
    Select one{.shape = Select::Shape::change, .change = std::make_shared<const Change>(action)};
    if (is_matched) one.where = has_given_key(merge);
    out.actions.emplace_back(step_of(one)).verb = action.verb;
  }
  // The session can repeat a statement after a wait only before its first row, so this one counts.
  const Value is_same = infix(merge.seen, Operator::equal, parameter_value(out.key_size + 1, {.type = dynamic}));
  Select check = select_from({with_clauses(call("count", oid::int8), {.filter = is_same})},
                             {From{.id = table.name, .name = table.name, .table = &table}});
  check.where = has_given_key(merge);
  out.check = step_of(check);
  return out;
}

std::optional<CallPlan> plan_calls(StatementRewriter& rewriter, const Select& bound, size_t parameters, size_t rows_max) {
  if (!has_only_calls_in_results(bound)) return std::nullopt;
  const SourceId rows_id = rewriter.aliases.add("pg_given"), each_id = rewriter.aliases.add("pg_called");
  Select rows = bound, each, rest{.targets = std::exchange(rows.targets, {}), .aggregates = bound.aggregates};
  rows.aggregates = rows.single = false;
  for (SortKey& key : rows.order) key.target = SIZE_MAX;
  if (rows_max > 0 && !bound.aggregates && !rows.limit) rows.limit = integer_constant(static_cast<int64_t>(rows_max), oid::int8);

  Mapper given, aggregated;
  given.value = [&](const Value& value) {
    return value.op == Op::column || value.has(Trait::subquery) ? moved_to(rows, rows_id, value) : mapped(value, given);
  };
  const auto for_each = [&](const Value& value) {
    return value.has(Trait::column) || value.has(Trait::subquery) || value.varies() ? moved_to(each, each_id, given.value(value))
                                                                                    : value;
  };
  aggregated.value = [&](const Value& value) { return mapped(value, value.clauses ? Mapper{.value = for_each} : aggregated); };
  for (Target& target : rest.targets)
    target.value = bound.aggregates ? aggregated.value(target.value) : for_each(target.value), target.star_size = 0;

  rows = rewriter.query(rows);
  for (size_t number = parameters; Target & target : rows.targets) {
    target.value = resolved(rewriter, std::move(target.value));
    rewriter.columns[rows_id].emplace_back(parameter_value(++number, target.value.kind)).form = Form::computed;
  }
  each = rewriter.query(each);
  for (size_t place = 0; Target & target : each.targets) {
    target.value = resolved(rewriter, std::move(target.value));
    rewriter.columns[each_id].push_back(column_value(each_id, packed_name(place++), target.value.kind));
  }
  rest.from = {packed_source(each.targets.size(), parameters + 1, each_id)};
  return CallPlan{print_statement(rows), print_statement(each), print_statement(rewriter.statement(rest, 0))};
}

}  // namespace ddb::pg::queries
