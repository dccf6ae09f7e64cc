#include "pg/function/kernels.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "pg/function/aggregate.hpp"

namespace ddb::pg::kernels {

namespace {

KernelBody* kernel_of_function(std::string_view name) {
  for (const AggregateList group : aggregate_lists())
    for (const Aggregate& one : group)
      if (one.name == name) return one.kernel;
  const auto all = scalar_functions();
  const auto found = std::ranges::find(all, name, &Function::name);
  return found == all.end() ? nullptr : found->kernel;
}

sql::report::CollationKernel kernel_of_collation(std::string_view name) {
  if (name == "pg_interval") return {.key = interval_length, .value = duration_of_length};
  return {.equals_by_bytes = name.starts_with("pg_enum_") || sql::has_byte_equality(name)};
}

/// The argument at `place`, if it is a constant from `least` to `most`.
std::optional<int64_t> integer_within(const KernelCall& call, size_t place, int64_t least, int64_t most) {
  const auto number = call.integer(call[place]);
  return number >= least && number <= most ? number : std::nullopt;
}

constexpr auto by_decimal = static_cast<int64_t>(codec::Collation::decimal);

}  // namespace

constinit const sql::report::KernelLibrary library{kernel_of_function, kernel_of_collation};

std::optional<Scalar> on_reals(const KernelCall& call, Op op) {
  std::vector<Scalar> reals;
  for (const Scalar& argument : call.host.arguments) reals.push_back(as_real(argument));
  if (op == Op::absolute) reals[0] = kernel_scalar(Op::add, {reals[0], integer_scalar(0)});  // the operation keeps -0
  return kernel_scalar(op, std::move(reals));
}

std::optional<Scalar> to_integer(const KernelCall& call, int bits) {
  if (call[0].is(Op::decimal_round) && call[0].argument == 0)
    return kernel_scalar(Op::fit_bits, {kernel_scalar(Op::to_integer, {call[0]})}, bits);
  if (call[0].traits.form == Form::integer) return kernel_scalar(Op::fit_bits, {call[0]}, bits);
  return with_form(call.host, Form::integer);
}

std::optional<Scalar> to_float8(const KernelCall& call) {
  const Form form = call[0].traits.form;
  return is_number(form) || form == Form::decimal ? operation_kernel<Op::to_real>(call) : std::nullopt;
}

std::optional<Scalar> extreme(const KernelCall& call, Op beats, codec::Collation collation) {
  if (call.size() != 2) return std::nullopt;
  std::vector<Scalar> both = call.host.arguments;
  if (collation == codec::Collation::decimal)
    for (Scalar& one : both) one = with_form(kernel_scalar(Op::to_text, {one}), Form::decimal);
  const Scalar second_wins = kernel_scalar(beats, {both[1], both[0]}, static_cast<int64_t>(collation));
  return kernel_scalar(Op::choose, {second_wins, both[1], kernel_scalar(Op::coalesce, both)});
}

std::optional<Scalar> to_places(const KernelCall& call, Op op) {
  const auto scale = call.size() > 1 ? integer_within(call, 1, 0, batch::scale_max) : 0;
  if (!scale || call[0].traits.form == Form::epoch) return std::nullopt;
  return kernel_scalar(op, {call[0]}, *scale);
}

std::optional<Scalar> to_numeric(const KernelCall& call) {
  if (call[0].traits.form == Form::epoch) {
    const bool is_exact = call[0].kind == Scalar::Kind::host && call.size() == 2 && call.integer(call[1]) == 6;
    return is_exact ? exact_epoch(call[0]) : call.host;
  }
  if (call[0].traits.form == Form::text) return std::nullopt;
  if (call.size() == 1) return operation_kernel<Op::to_decimal>(call);
  auto rounded = to_places(call, Op::decimal_round);
  if (!rounded || call.size() == 2) return rounded;
  const int64_t scale = rounded->argument;
  const auto precision = integer_within(call, 2, std::max<int64_t>(scale, 1), scale + batch::scale_max);
  return precision ? kernel_scalar(Op::decimal_fit, {*rounded}, *precision - scale) : call.host;
}

std::optional<Scalar> whole_numeric(const KernelCall& call, bool rounds_up) {
  const Scalar exact = kernel_scalar(Op::to_decimal, {call[0]}), cut = kernel_scalar(Op::decimal_truncate, {exact});
  const Scalar correction = kernel_scalar(rounds_up ? Op::less : Op::greater, {cut, exact}, by_decimal);
  return kernel_scalar(rounds_up ? Op::decimal_add : Op::decimal_subtract, {cut, correction});
}

std::optional<Scalar> numeric_average(const KernelCall& call) {
  return as_total(kernel_scalar(Op::decimal_divide, {call.aggregate(AggregateFunction::decimal_sum, call[0]),
                                                     call.aggregate(AggregateFunction::count, call[0])}));
}

std::optional<Scalar> spread(const KernelCall& call, bool of_sample, bool root) {
  const Form form = call[0].traits.form;
  if (call.distinct || (form != Form::integer && form != Form::decimal)) return std::nullopt;
  const Scalar term = kernel_scalar(Op::to_text, {call[0]});  // declines floats, which make the result one
  return host_call("pg_spread",
                   {call.aggregate(AggregateFunction::decimal_sum, term),
                    call.aggregate(AggregateFunction::decimal_sum, kernel_scalar(Op::decimal_multiply, {term, term})),
                    call.aggregate(AggregateFunction::count, term), integer_scalar(of_sample), integer_scalar(root)});
}

std::optional<Scalar> like(const KernelCall& call, batch::PatternKind kind) {
  return pattern_match(call, kind, call[0], call[1], call.size() > 2 ? call[2] : literal_scalar("\\"));
}

std::optional<Scalar> left(const KernelCall& call) {
  if (!integer_within(call, 1, 0, INT32_MAX)) return std::nullopt;
  return kernel_scalar(Op::substring, {call[0], integer_scalar(1), call[1]});
}

std::optional<Scalar> right_pad(const KernelCall& call) {
  const auto length = call.size() == 2 ? integer_within(call, 1, 0, 1024) : std::nullopt;
  return length ? kernel_scalar(Op::pad, {call[0]}, *length) : call.host;
}

}  // namespace ddb::pg::kernels
