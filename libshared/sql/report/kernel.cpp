#include "sql/report/kernel.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <span>
#include <utility>

#include "batch/pattern.hpp"
#include "sql/optimize/constants.hpp"

namespace ddb::sql::report {

namespace {

using batch::AggregateFunction;
using batch::Op;
using optimize::Constants;

template <class Wanted>
std::optional<Wanted> guarded_value(Constants& constants, const Scalar& scalar) {
  const auto first = std::make_shared<std::optional<Value>>(scalar.value);
  if (!scalar.value && scalar.is_plain)
    constants.measure({scalar.sql}, [first](std::span<const ValueView> values) -> std::optional<Constants::Measure> {
      const Value value = codec::to_owned(values[0]);
      if (!std::holds_alternative<Wanted>(value)) return std::nullopt;
      if (!*first) *first = value;
      return Constants::Measure{.rank = value == **first ? 1 : 0};
    });
  return *first && std::holds_alternative<Wanted>(**first) ? std::optional{std::get<Wanted>(**first)} : std::nullopt;
}

std::optional<Scalar> identity_kernel(const KernelCall& call) { return call[0]; }

std::optional<Scalar> iif_kernel(const KernelCall& call) {
  return call.size() % 2 == 1 ? operation_kernel<Op::choose>(call) : std::nullopt;
}

template <Op op>
std::optional<Scalar> number_kernel(const KernelCall& call) {
  return is_text(call[0].traits.form) ? std::nullopt : operation_kernel<op>(call);
}

std::optional<Scalar> sqlite_like_kernel(const KernelCall& call) {
  if (call.size() > 2 && call.text(call[2]).value_or("").size() != 1) return std::nullopt;
  const auto folds = call.constants.truth("'a' LIKE 'A'");  // PRAGMA case_sensitive_like
  if (!folds) return std::nullopt;
  return pattern_match(call, *folds ? batch::PatternKind::like_nocase : batch::PatternKind::like, call[1], call[0],
                       call.size() > 2 ? call[2] : literal_scalar(""));
}

std::optional<Scalar> glob_kernel(const KernelCall& call) {
  return pattern_match(call, batch::PatternKind::glob, call[1], call[0], literal_scalar(""));
}

/// Gives SQLite only the day of the last argument, so that it gets few distinct inputs. It may round the last second up.
std::optional<Scalar> call_by_day(Scalar host) {
  constexpr int64_t second = 1'000'000, day = 86'400 * second;
  constexpr auto type = static_cast<int64_t>(batch::Type::timestamp);
  Scalar& text = host.arguments.back();
  if (text.traits.form != Form::timestamp) return std::nullopt;
  const Scalar moment = kernel_scalar(Op::from_moment, {text}, type);
  const Scalar is_early = kernel_scalar(Op::less, {kernel_scalar(Op::floor_modulo, {moment}, day), integer_scalar(day - second)});
  text = kernel_scalar(Op::to_moment, {kernel_scalar(Op::choose, {is_early, floor_to(moment, day), moment})}, type);
  return host;
}

std::optional<Scalar> sqlite_date_kernel(const KernelCall& call) {
  return call.size() == 1 ? call_by_day(call.host) : std::nullopt;
}

std::optional<Scalar> strftime_kernel(const KernelCall& call) {
  const auto format = call.size() == 2 ? call.text(call[0]) : std::nullopt;
  const auto shows_time = [](char mark, char field) { return mark == '%' && !std::string_view{"YmdjwW"}.contains(field); };
  return format && std::ranges::adjacent_find(*format, shows_time) == format->end() ? call_by_day(call.host) : std::nullopt;
}

}  // namespace

std::optional<int64_t> KernelCall::integer(const Scalar& scalar) const { return guarded_value<int64_t>(constants, scalar); }

std::optional<std::string> KernelCall::text(const Scalar& scalar) const { return guarded_value<std::string>(constants, scalar); }

Form KernelCall::form(const Scalar& scalar) const {
  if (scalar.value || !scalar.is_plain) return scalar.traits.form;
  const auto figure = constants.measure({scalar.sql}, [](std::span<const ValueView> values) {
    const int rank = static_cast<int>(form_of_type(batch::Cell::of(values[0]).parsed().type));
    return Constants::Measure{static_cast<double>(rank), rank};
  });
  return static_cast<Form>(static_cast<int>(figure.value_or(0)));
}

KernelBody* built_in_kernel(std::string_view name) {
  using Entry = std::pair<std::string_view, KernelBody*>;
  static constexpr auto kernels = std::to_array<Entry>({
      {"abs", number_kernel<Op::absolute>},
      {"avg", real_average_kernel},
      {"ceil", number_kernel<Op::ceiling>},
      {"ceiling", number_kernel<Op::ceiling>},
      {"coalesce", operation_kernel<Op::coalesce>},
      {"count", aggregate_kernel<AggregateFunction::count>},
      {"date", sqlite_date_kernel},
      {"floor", number_kernel<Op::floor>},
      {"glob", glob_kernel},
      {"ifnull", operation_kernel<Op::coalesce>},
      {"iif", iif_kernel},
      {"instr", text_kernel<Op::position, 0, 2>},
      {"length", text_kernel<Op::length>},
      {"like", sqlite_like_kernel},
      {"likelihood", identity_kernel},
      {"likely", identity_kernel},
      {"lower", text_kernel<Op::lower>},
      {"ltrim", text_kernel<Op::trim, 1>},
      {"rtrim", text_kernel<Op::trim, 2>},
      {"strftime", strftime_kernel},
      {"substr", substring_kernel},
      {"substring", substring_kernel},
      {"sum", aggregate_kernel<AggregateFunction::sum>},
      {"total", aggregate_kernel<AggregateFunction::total>},
      {"trim", text_kernel<Op::trim, 3>},
      {"unlikely", identity_kernel},
      {"upper", text_kernel<Op::upper>},
  });
  const auto* const found = std::ranges::find(kernels, name, &Entry::first);
  return found == kernels.end() ? nullptr : found->second;
}

std::optional<Scalar> real_average_kernel(const KernelCall& call) {
  return as_total(kernel_scalar(
      Op::divide, {call.aggregate(AggregateFunction::real_sum, call[0]), call.aggregate(AggregateFunction::count, call[0])}));
}

std::optional<Scalar> substring_kernel(const KernelCall& call) {
  for (size_t i = 1; i < call.size(); ++i)
    if (const int64_t number = call.integer(call[i]).value_or(0); number < 1 || number > INT32_MAX) return std::nullopt;
  return is_text(call[0].traits.form) ? operation_kernel<Op::substring>(call) : std::nullopt;
}

std::optional<Scalar> pattern_match(const KernelCall& call, batch::PatternKind kind, const Scalar& subject, const Scalar& pattern,
                                    const Scalar& escape) {
  const auto mark = call.text(escape);
  if (!mark || !pattern.is_plain || is_number(subject.traits.form)) return std::nullopt;
  const auto is_supported = [kind, mark](std::span<const ValueView> values) {
    const auto* const text = std::get_if<std::string_view>(values.data());
    return text != nullptr && batch::Pattern::compile(*text, *mark, kind) ? std::optional{Constants::Measure{}} : std::nullopt;
  };
  if (!call.constants.measure({pattern.sql}, is_supported)) return std::nullopt;
  return kernel_scalar(Op::like, {subject, pattern, escape}, static_cast<int64_t>(kind));
}

Scalar unless_zero(const Scalar& number) { return kernel_scalar(Op::choose, {number, number, literal_scalar({})}); }

Scalar floor_to(const Scalar& integer, int64_t unit) {
  return kernel_scalar(Op::multiply, {kernel_scalar(Op::floor_divide, {integer}, unit), integer_scalar(unit)});
}

Scalar as_real(const Scalar& number) {
  if (number.is(Op::to_real)) return number;
  return kernel_scalar(Op::to_real,
                       {is_number(number.traits.form) ? number : kernel_scalar(Op::multiply, {number, integer_scalar(1)})});
}

}  // namespace ddb::sql::report
