// Overflow is ruled out once for a vector, by its bounds. The loops also compute NULL rows, whose items may be anything, and so use
// unsigned arithmetic or clamp their input.
#include "batch/kernels.hpp"

#include <algorithm>
#include <cmath>
#include <functional>

#include "batch/wide_decimal.hpp"

namespace ddb::batch {

namespace {

constexpr int64_t exact_double_max = int64_t{1} << 53;

bool is_bounded_by(const Vector& x, int64_t magnitude) { return x.low >= -magnitude && x.high <= magnitude; }
bool has_units(const Vector& x) { return x.type == Type::integer || x.type == Type::fixed || x.type == Type::decimal; }

/// Shares the arrays. A decimal then shows all digits of its scale.
Vector with_type(Vector x, Type type) {
  x.type = type;
  x.scales = nullptr;
  return x;
}

template <class Out, class In, class Function>
Array<Out> zip_arrays(size_t size, const Array<In>& a, const Array<In>& b, Function function) {
  return make_array<Out>(size, [x = a.get(), y = b.get(), function](size_t i) { return function(x[i], y[i]); });
}

/// A vector without items yet, which is NULL where an operand is.
Vector strict_result(Type type, const Vector& a, const Vector& b) {
  Vector out{.type = type, .size = a.size, .nulls = a.nulls ? a.nulls : b.nulls};
  if (b.nulls && b.nulls != out.nulls) out.nulls = zip_arrays<uint8_t>(a.size, a.nulls, b.nulls, std::bit_or{});
  return out;
}

Vector truth_vector(uint32_t size, Array<uint8_t> nulls, Array<int64_t> truths) {
  return {.type = Type::integer, .size = size, .low = 0, .high = 1, .nulls = std::move(nulls), .integers = std::move(truths)};
}

template <class Function>
Vector map_integers(const Vector& x, Function function) {
  Vector out{.type = Type::integer, .size = x.size, .nulls = x.nulls};
  int64_t* const results = allocate(out.integers, x.size);
  const int64_t* const numbers = x.integers.get();
  const int64_t low = x.low, high = x.high;
  int64_t least = INT64_MAX, most = INT64_MIN;
  for (size_t i = 0, size = x.size; i < size; ++i) {
    const int64_t result = function(std::min(std::max(numbers[i], low), high));
    results[i] = result;
    least = std::min(least, result);
    most = std::max(most, result);
  }
  out.low = least;
  out.high = most;
  return out;
}

/// Divides by multiplying, which is several times faster.
class Reciprocal {
 public:
  explicit Reciprocal(int64_t positive) : divisor_{static_cast<uint64_t>(positive)}, factor_{UINT64_MAX / divisor_} {}

  int64_t floor(int64_t number) const {
    const int64_t sign = number >> 63;
    const auto rest = static_cast<uint64_t>(number ^ sign);
    const auto quotient = static_cast<uint64_t>(WideDecimal::Units{rest} * factor_ >> 64);  // too small by at most 1
    return static_cast<int64_t>(quotient + (rest - quotient * divisor_ >= divisor_ ? 1 : 0)) ^ sign;
  }
  int64_t modulo(int64_t number) const { return static_cast<int64_t>(number - floor(number) * divisor_); }

