// Doubles as PostgreSQL counts them: NaN, which SQLite knows as NULL alone and which is a text here, and what has no end.
#include <cmath>
#include <deque>
#include <functional>
#include <limits>
#include <numbers>

#include "pg/function/aggregate.hpp"
#include "pg/function/kernels.hpp"

namespace ddb::pg {

namespace {

/// What has no end comes of such operands alone.
template <class Operator>
void of_reals(const Call& call, double left, double right) {
  constexpr bool divides = std::is_same_v<Operator, std::divides<double>>;
  if (divides && right == 0 && !std::isnan(left)) return call.fail(SqlState::division_by_zero, "division by zero");
  const double value = Operator{}(left, right);
  if (std::isinf(value) && !std::isinf(left) && !std::isinf(right))
    return call.fail(SqlState::numeric_value_out_of_range, "value out of range: overflow");
  constexpr bool scales = divides || std::is_same_v<Operator, std::multiplies<double>>;
  if (scales && value == 0 && left != 0 && right != 0 && !std::isinf(right))
    return call.fail(SqlState::numeric_value_out_of_range, "value out of range: underflow");
  call.give(value);
}

/// NaN stays what it is, but from nothing else does it come.
template <double (*function)(double), bool endless = true>
SqlResult<double> of_one(double value) {
  const double out = function(value);
  if (std::isnan(out) && !std::isnan(value)) return refuse(SqlState::numeric_value_out_of_range, "input is out of range");
  if (!endless && std::isinf(out) && !std::isinf(value))
    return refuse(SqlState::numeric_value_out_of_range, "value out of range: overflow");
  return out;
}

constexpr double degree = std::numbers::pi / 180;
double to_degrees(double angle) { return angle / degree; }
double to_radians(double angle) { return angle * degree; }
double sign(double value) { return std::isnan(value) ? 0 : (value > 0) - (value < 0); }
double cotangent(double angle) { return 1 / std::tan(angle); }
double negate(double value) { return -value; }
double arc_of_two(double y, double x) { return std::atan2(y, x); }

// Angles in degrees. Scaling by the values at 30, 45 and 60 degrees makes those exact; the steps are PostgreSQL's, and so the last digits.

double low_sine(double angle) { return std::sin(angle * degree) / std::sin(30 * degree) / 2; }
double low_cosine(double angle) { return 1 - (1 - std::cos(angle * degree)) / (1 - std::cos(60 * degree)) / 2; }
double sine_of_degrees(double angle) {
  angle = std::fmod(angle, 360);
  if (angle < 0 || angle > 180) return -sine_of_degrees(angle < 0 ? -angle : 360 - angle);
  if (angle > 90) angle = 180 - angle;
  return angle <= 30 ? low_sine(angle) : low_cosine(90 - angle);
}
double cosine_of_degrees(double angle) {
  angle = std::abs(std::fmod(angle, 360));
  if (angle > 180) angle = 360 - angle;
  return angle > 90 ? -cosine_of_degrees(180 - angle) : angle <= 60 ? low_cosine(angle) : low_sine(90 - angle);
}
double tangent_of_degrees(double angle) { return sine_of_degrees(angle) / cosine_of_degrees(angle) + 0.0; }  // no -0
double cotangent_of_degrees(double angle) { return cosine_of_degrees(angle) / sine_of_degrees(angle) + 0.0; }
double degrees_of_sine(double x) {
  return x < 0 ? -degrees_of_sine(-x) : x <= 0.5 ? std::asin(x) / std::asin(0.5) * 30 : 90 - std::acos(x) / std::acos(0.5) * 60;
}
double degrees_of_cosine(double x) { return x <= 0.5 ? 90 - degrees_of_sine(x) : std::acos(x) / std::acos(0.5) * 60; }
double degrees_of_tangent(double x) { return std::atan(x) / std::atan(1.0) * 45; }
double degrees_of_two(double y, double x) { return std::atan2(y, x) / std::atan(1.0) * 45; }

SqlResult<double> real_root(double value) {
  return value < 0 ? refuse(SqlState::invalid_argument_for_power_function, "cannot take square root of a negative number")
                   : of_one<std::sqrt>(value);
}

/// log(b, x) is to that base.
template <double (*function)(double)>
SqlResult<double> logarithm(double value, std::optional<double> second) {
  if (value == 0) return refuse(SqlState::invalid_argument_for_logarithm, "cannot take logarithm of zero");
  if (value < 0) return refuse(SqlState::invalid_argument_for_logarithm, "cannot take logarithm of a negative number");
  return second ? std::log(*second) / std::log(value) : function(value);
}

SqlResult<double> power(double base, double exponent) {
  if (base == 0 && exponent < 0)
    return refuse(SqlState::invalid_argument_for_power_function, "zero raised to a negative power is undefined");
  if (base < 0 && exponent != std::trunc(exponent) && !std::isnan(exponent))
    return refuse(SqlState::invalid_argument_for_power_function,
                  "a negative number raised to a non-integer power yields a complex result");
  const double out = std::pow(base, exponent);
  const bool ends = std::isfinite(base) && std::isfinite(exponent);
  if (std::isinf(out) && ends) return refuse(SqlState::numeric_value_out_of_range, "value out of range: overflow");
  if (out == 0 && base != 0 && ends) return refuse(SqlState::numeric_value_out_of_range, "value out of range: underflow");
  return out;
}

/// Values that are not finite are counted apart, so that an infinite sum means an overflow. Each step rounds to a `Number`.
template <class Number>
struct RealTotal {
  Number sum = 0;
  int64_t count = 0;
  int64_t not_numbers = 0;
  int64_t above = 0;
  int64_t below = 0;

