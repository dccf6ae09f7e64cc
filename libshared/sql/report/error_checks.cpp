#include "sql/report/error_checks.hpp"

#include <algorithm>
#include <bit>
#include <utility>

#include "sql/report/operator_tree.hpp"

namespace ddb::sql::report {

using batch::Op;

namespace {

constexpr int any_bits = 1000;

/// Unlike add_conjuncts(), it keeps the order.
void add_written(Op connective, const Scalar& condition, Conditions& operands) {
  if (!condition.is(connective)) return operands.push_back(condition);
  for (const Scalar& operand : condition.arguments) add_written(connective, operand, operands);
}

/// SQLite can read each arm of such an OR by an index of its own, before it tests anything else.
bool may_use_index(const Scalar& condition) {
  if (condition.is(Op::logical_and)) return std::ranges::any_of(condition.arguments, may_use_index);
  if (condition.is(Op::logical_or)) return std::ranges::all_of(condition.arguments, may_use_index);
  if (condition.is(Op::logical_not)) return may_use_index(condition.arguments[0]);
  const auto is_stored = [](const Scalar& one) { return is_column(one.is(Op::numeric_affinity) ? one.arguments[0] : one); };
  return is_column(condition) || (!condition.can_fail_itself() && std::ranges::any_of(condition.arguments, is_stored));
}

Conditions conditions_on(std::span<const Scalar> conditions, std::span<const ColumnId> columns) {
  Conditions own;
  for (const Scalar& one : conditions)
    if (reads_only(one, columns)) own.push_back(one);
  return own;
}

/// As a value, AND and OR would compute all their operands.
Scalar tested(const Scalar& condition) { return kernel_scalar(Op::choose, {condition, integer_scalar(1), integer_scalar(0)}); }

/// A condition that declines unless the value fits so many bits. The fourth power declines a float that a product might round to zero.
Scalar within_bits(const Scalar& value, int bits) {
  if (bits == any_bits) return kernel_scalar(Op::is_null, {value});
  Scalar fits = always_true(kernel_scalar(Op::fit_bits, {kernel_scalar(Op::to_integer, {value})}, std::clamp(bits, 1, 64)));
  if (!value.is(Op::to_real)) return fits;
  const Scalar square = kernel_scalar(Op::multiply, {value, value});
  return kernel_scalar(Op::logical_and, {fits, kernel_scalar(Op::multiply, {square, square})});
}

/// Zero unless it is a positive literal.
int literal_bits(const Scalar& scalar) {
  const auto* const number = scalar.value ? std::get_if<int64_t>(&*scalar.value) : nullptr;
  return number != nullptr && *number > 0 ? 64 - std::countl_zero(static_cast<uint64_t>(*number)) : 0;
}

/// Returns the conditions that the tree tests for the rows of one scan, in their order, until it drops any otherwise.
/// nullopt: it has no such scan.
std::optional<Conditions> first_tests(const Operator& tree, ColumnId column, const Filter* above = nullptr) {
  for (const Operator& input : tree.inputs)
    if (auto tests = first_tests(input, column, std::get_if<Filter>(&tree.action))) return tests;
  const auto* const scan = std::get_if<Scan>(&tree.action);
  if (scan == nullptr || tree.columns.front() != column) return std::nullopt;
  if (!scan->key_filters.empty()) return Conditions{};  // they may narrow its span
  Conditions tests = scan->conditions;
  if (above != nullptr) tests.insert(tests.end(), above->conditions.begin(), above->conditions.end());
  return tests;
}

void add_numeric_columns(const Scalar& scalar, bool is_operand, Conditions& columns) {
  if (is_operand && is_column(scalar) && std::ranges::count(columns, scalar) == 0) columns.push_back(scalar);
  const bool computes = scalar.is(Op::to_number) || (scalar.op >= Op::to_decimal && scalar.op <= Op::decimal_truncate);
  for (size_t i = 0; i < scalar.arguments.size(); ++i) {
    const bool is_outcome =
        scalar.is(Op::coalesce) || (scalar.is(Op::choose) && (i % 2 == 1 || i + 1 == scalar.arguments.size()));
    add_numeric_columns(scalar.arguments[i], computes || (is_operand && is_outcome), columns);
  }
}

void check_numbers_below(Operator& tree, Conditions& columns) {
  for (const Scalar* const scalar : scalars_of(tree)) add_numeric_columns(*scalar, false, columns);
  if (const auto* const aggregate = std::get_if<Aggregate>(&tree.action))
    for (const Aggregate::Call& one : aggregate->calls)
      if (one.call.function == batch::AggregateFunction::decimal_sum) add_numeric_columns(*one.call.argument, true, columns);
  for (Operator& input : tree.inputs) check_numbers_below(input, columns);
  auto* const scan = std::get_if<Scan>(&tree.action);
  if (scan == nullptr) return;
  for (const Scalar& column : conditions_on(columns, tree.columns))
    if (const Form form = column.traits.form; is_number(form) || form == Form::decimal)
      scan->conditions.insert(scan->conditions.begin(),
                              always_true(kernel_scalar(is_number(form) ? Op::to_number : Op::to_decimal, {column})));
}

}  // namespace

void check_numeric_columns(Operator& tree) {
  Conditions columns;
  Operator* top = &tree;
  while (std::holds_alternative<Filter>(top->action)) top = &top->inputs.front();
  check_numbers_below(std::holds_alternative<Aggregate>(top->action) ? top->inputs.front() : tree, columns);
}

void ErrorChecks::narrow_tables(const Operator& rows) {
  for (CheckedTable& table : tables_)
    if (std::ranges::count(rows.columns, table.columns.front()) > 0) table.rows = rows;
}

std::vector<ErrorChecks::Input> ErrorChecks::inputs_of(JoinGraph& graph) {
  std::vector<Input> inputs;
  inputs.reserve(graph.inputs.size() + graph.dependents.size());
  for (Operator& input : graph.inputs) inputs.push_back({&input});
  for (JoinGraph::Dependent& dependent : graph.dependents) inputs.push_back({&dependent.input, true});
  return inputs;
}

Planned<void> ErrorChecks::add_clause(std::span<const Scalar> conditions, std::span<const Input> inputs) {
  Conditions clause;
  for (const Scalar& condition : conditions) add_written(Op::logical_and, condition, clause);
  for (size_t i = 0; i < clause.size(); ++i) {
    const Scalar& condition = clause[i];
    if (!condition.can_fail()) continue;
    add_propagated(condition, clause);
    if (condition.is(Op::logical_or) && may_use_index(condition)) {
      for (const Scalar& arm : condition.arguments)
        if (auto added = add_clause({&arm, 1}, inputs); !added) return added;
      continue;
    }
    const Place place{inputs, std::span{clause}.first(i)};
    if (!add_test(condition, place) && !rule_out_by_operands(condition, any_bits, place))
      return std::unexpected("a condition on several tables may fail");
  }
  return {};
}

/// For n = 0 AND 10 / n > 1, SQLite computes 10 / 0 before it reads a row.
void ErrorChecks::add_propagated(const Scalar& condition, const Conditions& clause) {
  Scalar known = condition;
  substitute(known, [&](const Scalar& part) -> std::optional<Scalar> {
    for (const Scalar& other : clause)
      if (const auto equality = Restriction::of(other);
          equality && other.is(Op::equal) && is_column(part) && *equality->subject == part)
        return equality->values.front();
    return std::nullopt;
  });
  if (known.is_constant()) constants_.push_back(std::move(known));
}

/// False: the condition reads several inputs.
bool ErrorChecks::add_test(const Scalar& condition, const Place& place) {
  const auto input =
      std::ranges::find_if(place.inputs, [&](const Input& one) { return reads_only(condition, one.rows->columns); });
  if (condition.is_constant() || (input != place.inputs.end() && input->is_optional))
    substitute(constants_.emplace_back(condition),
               [](const Scalar& part) { return is_column(part) ? std::optional{literal_scalar({})} : std::nullopt; });
  if (condition.is_constant()) return true;

  const auto table = std::ranges::find_if(tables_, [&](const CheckedTable& one) { return reads_only(condition, one.columns); });
  if (table != tables_.end()) {
    checks_.push_back({*table, conditions_on(place.earlier, table->columns), condition});
    return true;
  }
  Scalar moved = condition;
  substitute(moved, [&](const Scalar& part) {
    return is_column(part) && definitions_.contains(part.column) ? std::optional{definitions_.at(part.column)} : std::nullopt;
  });
  if (moved != condition && (add_test(moved, {}) || rule_out_by_operands(moved, any_bits, {}))) return true;
  if (input == place.inputs.end()) return false;
  Conditions guarded = conditions_on(place.earlier, input->rows->columns);
  guarded.push_back(condition);
  add_fence(*input->rows, input->fence, Conditions{tested(kernel_scalar(Op::logical_and, std::move(guarded)))});
  return true;
}

/// True if checks make sure that the value has no error, and fits so many bits with its sign.
bool ErrorChecks::rule_out_errors(const Scalar& value, int bits, const Place& place) {
  return (bits == any_bits && !value.can_fail()) || add_test(within_bits(value, bits), place) ||
         rule_out_by_operands(value, bits, place);
}

/// The same for any combination of rows: a.x + b.y fits 32 bits if both columns fit 31.
bool ErrorChecks::rule_out_by_operands(const Scalar& value, int bits, const Place& place) {
  constexpr int moment_bits = 56;  // a thousand years from 2000
  const auto all_fit = [&](int wanted) {
    return std::ranges::all_of(value.arguments, [&](const Scalar& one) { return rule_out_errors(one, wanted, place); });
  };
  if (bits == any_bits && !value.can_fail_itself()) return all_fit(any_bits);
  if (value.kind != Scalar::Kind::kernel) return false;
  const Scalar &a = value.arguments.front(), &b = value.arguments.back();
  const auto divides = [&] { return kernel_scalar(value.op, {integer_scalar(1), b}); };
  const int room = std::min(bits, 64);
  switch (value.op) {
    case Op::fit_bits: return all_fit(std::min(room, static_cast<int>(value.argument)));
    case Op::to_moment: return all_fit(moment_bits);
    case Op::from_moment: return a.is(Op::to_moment) && all_fit(any_bits);
    case Op::choose:
    case Op::coalesce:
    case Op::to_real: return all_fit(room);
    case Op::add:
    case Op::subtract:
    case Op::absolute: return all_fit(room - 1);
    case Op::multiply: return literal_bits(b) > 0 ? rule_out_errors(a, room - literal_bits(b), place) : all_fit(room / 2);
    case Op::divide:
      if (literal_bits(b) > 0) return rule_out_errors(a, room + literal_bits(b) - 1, place);
      if (value.traits.form == Form::real) return all_fit(room / 2) && add_test(within_bits(divides(), room / 2), place);
      [[fallthrough]];
    case Op::remainder: return rule_out_errors(a, room - 1, place) && add_test(within_bits(divides(), any_bits), place);
    case Op::decimal_divide:
      return bits == any_bits && rule_out_errors(kernel_scalar(Op::to_decimal, {a}), bits, place) &&
             add_test(within_bits(divides(), bits), place);
    default: return false;
  }
}

std::vector<Operator> ErrorChecks::trees_for(const Operator& tree) {
  std::vector<Operator> trees;
  for (const Check& check : checks_) {
    const ColumnId column = check.table.columns.front();
    const auto tests = first_tests(tree, column);
    if (!tests) continue;
    Operator rows = check.table.rows;
    for (const Scalar& guard : check.guards) add_condition(rows, guard, cardinality_);
    const Conditions guards = first_tests(rows, column).value();
    const auto first_other =
        std::ranges::find_if(*tests, [&](const Scalar& test) { return std::ranges::count(guards, test) == 0; });
    if (first_other != tests->end() && *first_other == check.condition) continue;
    add_aggregate(rows, {.keys = {cardinality_.add_computed(tested(check.condition))}}, cardinality_);
    trees.push_back(std::move(rows));
  }
  return trees;
}

}  // namespace ddb::sql::report
