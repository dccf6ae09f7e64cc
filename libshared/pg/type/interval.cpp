#include "pg/type/interval.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>
#include <utility>
#include <vector>

#include "pg/type/datetime.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/written_time.hpp"

namespace ddb::pg {

namespace {

struct Unit {
  std::string_view name;
  Interval length;
  std::string_view spellings;  // PostgreSQL's, of which ten letters count
};
constexpr std::array units{
    Unit{"microseconds", {0, 0, 1}, " us usec usecond useconds usecs microsecon "},
    Unit{"milliseconds", {0, 0, 1000}, " ms msec msecond mseconds msecs millisecon "},
    Unit{"second", {0, 0, 1'000'000}, " s sec secs second seconds "},
    Unit{"minute", {0, 0, 60'000'000}, " m min mins minute minutes "},
    Unit{"hour", {0, 0, 3'600'000'000}, " h hr hrs hour hours "},
    Unit{"day", {0, 1, 0}, " d day days "},
    Unit{"week", {0, 7, 0}, " w week weeks "},
    Unit{"month", {1, 0, 0}, " mon mons month months "},
    Unit{"year", {12, 0, 0}, " y yr yrs year years "},
    Unit{"decade", {120, 0, 0}, " dec decs decade decades "},
    Unit{"century", {1200, 0, 0}, " c cent century centuries "},
    Unit{"millennium", {12'000, 0, 0}, " mil mils millennium millennia "},
};

const Unit* unit_of(std::string_view word) {
  // date_trunc() and extract() ask for each row, mostly by the full name.
  if (const auto* const named = std::ranges::find(units, word, &Unit::name); named != units.end()) return named;
  constexpr size_t letters = 10;
  const std::string wanted = " " + std::string{word.substr(0, letters)} + " ";
  const auto found = std::ranges::find_if(units, [&](const Unit& unit) { return unit.spellings.contains(wanted); });
  return found == units.end() || word.contains(' ') ? nullptr : &*found;
}

constexpr int32_t month_bit = 1 << 1, year_bit = 1 << 2, day_bit = 1 << 3, hour_bit = 1 << 10, minute_bit = 1 << 11,
                  second_bit = 1 << 12;
constexpr int32_t all_fields = 0x7fff, any_places = 0xffff;
struct FieldRange {
  std::string_view words;
  int32_t bits;
};
constexpr std::array field_ranges{
    FieldRange{"", all_fields},
    FieldRange{"year", year_bit},
    FieldRange{"month", month_bit},
    FieldRange{"day", day_bit},
    FieldRange{"hour", hour_bit},
    FieldRange{"minute", minute_bit},
    FieldRange{"second", second_bit},
    FieldRange{"year to month", year_bit | month_bit},
    FieldRange{"day to hour", day_bit | hour_bit},
    FieldRange{"day to minute", day_bit | hour_bit | minute_bit},
    FieldRange{"day to second", day_bit | hour_bit | minute_bit | second_bit},
    FieldRange{"hour to minute", hour_bit | minute_bit},
    FieldRange{"hour to second", hour_bit | minute_bit | second_bit},
    FieldRange{"minute to second", minute_bit | second_bit},
};

const Unit& last_field(int32_t modifier) {
  const std::string_view words = interval_fields(modifier);
  return *unit_of(words.empty() ? "second" : words.substr(words.rfind(' ') + 1));
}

/// "04:05:06.7", signed. `of_minutes`: "05:06" is.
std::optional<int64_t> clock_of(std::string_view word, bool of_minutes) {
  const bool negative = word.starts_with('-');
  if (negative || word.starts_with('+')) word.remove_prefix(1);
  // There may be more hours than a day has.
  const size_t colon = word.find(':');
  int64_t hours = number_in<int64_t>(word.substr(0, colon)).value_or(INT64_MAX);
  if (colon == word.npos || hours < 0 || hours > INT64_MAX / 3'600'000'000) return std::nullopt;
  std::string behind{word.substr(colon)};
  const bool minutes = behind.find(':', 1) == behind.npos && (of_minutes || behind.contains('.'));  // 05:06.7
  if (minutes && hours > 59) return std::nullopt;
  if (minutes) behind = fmt::format(":{:02}{}", std::exchange(hours, 0), behind);
  for (size_t at = behind.find(':'); at != behind.npos; at = behind.find(':', at + 1))
    if (const size_t digits = std::min(behind.find_first_of(":.", at + 1), behind.size()) - at - 1; digits < 2)
      behind.insert(at + 1, 2 - digits, '0');
  const auto rest = time_number("00" + behind);
  const int64_t sign = negative ? -1 : 1;
  int64_t time = 0;
  if (!rest || __builtin_add_overflow(sign * hours * 3'600'000'000, sign * *rest, &time)) return std::nullopt;
  return time;
}

/// So much of a unit: what is left of years goes to months, of months to days, and of weeks and days to hours.
std::optional<Interval> amount_of(const Interval& unit, int64_t whole, double fraction) {
  Interval out;
  if (__builtin_mul_overflow(unit.months, whole, &out.months) || __builtin_mul_overflow(unit.days, whole, &out.days) ||
      __builtin_mul_overflow(unit.microseconds, whole, &out.microseconds))
    return std::nullopt;
  if (fraction == 0) return out;
  if (unit.months >= 12) return plus(out, {std::llrint(fraction * static_cast<double>(unit.months)), 0, 0});
  double in_days = 0;
  const double rest = unit.microseconds != 0
                          ? fraction * static_cast<double>(unit.microseconds)
                          : std::modf(fraction * static_cast<double>(unit.months * 30 + unit.days), &in_days) * day_microseconds;
  const double rounded = std::copysign(std::ceil(std::abs(rest) - 0.5), rest);  // halves go towards zero
  return plus(out, {0, static_cast<int64_t>(in_days), static_cast<int64_t>(rounded)});
}

/// "3", "-1.5"; "1-2" of years and months.
std::optional<Interval> number_of(std::string_view text, const Unit& unit) {
  const int sign = text.starts_with('-') ? -1 : 1;
  take_prefix(text, "+");
  const size_t end = std::min({text.find('-', 1), text.find('.'), text.size()});
  const auto whole = end == 0 ? 0 : number_in<int64_t>(text.substr(0, end));
  text.remove_prefix(end);
  if (!whole) return std::nullopt;
  if (!take_prefix(text, "-")) {
    const auto fraction = text.size() < 2 ? 0 : number_in<double>(text);
    return fraction ? amount_of(unit.length, *whole, sign * *fraction) : std::nullopt;
  }
  const int64_t months = number_in<int64_t>(text).value_or(-1);
  if (months < 0 || months > 11 || !std::in_range<int32_t>(*whole)) return std::nullopt;
  return Interval{*whole * 12 + sign * months, 0, 0};
}

/// The date of an interval of ISO 8601, "1Y2M3D", "0001-02-03" or "00010203"; or its time, "4H5M6S", "04:05:06" or "040506".
std::optional<Interval> iso_half_of(std::string_view text, bool time) {
  static constexpr std::array names{"year", "month", "day", "week", "hour", "minute", "second"};
  const std::string_view letters = time ? "HMS" : "YMDW";
  std::optional<Interval> sum = Interval{};
  const auto add = [&](size_t unit, double amount) {
    const auto part =
        amount_of(unit_length(names.at(unit + (time ? 4 : 0))), static_cast<int64_t>(amount), amount - std::trunc(amount));
    sum = sum && part ? plus(*sum, *part) : std::nullopt;
  };
  const bool has_letters = text.find_first_of(letters) != text.npos;
  const size_t sign = text.starts_with('-') ? 1 : 0;
  const bool is_packed = std::min(text.find_first_not_of("0123456789", sign), text.size()) - sign == (time ? 6u : 8u);
  for (size_t place = 0; !text.empty(); ++place) {
    if (!has_letters && place > 0 && (place > 2 || !take_prefix(text, time ? ":" : "-"))) return std::nullopt;
    double amount = 0;
    const auto [end, failed] = std::from_chars(text.begin(), text.end(), amount);
    if (failed != std::errc{} || !(std::abs(amount) <= 1e15)) return std::nullopt;
    text = {end, text.end()};
    if (has_letters) {
      if (text.empty() || !letters.contains(text.front())) return std::nullopt;
      add(letters.find(text.front()), amount);
      text.remove_prefix(1);
    } else if (is_packed && place == 0 && text.empty()) {
      add(0, std::trunc(amount / 10'000));
      add(1, std::fmod(std::trunc(amount / 100), 100));
      add(2, std::fmod(time ? std::trunc(amount) : amount, 100));
      if (time && sum)
        sum = plus(*sum, *amount_of({0, 0, 1}, 0, amount - std::trunc(amount)));  // PostgreSQL counts it in microseconds
    } else {
      add(place, amount);
    }
  }
  return sum;
}

/// Releases have stored more months and days than PostgreSQL's 32 bits hold: a billion years.
bool is_readable(const std::optional<Interval>& interval) {
  constexpr int64_t most = int64_t{1} << 36;
  return interval && interval->months / most == 0 && interval->days / most == 0;
}

/// "1:02:03.5", without a sign.
std::string unsigned_clock(int64_t length, int hour_digits) {
  constexpr int64_t hour = 3'600'000'000;
  return fmt::format("{:0{}}{}", std::abs(length / hour), hour_digits, time_text(std::abs(length % hour)).substr(2));
}

/// "-3.5", of less than a minute.
std::string seconds_text(int64_t length) {
  const std::string clock = time_text(std::abs(length));
  return (length < 0 ? "-" : "") + clock.substr(clock[6] == '0' ? 7 : 6);
}

}  // namespace

std::string field_named(std::string_view word) {
  const std::string lower = sql::to_lower(word);
  const Unit* const unit = unit_of(lower);
  return unit == nullptr ? lower : std::string{unit->name};
}

Interval unit_length(std::string_view field) {
  const Unit* const unit = unit_of(field);
  return unit == nullptr ? Interval{} : unit->length;
}

int32_t interval_modifier(int64_t fields, int64_t places) {
  if (std::ranges::count(field_ranges, fields, &FieldRange::bits) == 0) fields = all_fields;
  if (fields == all_fields && places < 0) return -1;
  return static_cast<int32_t>(fields << 16 | (places < 0 ? any_places : std::min<int64_t>(places, 6)));
}

std::optional<int32_t> interval_modifier(std::string_view fields, int64_t places) {
  const auto found = std::ranges::find(field_ranges, fields, &FieldRange::words);
  return found == field_ranges.end() ? std::nullopt : std::optional{interval_modifier(found->bits, places)};
}

std::string_view interval_fields(int32_t modifier) {
  const auto found = modifier < 0 ? field_ranges.end() : std::ranges::find(field_ranges, modifier >> 16, &FieldRange::bits);
  return found == field_ranges.end() ? "" : found->words;
}

int32_t interval_places(int32_t modifier) { return modifier & any_places; }

Interval in_whole_units(const Interval& interval, const Interval& unit) {
  if (unit.months != 0) return {interval.months - interval.months % unit.months, 0, 0};
  return {interval.months, interval.days, unit.days != 0 ? 0 : interval.microseconds - interval.microseconds % unit.microseconds};
}

Interval within_fields(Interval interval, int32_t modifier) {
  const Unit& last = last_field(modifier);
  return last.name == "second" ? interval : in_whole_units(interval, last.length);
}

long double length_of(const Interval& interval) {
  const long double days = static_cast<long double>(interval.months) * 30 + static_cast<long double>(interval.days);
  return days * day_microseconds + static_cast<long double>(interval.microseconds);
}

std::optional<Interval> plus(const Interval& a, const Interval& b) {
  Interval sum;
  if (__builtin_add_overflow(a.months, b.months, &sum.months) || __builtin_add_overflow(a.days, b.days, &sum.days) ||
      __builtin_add_overflow(a.microseconds, b.microseconds, &sum.microseconds)) {
    return std::nullopt;
  }
  return sum;
}

/// What is left of a month counts 30 days, of a day 24 hours; to microseconds, as PostgreSQL's interval_mul() rounds them.
std::optional<Interval> scaled(const Interval& interval, const std::function<double(double)>& scale) {
  const auto round = [](double value) { return std::rint(value * 1e6) / 1e6; };
  const double months = scale(static_cast<double>(interval.months));
  const double days = scale(static_cast<double>(interval.days));
  constexpr double longest = 9e18;
  if (!(std::abs(months) <= 0x1p31 && std::abs(days) <= 0x1p31)) return std::nullopt;
  const double of_months = round((months - std::trunc(months)) * 30);
  double seconds = round((days - std::trunc(days) + of_months - std::trunc(of_months)) * 86'400);
  double whole_days = std::trunc(days) + std::trunc(of_months);
  if (std::abs(seconds) >= 86'400) {
    whole_days += std::trunc(seconds / 86'400);
    seconds -= std::trunc(seconds / 86'400) * 86'400;
  }
  const double rest = std::rint(scale(static_cast<double>(interval.microseconds)) + seconds * 1e6);
  if (!(std::abs(rest) < longest)) return std::nullopt;
  return Interval{static_cast<int64_t>(months), static_cast<int64_t>(whole_days), static_cast<int64_t>(rest)};
}

std::optional<Interval> times(const Interval& interval, double factor) {
  if (factor == -1) return amount_of(interval, -1, 0);  // a double lacks digits of long ones
  return scaled(interval, [&](double part) { return part * factor; });
}
std::optional<Interval> divided(const Interval& interval, double divisor) {
  return scaled(interval, [&](double part) { return part / divisor; });
}

/// By the rules of PostgreSQL's DecodeInterval(): from the end on, for units stand behind their numbers.
std::optional<Interval> interval_of(std::string_view text, int32_t modifier, bool spreads_sign) {
  if (text.size() > 1 && take_prefix(text, "P")) {
    const auto date = iso_half_of(take_while(text, [](char c) { return c != 'T'; }), false);
    const auto time = take_prefix(text, "T") ? iso_half_of(text, true) : Interval{};
    return is_readable(date) && time ? plus(*date, *time) : std::nullopt;
  }
  auto fields = written_fields(text);
  if (!fields || fields->empty()) return std::nullopt;
  if (spreads_sign && fields->front().text.starts_with('-') &&
      std::ranges::count(*fields, WrittenField::Kind::zone, &WrittenField::kind) == 1)
    for (WrittenField& field : *fields)
      if (field.kind != WrittenField::Kind::word && field.kind != WrittenField::Kind::zone) field.text.insert(0, "-0");
  const Unit* unit = &last_field(modifier);
  std::vector<const Interval*> taken;  // each unit stands there once
  std::optional<Interval> sum = Interval{};
  bool back = false;
  bool any = false;
  for (size_t i = fields->size(); i-- > 0 && sum;) {
    const WrittenField& field = (*fields)[i];
    if (field.kind == WrittenField::Kind::word) {
      if (field.text == "ago" && !back && i + 1 == fields->size()) back = true;
      else unit = unit_of(field.text);
      if (unit == nullptr) return std::nullopt;
      continue;
    }
    const bool clock = field.text.contains(':');
    const auto length = clock ? clock_of(field.text, modifier >> 16 == (minute_bit | second_bit)) : std::nullopt;
    if (clock && !length) return std::nullopt;
    const auto part = clock ? std::optional{Interval{0, 0, *length}} : number_of(field.text, *unit);
    const bool of_months = !clock && field.text.find('-', 1) != std::string::npos;
    const Interval* const kind = clock ? &unit_of("hour")->length : of_months ? &unit_of("month")->length : &unit->length;
    if (!part || std::ranges::any_of(taken, [&](const Interval* one) { return *one == *kind; })) return std::nullopt;
    taken.push_back(kind);
    any = true;
    sum = plus(*sum, *part);
    if (*kind == unit_of("hour")->length) unit = unit_of("day");
  }
  if (!any || !is_readable(sum)) return std::nullopt;
  return back ? times(*sum, -1) : sum;
}

/// Behind what is negative a plus is written.
std::string interval_text(const Interval& interval) {
  std::string out;
  bool behind_minus = false;
  const auto put = [&](int64_t amount, std::string_view one, std::string_view many) {
    if (amount == 0) return;
    out +=
        fmt::format("{}{}{} {}", out.empty() ? "" : " ", behind_minus && amount > 0 ? "+" : "", amount, amount == 1 ? one : many);
    behind_minus = amount < 0;
  };
  put(interval.months / 12, "year", "years");
  put(interval.months % 12, "mon", "mons");
  put(interval.days, "day", "days");
  if (interval.microseconds == 0 && !out.empty()) return out;
  const std::string clock =
      interval.microseconds < 0 ? unsigned_clock(interval.microseconds, 2) : time_text(interval.microseconds);
  return out + (out.empty() ? "" : " ") + (interval.microseconds < 0 ? "-" : behind_minus ? "+" : "") + clock;
}

std::string iso_interval_text(const Interval& interval) {
  std::string out = "P";
  const auto put = [&](int64_t amount, char letter) {
    if (amount != 0) out += fmt::format("{}{}", amount, letter);
  };
  put(interval.months / 12, 'Y');
  put(interval.months % 12, 'M');
  put(interval.days, 'D');
  constexpr int64_t minute = 60'000'000;
  const int64_t rest = interval.microseconds % minute;
  if (interval.microseconds == 0 && out.size() > 1) return out;
  out += 'T';
  put(interval.microseconds / (60 * minute), 'H');
  put(interval.microseconds / minute % 60, 'M');
  if (rest == 0 && !out.ends_with('T')) return out;
  return out + seconds_text(rest) + "S";
}

std::string standard_interval_text(const Interval& interval) {
  const auto [least, most] = std::minmax({interval.months, interval.days, interval.microseconds});
  if (least == 0 && most == 0) return "0";
  const std::string calendar = fmt::format("{}-{}", std::abs(interval.months / 12), std::abs(interval.months % 12));
  const std::string clock = unsigned_clock(interval.microseconds, 1);
  const auto sign = [](int64_t part) { return part < 0 ? '-' : '+'; };
  if ((least < 0 && most > 0) || (interval.months != 0 && (interval.days != 0 || interval.microseconds != 0)))
    return fmt::format("{}{} {:+} {}{}", sign(interval.months), calendar, interval.days, sign(interval.microseconds), clock);
  if (interval.days != 0) return fmt::format("{} {}", interval.days, clock);
  return (least < 0 ? "-" : "") + (interval.months != 0 ? calendar : clock);
}

std::string verbose_interval_text(const Interval& interval) {
  constexpr int64_t minute = 60'000'000;
  const bool ago = (interval.months != 0 ? interval.months : interval.days != 0 ? interval.days : interval.microseconds) < 0;
  std::string out;
  const auto put = [&](int64_t amount, std::string_view unit) {
    const auto shown = __int128_t{amount} * (ago ? -1 : 1);
    if (amount != 0) out += fmt::format(" {} {}{}", shown, unit, shown == 1 ? "" : "s");
  };
  put(interval.months / 12, "year");
  put(interval.months % 12, "mon");
  put(interval.days, "day");
  put(interval.microseconds / (60 * minute), "hour");
  put(interval.microseconds / minute % 60, "min");
  if (const int64_t rest = interval.microseconds % minute; rest != 0)
    out += fmt::format(" {} sec{}", seconds_text(ago ? -rest : rest), std::abs(rest) == 1'000'000 ? "" : "s");
  return fmt::format("@{}{}", out.empty() ? " 0" : out, ago ? " ago" : "");
}

std::optional<int64_t> moved(int64_t moment, const Interval& by) {
  constexpr int64_t years_max = 300'000;
  if (std::abs(by.months) > 12 * years_max || std::abs(by.days) > 366 * years_max) return std::nullopt;
  CalendarDay date = CalendarDay::at(day_of(moment));
  const int64_t months = date.year * 12 + date.month - 1 + by.months;
  date.month = (months % 12 + 12) % 12 + 1;
  date.year = (months - (date.month - 1)) / 12;
  date.day = std::min(date.day, date.days_in_month());
  const int64_t number = date.number().value_or(0) + by.days;
  if (!is_in_calendar(number)) return std::nullopt;
  const int64_t start = number * day_microseconds + clock_at(moment);
  int64_t out = 0;
  if (__builtin_add_overflow(start, by.microseconds, &out)) return std::nullopt;
  return out;
}

}  // namespace ddb::pg