 private:
  uint64_t divisor_;
  uint64_t factor_;
};

// Conditions

Array<uint8_t> null_flags(const Vector& x) {
  return x.nulls ? x.nulls : make_array<uint8_t>(x.size, [](size_t) { return 0; });
}

/// With false, NULL and true as 0, 1 and 2, AND is the minimum and OR the maximum.
std::optional<Vector> logic_kernel(Op op, std::span<const Vector> operands) {
  const uint32_t size = operands.front().size;
  Array<uint8_t> ranks;
  bool has_nulls = false;
  for (const Vector& x : operands) {
    if (x.type != Type::integer) return std::nullopt;
    auto next = make_array<uint8_t>(size, [numbers = x.integers.get()](size_t i) { return numbers[i] != 0 ? 2 : 0; });
    if (x.nulls)
      next = zip_arrays<uint8_t>(size, next, x.nulls, [](uint8_t rank, uint8_t null) { return null != 0 ? null : rank; });
    has_nulls |= x.nulls != nullptr;
    if (!ranks) ranks = next;
    else if (op == Op::logical_and) ranks = zip_arrays<uint8_t>(size, ranks, next, std::ranges::min);
    else ranks = zip_arrays<uint8_t>(size, ranks, next, std::ranges::max);
  }
  const uint8_t* const rank = ranks.get();
  const uint8_t wanted = op == Op::logical_not ? 0 : 2;
  return truth_vector(size, has_nulls ? make_array<uint8_t>(size, [=](size_t i) { return rank[i] == 1; }) : nullptr,
                      make_array<int64_t>(size, [=](size_t i) { return rank[i] == wanted; }));
}

template <class T>
Vector compare_items(Outcomes outcomes, const Vector& a, const Vector& b, Array<T> Vector::* items) {
  if (outcomes.less == outcomes.equal) return compare_items(outcomes.mirrored(), b, a, items);
  const bool inverts = outcomes.greater;
  const auto truths = outcomes.less == outcomes.greater
                          ? zip_arrays<int64_t>(a.size, a.*items, b.*items, [=](T x, T y) { return (x == y) != inverts; })
                          : zip_arrays<int64_t>(a.size, a.*items, b.*items, [=](T x, T y) { return (x < y) != inverts; });
  return truth_vector(a.size, strict_result(Type::integer, a, b).nulls, truths);
}

std::optional<Vector> comparison_kernel(Outcomes outcomes, codec::Collation collation, const Vector& a, const Vector& b) {
  if (a.type == b.type && (a.type == Type::integer || is_moment(a.type))) return compare_items(outcomes, a, b, &Vector::integers);
  if (a.type == Type::decimal && b.type == Type::decimal && collation == codec::Collation::decimal) {
    const auto x = rescale(a, std::max(a.scale, b.scale)), y = rescale(b, std::max(a.scale, b.scale));
    if (x && y) return compare_items(outcomes, *x, *y, &Vector::integers);
  }
  const auto has_doubles = [](const Vector& x) {
    return x.type == Type::real || (is_number(x.type) && is_bounded_by(x, exact_double_max));
  };
  if (has_doubles(a) && has_doubles(b)) return compare_items(outcomes, *to_reals(a), *to_reals(b), &Vector::reals);
  return std::nullopt;
}

/// For texts that hardly repeat. Others are better computed once for each entry.
std::optional<Vector> text_kernel(Operation& operation, const Vector& a, const Vector& b) {
  if (std::max(a.dictionary->size(), b.dictionary->size()) < a.size / 2) return std::nullopt;
  const auto text = [](const Vector& x, size_t row) { return x.dictionary->bytes(x.codes[row]); };
  Vector out = truth_vector(a.size, strict_result(Type::integer, a, b).nulls, nullptr);
  if (is_comparison(operation.op()) && operation.collation() == codec::Collation::binary) {
    const Outcomes outcomes = Outcomes::of(operation.op());
    out.integers = make_array<int64_t>(a.size, [&](size_t i) { return outcomes.include(text(a, i).compare(text(b, i))); });
  } else if (auto& pattern = operation.pattern(); pattern && a.dictionary->is_ascii()) {
    out.integers = make_array<int64_t>(a.size, [&](size_t i) { return !a.is_null(i) && pattern->matches(text(a, i)); });
  } else if (operation.op() == Op::length && a.dictionary->is_ascii()) {
    out.integers = make_array<int64_t>(a.size, [&](size_t i) { return text(a, i).size(); });
    out.find_bounds();
  } else {
    return std::nullopt;
  }
  return out;
}

// Arithmetic

/// For +, - and *, whose extremes are at the corners of the operands' bounds.
template <class Function>
std::optional<Vector> combine_units(const Vector& a, const Vector& b, Function function) {
  using Wide = WideDecimal::Units;
  const auto [low, high] = std::minmax({function(Wide{a.low}, b.low), function(Wide{a.low}, b.high),
                                        function(Wide{a.high}, b.low), function(Wide{a.high}, b.high)});
  if (low < INT64_MIN || high > INT64_MAX) return std::nullopt;
  Vector out = strict_result(a.type, a, b);
  out.low = static_cast<int64_t>(low);
  out.high = static_cast<int64_t>(high);
  out.integers = zip_arrays<int64_t>(a.size, a.integers, b.integers, [=](uint64_t x, uint64_t y) { return function(x, y); });
  return out;
}

std::optional<Vector> divide_integers(Op op, const Vector& a, const Vector& b) {
  if (b.low <= 0) return std::nullopt;
  if (b.low == b.high && !b.nulls && a.low > INT64_MIN)
    return map_integers(a, [op, y = b.low, by = Reciprocal{b.low}](int64_t x) {
      const int64_t quotient = by.floor(std::abs(x)) * (x < 0 ? -1 : 1);
      return op == Op::divide ? quotient : x - quotient * y;
    });
  Vector out = strict_result(Type::integer, a, b);
  out.integers = zip_arrays<int64_t>(a.size, a.integers, b.integers, [op](int64_t x, int64_t y) {
    y = std::max<int64_t>(y, 1);
    const int64_t quotient =
        (x | y) >> 32 == 0 ? static_cast<uint32_t>(x) / static_cast<uint32_t>(y) : x / y;  // 32 bits are faster
    return op == Op::divide ? quotient : x - quotient * y;
  });
  out.find_bounds();
  return out;
}

std::optional<Vector> real_kernel(Op op, const Vector& a, const Vector& b) {
  Vector out = strict_result(Type::real, a, b);
  const double* const x = a.reals.get();
  if (op == Op::add) out.reals = zip_arrays<double>(a.size, a.reals, b.reals, std::plus{});
  else if (op == Op::subtract) out.reals = zip_arrays<double>(a.size, a.reals, b.reals, std::minus{});
  else if (op == Op::multiply) out.reals = zip_arrays<double>(a.size, a.reals, b.reals, std::multiplies{});
  else if (op == Op::absolute) out.reals = make_array<double>(a.size, [=](size_t i) { return x[i] < 0 ? -x[i] : x[i]; });
  else if (op == Op::floor) out.reals = make_array<double>(a.size, [=](size_t i) { return std::floor(x[i]); });
  else if (op == Op::ceiling) out.reals = make_array<double>(a.size, [=](size_t i) { return std::ceil(x[i]); });
  else out.reals = zip_arrays<double>(a.size, a.reals, b.reals, std::divides{});
  const bool may_underflow = op == Op::multiply || op == Op::divide;
  for (uint32_t row = 0; row < out.size; ++row) {
    const bool underflows = may_underflow && out.reals[row] == 0 && a.reals[row] != 0 && b.reals[row] != 0;
    if ((underflows || !std::isfinite(out.reals[row])) && !out.is_null(row)) return std::nullopt;
  }
  return out;
}

Array<uint8_t> shown_scales(const Vector& x) {
  return x.scales ? x.scales : make_array<uint8_t>(x.size, [scale = x.scale](size_t) { return scale; });
}

std::optional<Vector> multiply_decimals(const Vector& a, const Vector& b) {
  auto out = a.scale + b.scale <= scale_max ? combine_units(a, b, std::multiplies{}) : std::nullopt;
  if (!out) return out;
  out->scale = a.scale + b.scale;
  if (a.scales || b.scales) out->scales = zip_arrays<uint8_t>(a.size, shown_scales(a), shown_scales(b), std::plus{});
  return out;
}

std::optional<Vector> add_decimals(Op op, const Vector& a, const Vector& b) {
  const uint8_t scale = std::max(a.scale, b.scale);
  const auto x = rescale(a, scale), y = rescale(b, scale);
  auto out = !x || !y                ? std::nullopt
             : op == Op::decimal_add ? combine_units(*x, *y, std::plus{})
                                     : combine_units(*x, *y, std::minus{});
  if (!out) return out;
  out->scale = scale;
  if (x->scales && y->scales) out->scales = zip_arrays<uint8_t>(a.size, x->scales, y->scales, std::ranges::max);
  return out;
}

/// Rounds or truncates units to a scale, and labels them with a type.
std::optional<Vector> round_units(const Vector& x, int scale, bool truncates, Type type) {
  if (scale >= x.scale) {
    const auto out = rescale(with_type(x, Type::decimal), scale);
    return out ? std::optional{with_type(*out, type)} : std::nullopt;
  }
  const int64_t unit = powers_of_ten[x.scale - scale], half = truncates ? 0 : unit / 2;
  if (!is_bounded_by(x, INT64_MAX - half)) return std::nullopt;
  Vector out = map_integers(
      x, [half, by = Reciprocal{unit}](int64_t units) { return by.floor(std::abs(units) + half) * (units < 0 ? -1 : 1); });
  out.type = type;
  out.scale = static_cast<uint8_t>(scale);
  return out;
}

std::optional<Vector> absolute_units(Vector x) {
  if (x.low == INT64_MIN) return std::nullopt;
  x.integers = map_integers(x, [](int64_t units) { return std::abs(units); }).integers;
  x.high = std::max(-x.low, x.high);
  x.low = 0;
  return x;
}

/// For operands that have units.
std::optional<Vector> decimal_kernel(Op op, int64_t argument, const Vector& a, const Vector& b) {
  switch (op) {
    case Op::to_decimal: return to_decimals(a);
    case Op::decimal_add:
    case Op::decimal_subtract: return add_decimals(op, *to_decimals(a), *to_decimals(b));
    case Op::decimal_multiply: return multiply_decimals(*to_decimals(a), *to_decimals(b));
    case Op::decimal_absolute: return absolute_units(*to_decimals(a));
    case Op::decimal_round:
    case Op::decimal_truncate: return round_units(a, static_cast<int>(argument), op == Op::decimal_truncate, Type::decimal);
    case Op::decimal_fit:
      return is_bounded_by(a, powers_of_ten[std::min<int64_t>(argument + a.scale, scale_max)] - 1) ? to_decimals(a)
                                                                                                   : std::nullopt;
    case Op::to_integer: return round_units(a, 0, true, Type::integer);
    case Op::to_real: return is_bounded_by(a, exact_double_max) ? to_reals(with_type(a, Type::fixed)) : std::nullopt;
    case Op::to_number: return a.scale == 0 ? with_type(a, Type::integer) : rescale(with_type(a, Type::fixed), a.scale);
    default: return std::nullopt;
  }
}

/// For a function of a moment's day. If the rows outnumber the days, it is called once for each day.
template <class Function>
Vector map_days(const Vector& x, Function function) {
  const int64_t first = start_of_day(x.low), days = (x.high - first) / day_microseconds + 1;
  if (days > x.size / 2) return map_integers(x, function);
  const auto results = make_array<int64_t>(days, [&](int64_t day) { return function(first + day * day_microseconds); });
  return map_integers(x, [first, of_day = results.get()](int64_t moment) { return of_day[(moment - first) / day_microseconds]; });
}

std::optional<Vector> calendar_kernel(Op op, int64_t argument, const Vector& x) {
  if (!is_in_calendar(x.low) || !is_in_calendar(x.high)) return std::nullopt;
  if (op == Op::calendar_part)
    return map_days(x, [=](int64_t moment) { return calendar_part(moment, static_cast<CalendarPart>(argument)); });
  if (op == Op::truncate_months) return map_days(x, [=](int64_t moment) { return truncate_months(moment, argument); });
  if (op == Op::add_months) return map_integers(x, [=](int64_t moment) { return add_months(moment, argument); });
  const auto type = static_cast<Type>(argument);
  return with_type(type == Type::date ? map_integers(x, [](int64_t moment) { return start_of_day(moment); }) : x, type);
}

std::optional<Vector> integer_kernel(const Operation& operation, const Vector& a, const Vector& b) {
  const Op op = operation.op();
  const int64_t argument = operation.argument();
  switch (op) {
    case Op::add: return combine_units(a, b, std::plus{});
    case Op::subtract: return combine_units(a, b, std::minus{});
    case Op::multiply: return combine_units(a, b, std::multiplies{});
    case Op::divide:
    case Op::remainder: return divide_integers(op, a, b);
    case Op::absolute: return absolute_units(a);
    case Op::fit_bits: return fits_bits(a.low, argument) && fits_bits(a.high, argument) ? std::optional{a} : std::nullopt;
    case Op::floor_divide: return map_integers(a, [by = Reciprocal{argument}](int64_t x) { return by.floor(x); });
    case Op::floor_modulo: return map_integers(a, [by = Reciprocal{argument}](int64_t x) { return by.modulo(x); });
    case Op::look_up: return map_integers(a, [&](int64_t x) { return operation.look_up(x); });
    case Op::to_text: return with_type(a, Type::decimal);
    case Op::to_moment:
    case Op::calendar_part:
    case Op::truncate_months:
    case Op::add_months: return calendar_kernel(op, argument, a);
    default: return decimal_kernel(op, argument, a, b);
  }
}

bool changes_nothing(Op op, Type type) {
  if (op == Op::numeric_affinity) return is_number(type) || is_moment(type);
  return op == Op::to_text ? is_text(type) : (op == Op::to_real || op == Op::to_number) && type == Type::real;
}

}  // namespace

std::optional<Vector> run_kernel(Operation& operation, std::span<const Vector> operands) {
  const Op op = operation.op();
  const Vector &a = operands.front(), &b = operands.back();
  if (op >= Op::equal && (a.type == Type::null || b.type == Type::null)) return Vector::repeat({}, a.size);
  if (changes_nothing(op, a.type)) return a;
  if (op >= Op::logical_and && op <= Op::logical_not) return logic_kernel(op, operands);
  if (op == Op::is_null)
    return truth_vector(a.size, nullptr, make_array<int64_t>(a.size, [nulls = null_flags(a)](size_t i) { return nulls[i]; }));
  if (a.type == Type::text && b.type == Type::text) return text_kernel(operation, a, b);
  if (is_comparison(op)) return comparison_kernel(Outcomes::of(op), operation.collation(), a, b);
  if (op == Op::from_moment && a.type == static_cast<Type>(operation.argument())) return with_type(a, Type::integer);
  if (a.type == Type::integer && b.type == Type::integer) return integer_kernel(operation, a, b);
  if (has_units(a) && has_units(b)) return decimal_kernel(op, operation.argument(), a, b);
  // One operand is real here, and so is each result.
  if (op >= Op::add && op <= Op::ceiling && is_number(a.type) && is_number(b.type))
    return real_kernel(op, *to_reals(a), *to_reals(b));
  return std::nullopt;
}

}  // namespace ddb::batch
