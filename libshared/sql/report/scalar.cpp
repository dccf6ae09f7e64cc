#include "sql/report/scalar.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::sql::report {

namespace {

Form declared_form(const Column& column) {
  std::string name = to_lower(column.type);
  std::erase_if(name, [](char c) { return is_digit(c) || c == '(' || c == ')'; });  // a precision
  if (name == "date") return Form::date;
  if (name == "timestamp" || name == "timestamp without time zone" || name == "datetime") return Form::timestamp;
  if (name == "timestamptz" || name == "timestamp with time zone") return Form::timestamptz;
  if (name == "interval" || column.affinity == Affinity::blob) return Form::unknown;
  if (column.affinity == Affinity::text) return is_decimal_column(column) ? Form::decimal : Form::text;
  return column.affinity == Affinity::integer || name == "bool" || name == "boolean" ? Form::integer : Form::real;
}

/// Of CASE or coalesce(). A constant is taken to have the form of the others, where that promises nothing.
Form form_of_outcomes(const Scalar& choice) {
  std::optional<Form> common;
  bool has_other_constant = false;
  for (size_t i = 0; i < choice.arguments.size(); ++i) {
    const Scalar& outcome = choice.arguments[i];
    const Form form = outcome.traits.form;
    if (outcome.is_null() || (choice.op == batch::Op::choose && i % 2 == 0 && i + 1 < choice.arguments.size())) continue;
    if (outcome.kind == Scalar::Kind::constant && !is_number(form)) has_other_constant = true;
    else if (!common || common == form) common = form;
    else common = is_number(*common) && is_number(form) ? Form::real : Form::unknown;
  }
  return !common || (has_other_constant && (is_number(*common) || common == Form::duration)) ? Form::unknown : *common;
}

Form form_of_result(const Scalar& kernel) {
  using batch::Op;
  const Op op = kernel.op;
  const auto is_real = [](const Scalar& one) { return one.traits.form == Form::real; };
  if (op == Op::choose || op == Op::coalesce) return form_of_outcomes(kernel);
  if (op >= Op::add && op <= Op::ceiling) return std::ranges::any_of(kernel.arguments, is_real) ? Form::real : Form::integer;
  if (op >= Op::to_decimal && op <= Op::decimal_fit) return Form::decimal;
  switch (op) {
    case Op::to_real:
    case Op::to_number: return Form::real;
    case Op::numeric_affinity: return Form::unknown;
    case Op::to_moment: return form_of_type(static_cast<batch::Type>(kernel.argument));
    case Op::to_text:
    case Op::substring:
    case Op::lower:
    case Op::upper:
    case Op::trim:
    case Op::pad:
    case Op::concatenate: return Form::text;
    default: return Form::integer;
  }
}

}  // namespace

Form form_of_type(batch::Type type) {
  switch (type) {
    case batch::Type::integer: return Form::integer;
    case batch::Type::real: return Form::real;
    case batch::Type::decimal: return Form::decimal;
    case batch::Type::date: return Form::date;
    case batch::Type::timestamp: return Form::timestamp;
    case batch::Type::timestamptz: return Form::timestamptz;
    case batch::Type::text: return Form::text;
    default: return Form::unknown;
  }
}

bool Scalar::is_constant() const { return kind != Kind::column && std::ranges::all_of(arguments, &Scalar::is_constant); }

bool Scalar::needs_gateway() const {
  return kind == Kind::host ? !is_constant() : std::ranges::any_of(arguments, &Scalar::needs_gateway);
}

bool Scalar::can_fail() const {
  return (can_fail_itself() && !is_constant()) || std::ranges::any_of(arguments, &Scalar::can_fail);
}

bool Scalar::can_fail_itself() const {
  using batch::Op;
  if (is_total || kind != Kind::kernel) return !is_total && kind == Kind::host;
  if (op <= Op::greater_equal || op >= Op::like || op == Op::to_text || op == Op::numeric_affinity) return false;
  if (op == Op::decimal_divide) {
    const auto divisor =
        batch::Cell::of(arguments[1].value ? codec::to_view(*arguments[1].value) : codec::ValueView{}).to_decimal();
    if (!divisor || divisor->number == 0) return true;
  }
  const auto is_numeric = [](const Scalar& one) {
    return one.is_constant() || is_number(one.traits.form) || one.traits.form == Form::decimal;
  };
  return op < Op::to_number || op > Op::decimal_truncate || !std::ranges::all_of(arguments, is_numeric);
}

Collation Scalar::collation() const { return collation_named(traits.collation).value_or(Collation::binary); }

bool Scalar::operator==(const Scalar& other) const {
  if (value || other.value) return value == other.value;
  return kind == other.kind && column == other.column && op == other.op && argument == other.argument && sql == other.sql &&
         separator == other.separator && suffix == other.suffix && arguments == other.arguments;
}

Traits traits_of(const Column& column) {
  return as_column(
      {.affinity = column.affinity, .collation = to_lower(collation_name(column.collation)), .form = declared_form(column)});
}

Traits as_column(Traits traits) {
  if (traits.collation.empty()) traits.collation = "binary";
  traits.is_explicit = false;
  return traits;
}

Scalar column_scalar(ColumnId id, Traits traits) {
  return {.kind = Scalar::Kind::column, .column = id, .traits = std::move(traits)};
}

Scalar constant_scalar(std::string sql, Traits traits) { return {.sql = std::move(sql), .traits = std::move(traits)}; }

Scalar literal_scalar(codec::Value value) {
  const Form form = form_of_type(batch::Cell::of(codec::to_view(value)).parsed().type);
  return {.value = std::move(value), .traits = {.form = form}};
}

Scalar kernel_scalar(batch::Op op, std::vector<Scalar> arguments, int64_t argument) {
  DDB_ASSERT(!arguments.empty());
  Scalar kernel{.kind = Scalar::Kind::kernel, .op = op, .argument = argument, .arguments = std::move(arguments)};
  kernel.traits.form = form_of_result(kernel);
  return kernel;
}

Scalar host_call(const std::string& function, std::vector<Scalar> arguments) {
  return {.kind = Scalar::Kind::host,
          .arguments = std::move(arguments),
          .sql = quote_name(function) + "(",
          .separator = ", ",
          .suffix = ")"};
}

Scalar host_operator(const std::string& word, std::vector<Scalar> arguments) {
  return {.kind = Scalar::Kind::host, .arguments = std::move(arguments), .separator = " " + word + " "};
}

Scalar with_form(Scalar scalar, Form form) {
  scalar.traits.form = form;
  return scalar;
}

Scalar as_total(Scalar scalar) {
  scalar.is_total = true;
  return scalar;
}

std::optional<AggregateCall> merging(const AggregateCall& call, Scalar partial) {
  using Function = batch::AggregateFunction;
  Function function = call.function;
  if (call.distinct || function == Function::total || function == Function::real_sum) return std::nullopt;
  if (function == Function::sum && call.argument->traits.form != Form::integer) return std::nullopt;
  if (function == Function::sum) partial = kernel_scalar(batch::Op::fit_bits, {partial}, 64);  // declines floats
  if (function == Function::count || function == Function::count_rows) function = Function::sum;
  if (function == Function::integer_sum) function = Function::decimal_sum;
  // The part that begins first need not have the first of equal extremes.
  const bool any_order =
      function == Function::min || function == Function::max || (function == Function::first && call.any_order);
  return AggregateCall{.function = function, .argument = std::move(partial), .collation = call.collation, .any_order = any_order};
}

}  // namespace ddb::sql::report
