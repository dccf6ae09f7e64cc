// The kernels of functions_time.cpp. They compute with microseconds since 2000, and a time zone is a table of its offsets.
#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "codec/row.hpp"
#include "pg/function/kernels.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/interval.hpp"
#include "pg/type/time_pattern.hpp"
#include "pg/type/zone.hpp"

namespace ddb::pg::kernels {

namespace {

constexpr int64_t one_second = 1'000'000;

Scalar by_number(Op op, const Scalar& operand, int64_t number) { return kernel_scalar(op, {operand, integer_scalar(number)}); }

int64_t type_argument(Form form) {
  return static_cast<int64_t>(form == Form::date        ? batch::Type::date
                              : form == Form::timestamp ? batch::Type::timestamp
                                                        : batch::Type::timestamptz);
}
Scalar microseconds_of(const Scalar& text, Form form) { return kernel_scalar(Op::from_moment, {text}, type_argument(form)); }
Scalar moment_of(const Scalar& microseconds, Form form) {
  return kernel_scalar(Op::to_moment, {microseconds}, type_argument(form));
}

/// Converts as a Zone does.
class Clocks {
 public:
  /// nullopt: the name is not constant, or no zone has it.
  static std::optional<Clocks> named(const KernelCall& call, const Scalar& name) {
    const auto text = call.text(name);
    const auto zone = text ? Zone::find(*text) : std::nullopt;
    return zone ? std::optional{Clocks{*zone}} : std::nullopt;
  }
  /// The session's for a timestamptz, and otherwise clocks that convert nothing. nullopt also if the form is no moment.
  static std::optional<Clocks> of(const KernelCall& call, Form form) {
    if (form == Form::timestamptz) return named(call, {.sql = "current_setting('TimeZone')", .is_plain = true});
    return is_moment(form) ? std::optional{Clocks{Zone{}}} : std::nullopt;
  }

  Scalar to_wall(const Scalar& moment) const { return shifted(moment, false); }
  Scalar to_moment(const Scalar& wall) const { return shifted(wall, true); }

 private:
  explicit Clocks(const Zone& zone) : zone_{zone} {}

  /// After the year 2100, a zone that still changes has an offset that overflows, so the kernel declines.
  Scalar shifted(const Scalar& time, bool from_wall) const {
    constexpr int64_t first = -2000 * 366 * day_microseconds, last = 100 * 366 * day_microseconds;
    const int64_t sign = from_wall ? -1 : 1, earliest = zone_.to_wall(first) - first;
    std::vector<codec::ValueView> table{sign * earliest};
    for (auto change = zone_.next_change(first); change; change = zone_.next_change(*change)) {
      const int64_t wall = zone_.to_wall(*change);
      table.emplace_back(from_wall ? wall : *change);
      table.emplace_back(*change > last ? INT64_MAX : sign * (wall - *change));
      if (*change > last) break;
    }
    if (table.size() == 1) return earliest == 0 ? time : by_number(Op::add, time, sign * earliest);
    return kernel_scalar(Op::add,
                         {time, kernel_scalar(Op::look_up, {time, literal_scalar(codec::Blob{codec::encode_row(0, table)})})});
  }

