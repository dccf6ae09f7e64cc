#include "sql/report/scalar_runtime.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/assert.hpp"

namespace ddb::sql::report {

/// A tree of host calls as one expression of SQLite.
struct ScalarRuntime::HostText {
  std::string sql;
  std::vector<Value> constants;
  std::vector<const Scalar*> inputs;
};

ScalarRuntime::ScalarRuntime(sqlite3* db, std::span<const ValueView> parameters, RunQuery run_query)
    : parameters_{parameters}, run_query_{std::move(run_query)}, functions_{db} {}

batch::CallHook ScalarRuntime::hook() {
  return [this](uint32_t function, std::span<const ValueView> inputs) { return functions_.call(function, inputs); };
}

Result<const std::vector<Value>*> ScalarRuntime::rows_of(const std::string& query) {
  if (const auto known = rows_.find(query); known != rows_.end()) return &known->second;
  auto rows = run_query_(query);
  if (!rows) return std::unexpected(rows.error());
  return &rows_.emplace(query, *std::move(rows)).first->second;
}

/// Kernels decline to convert fractions, whose digits depend on SQLite's version.
Result<Value> ScalarRuntime::convert(batch::Op op, Value value) {
  const bool to_text = op == batch::Op::to_text;
  if (std::holds_alternative<std::string>(value) == to_text) return value;
  const char* const sql =
      to_text ? "CAST({0} AS TEXT)" : "CASE {0} WHEN CAST({0} AS NUMERIC) THEN CAST({0} AS NUMERIC) ELSE {0} END";
  const auto function = functions_.add(fmt::format(fmt::runtime(sql), HostFunctions::input_sql(0)), {});
  if (!function) return std::unexpected(function.error());
  const ValueView input = codec::to_view(value);
  return functions_.call(*function, {&input, 1});
}

Result<Value> ScalarRuntime::value_of(const Scalar& constant) {
  if (constant.value) return *constant.value;
  if (constant.kind == Scalar::Kind::constant) {
    const auto parameter = static_cast<size_t>(constant.argument);
    if (parameter > 0 && parameter <= parameters_.size()) return codec::to_owned(parameters_[parameter - 1]);
    const auto rows = rows_of("SELECT " + constant.sql);
    if (!rows) return std::unexpected(rows.error());
    DDB_ASSERT((*rows)->size() == 1);
    return (*rows)->front();
  }
  if (constant.is(batch::Op::numeric_affinity) || constant.is(batch::Op::to_text)) {
    auto value = value_of(constant.arguments[0]);
    if (!value) return value;
    if (!std::holds_alternative<codec::Blob>(*value)) return convert(constant.op, *std::move(value));
  }
  batch::Program program;
  const auto step = lower_operation(constant, {}, program);
  if (!step) return std::unexpected(step.error());
  if (constant.kind == Scalar::Kind::host) return functions_.call(static_cast<uint32_t>(program.steps[*step].argument), {});
  auto evaluator = batch::Evaluator::open(std::move(program), 0);
  if (!evaluator) return std::unexpected(evaluator.error());
  const auto vector = evaluator->evaluate(*step, {.size = 1}, batch::all_rows(1));
  if (!vector) return std::unexpected(vector.error());
  return vector->value(0);
}

Result<uint32_t> ScalarRuntime::lower(const Scalar& scalar, Layout layout, batch::Program& program) {
  if (scalar.kind == Scalar::Kind::column) {
    const auto found = std::ranges::find(layout, scalar.column);
    DDB_ASSERT(found != layout.end());
    return program.column(static_cast<uint32_t>(found - layout.begin()));
  }
  if (!scalar.is_constant()) return lower_operation(scalar, layout, program);
  const auto value = value_of(scalar);
  if (!value) return std::unexpected(value.error());
  return program.constant(codec::to_view(*value));
}

Result<batch::Aggregate> ScalarRuntime::lower(const AggregateCall& call, Layout layout, batch::Program& program) {
  const auto argument = call.argument ? lower(*call.argument, layout, program) : Result<uint32_t>{0};
  if (!argument) return std::unexpected(argument.error());
  const auto filter = call.filter ? lower(*call.filter, layout, program) : Result<uint32_t>{0};
  if (!filter) return std::unexpected(filter.error());
  const Form form = call.argument ? call.argument->traits.form : Form::integer;
  return batch::Aggregate{.function = call.function,
                          .argument = *argument,
                          .filter = call.filter ? std::optional{*filter} : std::nullopt,
                          .distinct = call.distinct,
                          .collation = call.collation,
                          .compensated = call.compensated,
                          .expects_reals = form == Form::real || (call.any_order && form != Form::integer),
                          .any_order = call.any_order};
}

Result<uint32_t> ScalarRuntime::lower_operation(const Scalar& scalar, Layout layout, batch::Program& program) {
  if (scalar.kind == Scalar::Kind::host) return lower_host(scalar, layout, program);
  const bool has_values = scalar.is(batch::Op::in) || scalar.is(batch::Op::like) || scalar.is(batch::Op::look_up);
  std::vector<uint32_t> operands;
  for (const Scalar& argument : scalar.arguments) {
    auto operand = lower(argument, layout, program);
    if (!operand) return operand;
    if (has_values) return lower_with_values(scalar, *operand, program);
    operands.push_back(*operand);
  }
  return program.add(scalar.op, std::move(operands), scalar.argument);
}

/// The subquery of an IN has many values, and may stand within the conversion that each of them needs.
Result<void> ScalarRuntime::append_values(const Scalar& constant, std::vector<Value>& values) {
  const bool converts = constant.is(batch::Op::numeric_affinity) || constant.is(batch::Op::to_text);
  const Scalar& list = converts ? constant.arguments[0] : constant;
  if (list.kind != Scalar::Kind::constant || list.op != batch::Op::in) {
    auto value = value_of(constant);
    if (!value) return std::unexpected(value.error());
    values.push_back(*std::move(value));
    return {};
  }
  const auto rows = rows_of("SELECT * FROM " + list.sql);
  if (!rows) return std::unexpected(rows.error());
  for (const Value& row : **rows) {
    if (!converts) values.push_back(row);
    else if (auto done = append_values(kernel_scalar(constant.op, {literal_scalar(row)}), values); !done) return done;
  }
  return {};
}

Result<uint32_t> ScalarRuntime::lower_with_values(const Scalar& scalar, uint32_t operand, batch::Program& program) {
  std::vector<Value> values;
  for (const Scalar& constant : std::span{scalar.arguments}.subspan(1))
    if (auto done = append_values(constant, values); !done) return std::unexpected(done.error());
  if (scalar.is(batch::Op::look_up)) return program.add({scalar.op, {operand}, 0, std::get<codec::Blob>(values[0]).bytes});
  std::vector<ValueView> views(values.size());
  std::ranges::transform(values, views.begin(), codec::to_view);
  return program.add(scalar.op, {operand}, scalar.argument, views);
}

Result<void> ScalarRuntime::print(const Scalar& host, HostText& text) {
  text.sql += host.sql;
  for (const Scalar& argument : host.arguments) {
    if (&argument != host.arguments.data()) text.sql += host.separator;
    if (argument.is_constant()) {
      text.sql += HostFunctions::constant_sql(text.constants.size());
      if (auto done = append_values(argument, text.constants); !done) return done;
    } else if (argument.kind == Scalar::Kind::host) {
      text.sql += "(+(";  // takes the affinity of a CAST away
      if (auto done = print(argument, text); !done) return done;
      text.sql += "))";
    } else {
      text.sql += HostFunctions::input_sql(text.inputs.size());
      text.inputs.push_back(&argument);
    }
  }
  text.sql += host.suffix;
  return {};
}

Result<uint32_t> ScalarRuntime::lower_host(const Scalar& scalar, Layout layout, batch::Program& program) {
  HostText text;
  if (auto done = print(scalar, text); !done) return std::unexpected(done.error());
  std::vector<uint32_t> operands;
  for (const Scalar* const input : text.inputs) {
    auto operand = lower(*input, layout, program);
    if (!operand) return operand;
    operands.push_back(*operand);
  }
  auto function = functions_.add(std::move(text.sql), std::move(text.constants));
  if (!function) return function;
  return program.add(batch::Op::call, std::move(operands), *function);
}

}  // namespace ddb::sql::report