  void add(double value, int64_t times = 1) {
    count += times;
    if (std::isnan(value)) not_numbers += times;
    else if (std::isinf(value)) (value > 0 ? above : below) += times;
    else sum += static_cast<Number>(static_cast<double>(times) * value);
  }
};

/// Views of earlier releases have windows that take values away from this total.
template <bool away, class Number>
void real_total_step(RealTotal<Number>& total, const Call& call) {
  if (!call.null(0)) total.add(call.real_or_nan(0), away ? -1 : 1);
}

template <bool average, class Number>
void real_total_value(RealTotal<Number>& total, const Call& call) {
  if (total.count == 0) return;
  if (total.not_numbers > 0 || (total.above > 0 && total.below > 0)) return call.give("NaN");
  constexpr double endless = std::numeric_limits<double>::infinity();
  if (total.above > 0 || total.below > 0) return call.give_value(total.above > 0 ? endless : -endless);
  if (std::isinf(total.sum)) return call.fail(SqlState::numeric_value_out_of_range, "value out of range: overflow");
  call.give_value(average ? total.sum / static_cast<double>(total.count) : total.sum);
}

/// The values of a window's frame. Subtraction cannot undo a rounded sum, so they are added anew when one has left.
template <class Number>
struct RealFrame {
  std::deque<double> values;
  RealTotal<Number> total;
  bool is_stale = false;
};

template <class Number>
void enter_real_frame(RealFrame<Number>& frame, const Call& call) {
  if (!call.null(0)) frame.total.add(frame.values.emplace_back(call.real_or_nan(0)));
}

template <class Number>
void leave_real_frame(RealFrame<Number>& frame, const Call& call) {
  if (call.null(0) || frame.values.empty()) return;
  frame.values.pop_front();
  frame.is_stale = true;
}

template <bool average, class Number>
void real_frame_value(RealFrame<Number>& frame, const Call& call) {
  if (std::exchange(frame.is_stale, false)) {
    frame.total = {};
    for (const double value : frame.values) frame.total.add(value);
  }
  real_total_value<average>(frame.total, call);
}

template <class Number, bool average>
constexpr Aggregate real_total(const char* name) {
  return AggregateOf<RealTotal<Number>>::template make<real_total_step<false, Number>, real_total_value<average, Number>,
                                                       real_total_step<true, Number>>(name);
}

template <class Number, bool average>
constexpr Aggregate real_frame_total(const char* name) {
  return AggregateOf<RealFrame<Number>>::template make<enter_real_frame<Number>, real_frame_value<average, Number>,
                                                       leave_real_frame<Number>>(name);
}

}  // namespace

constinit const FunctionList real_functions{
    Function{"pg_real_add", entry<of_reals<std::plus<double>>>}.in_batches(kernels::with<kernels::on_reals, batch::Op::add>),
    Function{"pg_real_subtract", entry<of_reals<std::minus<double>>>}.in_batches(
        kernels::with<kernels::on_reals, batch::Op::subtract>),
    Function{"pg_real_multiply", entry<of_reals<std::multiplies<double>>>}.in_batches(
        kernels::with<kernels::on_reals, batch::Op::multiply>),
    Function{"pg_real_divide", entry<of_reals<std::divides<double>>>}.in_batches(
        kernels::with<kernels::on_reals, batch::Op::divide>),
    Function{"cot", entry<of_one<cotangent>>},
    Function{"cbrt", entry<of_one<std::cbrt>>},
    Function{"pg_real_negate", entry<negate>},
    Function{"pg_real_abs", entry<of_one<std::fabs>>}.in_batches(kernels::with<kernels::on_reals, batch::Op::absolute>),
    Function{"pg_real_ceil", entry<of_one<std::ceil>>}.in_batches(kernels::with<kernels::on_reals, batch::Op::ceiling>),
    Function{"pg_real_ceiling", 1, entry<of_one<std::ceil>>},
    Function{"pg_real_floor", entry<of_one<std::floor>>}.in_batches(kernels::with<kernels::on_reals, batch::Op::floor>),
    Function{"pg_real_trunc", entry<of_one<std::trunc>>},
    Function{"pg_real_sign", entry<of_one<sign>>},
    Function{"pg_round", entry<of_one<std::nearbyint>>},
    Function{"pg_sqrt", entry<real_root>},
    Function{"pg_power", entry<power>},
    Function{"pg_ln", strict<logarithm<std::log>>},
    Function{"pg_log", 1, strict<logarithm<std::log10>>},
    Function{"pg_log", 2, strict<logarithm<std::log10>>},
    Function{"pg_real_exp", entry<of_one<std::exp, false>>},
    Function{"pg_real_sin", entry<of_one<std::sin>>},
    Function{"pg_real_cos", entry<of_one<std::cos>>},
    Function{"pg_real_tan", entry<of_one<std::tan>>},
    Function{"pg_real_asin", entry<of_one<std::asin>>},
    Function{"pg_real_acos", entry<of_one<std::acos>>},
    Function{"pg_real_atan", entry<of_one<std::atan>>},
    Function{"pg_real_atan2", entry<arc_of_two>},
    Function{"pg_real_sind", entry<of_one<sine_of_degrees>>},
    Function{"pg_real_cosd", entry<of_one<cosine_of_degrees>>},
    Function{"pg_real_tand", entry<of_one<tangent_of_degrees>>},
    Function{"pg_real_cotd", entry<of_one<cotangent_of_degrees>>},
    Function{"pg_real_asind", entry<of_one<degrees_of_sine>>},
    Function{"pg_real_acosd", entry<of_one<degrees_of_cosine>>},
    Function{"pg_real_atand", entry<of_one<degrees_of_tangent>>},
    Function{"pg_real_atan2d", entry<degrees_of_two>},
    Function{"pg_real_sinh", entry<of_one<std::sinh>>},
    Function{"pg_real_cosh", entry<of_one<std::cosh>>},
    Function{"pg_real_tanh", entry<of_one<std::tanh>>},
    Function{"pg_real_asinh", entry<of_one<std::asinh>>},
    Function{"pg_real_acosh", entry<of_one<std::acosh>>},
    Function{"pg_real_atanh", entry<of_one<std::atanh>>},
    Function{"pg_real_degrees", entry<of_one<to_degrees, false>>},
    Function{"pg_real_radians", entry<of_one<to_radians, false>>},
};
constinit const AggregateList real_aggregates{
    real_total<double, false>("pg_real_sum").in_batches(kernels::aggregate_kernel<batch::AggregateFunction::real_sum>),
    real_total<double, true>("pg_real_avg").in_batches(sql::report::real_average_kernel),
    real_total<float, false>("pg_float4_sum"),
    real_frame_total<double, false>("pg_real_sum_over"),
    real_frame_total<double, true>("pg_real_avg_over"),
    real_frame_total<float, false>("pg_float4_sum_over"),
};

}  // namespace ddb::pg