  Zone zone_;
};

std::optional<Scalar> start_of(std::string_view field, const Scalar& wall) {
  constexpr int64_t first_monday = 2 * day_microseconds;
  if (const int months = field == "year" ? 12 : field == "quarter" ? 3 : field == "month" ? 1 : 0; months > 0)
    return kernel_scalar(Op::truncate_months, {wall}, months);
  if (field == "week")
    return by_number(Op::add, floor_to(by_number(Op::subtract, wall, first_monday), 7 * day_microseconds), first_monday);
  const int64_t unit = field == "day" ? day_microseconds : unit_length(field).microseconds;
  return unit == 0 ? std::nullopt : std::optional{floor_to(wall, unit)};
}

std::optional<Scalar> part_of(std::string_view field, const Scalar& wall) {
  // In the order of batch::CalendarPart.
  constexpr std::array<std::string_view, 7> parts{"year", "quarter", "month", "day", "doy", "week", "isoyear"};
  if (const auto* const found = std::ranges::find(parts, field); found != parts.end())
    return kernel_scalar(Op::calendar_part, {wall}, found - parts.begin());
  const auto cycle = [&](int64_t unit, int64_t at_2000, int64_t length) {
    return kernel_scalar(Op::floor_modulo, {by_number(Op::add, kernel_scalar(Op::floor_divide, {wall}, unit), at_2000)}, length);
  };
  if (field == "dow") return cycle(day_microseconds, 6, 7);
  if (field == "isodow") return by_number(Op::add, cycle(day_microseconds, 5, 7), 1);
  if (field == "hour") return cycle(3600 * one_second, 0, 24);
  if (field == "minute") return cycle(60 * one_second, 0, 60);
  return std::nullopt;
}

/// True for the host call that moment_sum() returns. Its arguments have their forms.
bool is_difference(const Scalar& scalar) { return scalar.kind == Scalar::Kind::host && scalar.traits.form == Form::duration; }

/// As pg_interval_part() numbers them.
enum class IntervalPart : uint8_t { months, days, microseconds, length };

Scalar interval_part(const Scalar& interval, IntervalPart part) {
  if (!is_difference(interval))
    return with_form(host_call("pg_interval_part", {interval, integer_scalar(static_cast<int>(part))}), Form::integer);
  if (part == IntervalPart::months) return integer_scalar(0);
  const Scalar &end = interval.arguments[0], &start = interval.arguments[1];
  Scalar length = kernel_scalar(Op::subtract, {microseconds_of(end, end.traits.form), microseconds_of(start, start.traits.form)});
  if (part == IntervalPart::length) return length;
  return by_number(part == IntervalPart::days ? Op::divide : Op::remainder, length, day_microseconds);
}

/// date_part() computes with doubles, which keep the fractions of seconds only for some decades. This declines the others.
Scalar epoch_microseconds(const Scalar& time) {
  const Form form = time.traits.form;
  const Scalar count = is_moment(form) ? microseconds_of(time, form) : interval_part(time, IntervalPart::length);
  return kernel_scalar(Op::choose,
                       {by_number(Op::remainder, count, one_second), kernel_scalar(Op::fit_bits, {count}, 51), count});
}

std::optional<Scalar> moved_moment(const KernelCall& call, Form form, const Interval& by) {
  constexpr int64_t years_max = 1000;
  const bool by_calendar = by.months != 0 || by.days != 0;
  const auto clocks = Clocks::of(call, by_calendar ? form : Form::timestamp);
  if (!clocks || std::abs(by.months) > 12 * years_max || std::abs(by.days) > 366 * years_max) return std::nullopt;
  Scalar moment = microseconds_of(call[0], form);
  if (by.months != 0) moment = clocks->to_moment(kernel_scalar(Op::add_months, {clocks->to_wall(moment)}, by.months));
  if (by.days != 0) moment = clocks->to_moment(by_number(Op::add, clocks->to_wall(moment), by.days * day_microseconds));
  return moment_of(by_number(Op::add, moment, by.microseconds), std::max(form, Form::timestamp));
}

/// A timestamp plus an interval that varies. Intervals repeat far more than the pairs do, so SQLite only takes those apart.
std::optional<Scalar> deadline(const KernelCall& call, Form form) {
  const auto clocks = Clocks::of(call, form);
  if (!clocks) return std::nullopt;
  const Scalar start = microseconds_of(call[0], form), days = interval_part(call[1], IntervalPart::days);
  const Scalar wall = kernel_scalar(Op::add, {clocks->to_wall(start), by_number(Op::multiply, days, day_microseconds)});
  const Scalar day = kernel_scalar(Op::choose, {days, clocks->to_moment(wall), start});
  const Scalar end = moment_of(kernel_scalar(Op::add, {day, interval_part(call[1], IntervalPart::microseconds)}), form);
  return kernel_scalar(Op::choose, {interval_part(call[1], IntervalPart::months), with_form(call.host, form), end});
}

}  // namespace

std::optional<Scalar> cast_moment(const KernelCall& call, Form target) {
  const Form form = call[0].traits.form;
  const auto clocks =
      is_moment(form) ? Clocks::of(call, form == target ? Form::timestamp : std::max(form, target)) : std::nullopt;
  if (!clocks) return std::nullopt;
  const Scalar time = microseconds_of(call[0], form);
  return moment_of(target == Form::timestamptz ? clocks->to_moment(time) : clocks->to_wall(time), target);
}

std::optional<Scalar> at_time_zone(const KernelCall& call) {
  const Form form = call[0].traits.form;
  const auto clocks = call.size() > 1 ? Clocks::named(call, call[1]) : std::nullopt;
  if (clocks && form == Form::timestamptz) return moment_of(clocks->to_wall(microseconds_of(call[0], form)), Form::timestamp);
  if (!clocks || form != Form::timestamp || call.size() > 2) return std::nullopt;
  return moment_of(clocks->to_moment(microseconds_of(call[0], form)), Form::timestamptz);
}

std::optional<Scalar> date_trunc(const KernelCall& call) {
  const Form form = call[1].traits.form;
  if (call.size() > 2 && form != Form::timestamptz) return std::nullopt;
  const auto clocks = call.size() > 2 ? Clocks::named(call, call[2]) : Clocks::of(call, form);
  if (!clocks) return std::nullopt;
  const std::string field = field_named(call.text(call[0]).value_or(""));
  const Scalar moment = microseconds_of(call[1], form), wall = clocks->to_wall(moment);
  const Form result = std::max(form, Form::timestamp);
  if (const int64_t unit = unit_length(field).microseconds; unit != 0)  // the offset stays
    return moment_of(kernel_scalar(Op::subtract, {moment, kernel_scalar(Op::floor_modulo, {wall}, unit)}), result);
  const auto start = start_of(field, wall);
  return start ? moment_of(clocks->to_moment(*start), result) : call.host;
}

std::optional<Scalar> date_part(const KernelCall& call) {
  const Form form = call[1].traits.form;
  const std::string field = field_named(call.text(call[0]).value_or(""));
  if (field == "epoch" && (is_difference(call[1]) || form == Form::timestamp || form == Form::timestamptz))
    return with_form(call.host, Form::epoch);
  if (field == "day" && is_difference(call[1])) return interval_part(call[1], IntervalPart::days);
  const auto clocks = Clocks::of(call, form);
  return clocks ? part_of(field, clocks->to_wall(microseconds_of(call[1], form))) : std::nullopt;
}

Scalar exact_epoch(const Scalar& epoch) {
  const Scalar count = epoch_microseconds(epoch.arguments[1]);
  const int64_t origin = is_moment(epoch.arguments[1].traits.form) ? unix_microseconds_at_2000 : 0;
  return kernel_scalar(Op::decimal_multiply, {by_number(Op::add, count, origin), literal_scalar("0.000001")});
}

/// It rounds in the same steps as the function, which returns whole seconds as an integer.
std::optional<Scalar> real_date_part(const KernelCall& call) {
  auto part = date_part(call);
  if (!part || part->traits.form != Form::epoch) return part;
  const Scalar count = epoch_microseconds(call[1]);
  const bool is_length = is_difference(call[1]);
  const Scalar rest = is_length ? by_number(Op::remainder, count, day_microseconds) : count;
  const Scalar base = is_length ? kernel_scalar(Op::subtract, {count, rest}) : integer_scalar(unix_microseconds_at_2000);
  const Scalar seconds =
      kernel_scalar(Op::add, {by_number(Op::divide, base, one_second), by_number(Op::divide, as_real(rest), one_second)});
  return kernel_scalar(Op::choose,
                       {by_number(Op::remainder, count, one_second), seconds, kernel_scalar(Op::to_integer, {seconds})});
}

/// The function stays SQLite's, but gets only as much of the moment as the pattern shows.
std::optional<Scalar> to_char(const KernelCall& call) {
  const Form form = call[0].traits.form;
  const auto clocks = form == Form::date ? std::nullopt : Clocks::of(call, form);
  const auto pattern = clocks ? call.text(call[1]) : std::nullopt;
  const auto start = pattern ? start_of(finest_field(*pattern), clocks->to_wall(microseconds_of(call[0], form))) : std::nullopt;
  return start ? host_call("to_char", {moment_of(*start, Form::timestamp), call[1]}) : call.host;
}

std::optional<Scalar> moment_sum(const KernelCall& call, bool subtracts) {
  const Form first = call.form(call[0]), second = call.form(call[1]);
  if (!is_moment(first)) return std::nullopt;
  if (first == Form::date && second == Form::integer) {
    const Scalar length = by_number(Op::multiply, kernel_scalar(Op::fit_bits, {call[1]}, 32), day_microseconds);
    return moment_of(kernel_scalar(subtracts ? Op::subtract : Op::add, {microseconds_of(call[0], first), length}), first);
  }
  if (subtracts && is_moment(second) && (first == Form::timestamptz) == (second == Form::timestamptz)) {
    Scalar difference = with_form(host_call("pg_minus", {with_form(call[0], first), with_form(call[1], second)}), Form::duration);
    if (first == Form::date && second == Form::date) return interval_part(difference, IntervalPart::days);
    return difference;
  }
  if (!subtracts && first != Form::date && !call[1].is_constant()) return deadline(call, first);
  const auto text = second == Form::text ? call.text(call[1]) : std::nullopt;
  auto interval = text && !timestamp_number(*text) ? interval_of(*text) : std::nullopt;
  if (interval && subtracts) interval = times(*interval, -1);
  return interval ? moved_moment(call, first, *interval) : std::nullopt;
}

std::optional<Scalar> interval_sum(const KernelCall& call, bool averages) {
  if (call.distinct) return std::nullopt;
  const auto sum_of = [&](IntervalPart part) { return call.aggregate(AggregateFunction::sum, interval_part(call[0], part)); };
  Scalar sum =
      host_call("pg_interval_of", {sum_of(IntervalPart::months), sum_of(IntervalPart::days), sum_of(IntervalPart::microseconds)});
  if (!averages) return sum;
  const Scalar count = call.aggregate(AggregateFunction::count, interval_part(call[0], IntervalPart::days));
  return host_call("pg_times", {sum, kernel_scalar(Op::divide, {literal_scalar(1.0), unless_zero(count)})});
}

std::optional<Scalar> interval_length(const KernelCall& call) { return interval_part(call[0], IntervalPart::length); }

/// Other intervals of one length can have several spellings.
std::optional<Scalar> duration_of_length(const KernelCall& call) {
  if (call[0].traits.form != Form::duration) return std::nullopt;
  return host_call("pg_interval_of", {integer_scalar(0), by_number(Op::divide, call[0], day_microseconds),
                                      by_number(Op::remainder, call[0], day_microseconds)});
}

}  // namespace ddb::pg::kernels
