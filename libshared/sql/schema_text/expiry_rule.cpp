#include "sql/schema_text/expiry_rule.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>

#include "sql/schema_text/create_text.hpp"
#include "sql/schema_text/marks.hpp"

namespace ddb::sql {

namespace {

constexpr std::string_view unix_mark = " in unix ";
constexpr std::string_view awaiting_mark = " awaiting ";
constexpr int64_t micros_per_second = 1'000'000;
constexpr int64_t unix_seconds_min = 100'000'000;
constexpr int64_t unix_seconds_max = 100'000'000'000;  // in the year 5138; below any time in milliseconds
constexpr int64_t expiry_seconds_max = int64_t{1000} * 366 * 86'400;

struct TimeUnit {
  std::string_view name;
  int64_t size;
};
constexpr std::array age_units{TimeUnit{"day", 86'400}, TimeUnit{"hour", 3600}, TimeUnit{"minute", 60}, TimeUnit{"second", 1},
                               TimeUnit{"week", 604'800}};
constexpr std::array tick_units{TimeUnit{"seconds", 1}, TimeUnit{"milliseconds", 1000}, TimeUnit{"microseconds", 1'000'000}};

/// Reads a date and time from left to right.
class TimeReader {
 public:
  explicit TimeReader(std::string_view text) : rest_{text} {}

  /// 2026-01-31[{T| }12:00[:00[.123]][Z|+01[[:]00]]]
  std::optional<int64_t> unix_micros(const LocalToUtc& to_utc) {
    using namespace std::chrono;
    const int years = digits(4, 9999);
    const auto months = static_cast<unsigned>(expect('-') ? digits(2, 12) : 0);
    const year_month_day date{year{years}, month{months}, day{static_cast<unsigned>(expect('-') ? digits(2, 31) : 0)}};
    if (!is_good_ || !date.ok() || years == 0) return std::nullopt;
    int64_t micros = microseconds{sys_days{date}.time_since_epoch()}.count();
    bool has_zone = false;
    if (take('T') || take(' ')) {
      micros += time_of_day();
      has_zone = !rest_.empty();
      micros -= zone_seconds() * micros_per_second;
    } else {
      micros += microseconds{days{1}}.count() - 1;  // JB4
    }
    if (!is_good_ || !rest_.empty()) return std::nullopt;
    return has_zone || !to_utc ? micros : to_utc(micros);
  }

 private:
  int64_t time_of_day() {
    int64_t seconds = int64_t{3600} * digits(2, 23);
    seconds += int64_t{60} * (expect(':') ? digits(2, 59) : 0);
    if (!take(':')) return seconds * micros_per_second;
    int64_t micros = (seconds + digits(2, 60)) * micros_per_second;
    if (!take('.')) return micros;
    for (int64_t place = micros_per_second / 10; is_at_digit(); place /= 10) micros += place * digits(1, 9);
    return micros;
  }

  int64_t zone_seconds() {
    if (rest_.starts_with(" +") || rest_.starts_with(" -")) take(' ');
    const int64_t sign = take('+') ? 1 : take('-') ? -1 : 0;
    if (sign == 0) return take('Z'), 0;
    const int64_t hours = digits(2, 15);
    return sign * (3600 * hours + int64_t{60} * (take(':') || is_at_digit() ? digits(2, 59) : 0));
  }

  bool is_at_digit() const { return !rest_.empty() && rest_.front() >= '0' && rest_.front() <= '9'; }
  bool take(char c) {
    const bool is_there = rest_.starts_with(c);
    rest_.remove_prefix(is_there ? 1 : 0);
    return is_there;
  }
  bool expect(char c) { return is_good_ = is_good_ && take(c); }
  int digits(int count, int most) {
    int number = 0;
    for (; count > 0 && is_at_digit(); --count, rest_.remove_prefix(1)) number = 10 * number + (rest_.front() - '0');
    is_good_ = is_good_ && count == 0 && number <= most;
    return number;
  }

  std::string_view rest_;
  bool is_good_ = true;
};

Result<void> check_expiry_type(const Column& column, const ExpiryRule& rule) {
  if (rule.ticks_per_second == 0 && (column.affinity == Affinity::integer || column.affinity == Affinity::real))
    return fail(Code::refused, "column " + column.name + " holds numbers, and the rule does not say their unit",
                "add IN UNIX SECONDS, MILLISECONDS or MICROSECONDS");
  if (rule.ticks_per_second != 0 && column.affinity == Affinity::text)
    return fail(Code::refused, "column " + column.name + " holds texts, not Unix times", "leave out IN UNIX");
  return {};
}

}  // namespace

std::string ExpiryRule::text() const {
  const TimeUnit& unit = *std::ranges::find_if(age_units, [&](const TimeUnit& one) { return age.count() % one.size == 0; });
  const int64_t count = age.count() / unit.size;
  const auto* const ticks = std::ranges::find(tick_units, ticks_per_second, &TimeUnit::size);
  return fmt::format("{} {}{}", count, unit.name, count == 1 ? "" : "s") +
         (ticks == tick_units.end() ? "" : fmt::format("{}{}", unix_mark, ticks->name));
}

std::string ExpiryRule::stored_text() const {
  return awaited == 0 ? text() : fmt::format("{}{}{}", text(), awaiting_mark, awaited);
}

int64_t ExpiryRule::number_min() const { return unix_seconds_min * ticks_per_second; }

std::optional<int64_t> ExpiryRule::time_of(const ValueView& value, const LocalToUtc& to_utc) const {
  if (ticks_per_second == 0) {
    const auto* const text = std::get_if<std::string_view>(&value);
    return text != nullptr ? TimeReader{*text}.unix_micros(to_utc) : std::nullopt;
  }
  const auto* const integer = std::get_if<int64_t>(&value);
  const auto* const real = std::get_if<double>(&value);
  const double ticks = integer != nullptr ? static_cast<double>(*integer) : real != nullptr ? *real : 0;
  const double seconds = ticks / static_cast<double>(ticks_per_second);
  if (seconds < unix_seconds_min || seconds >= unix_seconds_max) return std::nullopt;
  return static_cast<int64_t>(seconds * micros_per_second);
}

Result<ExpiryRule> parse_expiry_rule(std::string_view text) {
  std::string lower = to_lower(text);
  ExpiryRule rule;
  if (const size_t mark = lower.find(awaiting_mark); mark != std::string::npos) {
    const char* const end = lower.data() + lower.size();
    const auto read = std::from_chars(lower.data() + mark + awaiting_mark.size(), end, rule.awaited);
    if (read.ec != std::errc{} || read.ptr != end)
      return fail(Code::usage, "a rule awaits a whole number of foreign keys and triggers");
    lower.resize(mark);
  }
  const size_t age_size = std::min(lower.find(unix_mark), lower.size());
  if (age_size < lower.size()) {
    const auto* const ticks = std::ranges::find(tick_units, lower.substr(age_size + unix_mark.size()), &TimeUnit::name);
    if (ticks == tick_units.end()) return fail(Code::usage, "Unix times are in SECONDS, MILLISECONDS or MICROSECONDS");
    rule.ticks_per_second = ticks->size;
  }
  int64_t count = -1;
  std::string_view name{std::from_chars(lower.data(), lower.data() + age_size, count).ptr, lower.data() + age_size};
  if (name.starts_with(' ')) name.remove_prefix(1);
  const auto* const unit = std::ranges::find_if(age_units, [&](const TimeUnit& one) {
    return name == one.name || name == one.name.substr(0, 1) || name == std::string{one.name} + "s";
  });
  if (unit == age_units.end() || count < 0 || count > expiry_seconds_max / unit->size)
    return fail(Code::usage, "'" + std::string{text.substr(0, age_size)} + "' is no age",
                "write a whole number of seconds, minutes, hours, days or weeks, such as '30 days'");
  rule.age = std::chrono::seconds{count * unit->size};
  return rule;
}

bool is_time_in_any_form(const ValueView& value) {
  ValueView number = value;
  if (const auto* const text = std::get_if<std::string_view>(&value)) {
    int64_t digits = 0;
    if (std::from_chars(text->data(), text->data() + text->size(), digits).ec == std::errc{}) number = digits;
  }
  const auto is_in = [&](const TimeUnit& unit) {
    return ExpiryRule{.column = {}, .ticks_per_second = unit.size}.time_of(number).has_value();
  };
  return ExpiryRule{}.time_of(value) || std::ranges::any_of(tick_units, is_in);
}

Result<void> check_expiry_retype(std::span<const ExpiryRule> rules, const Column& column, std::string_view type,
                                 Affinity affinity) {
  const auto names_dates = [](const std::string& name) { return name.starts_with("date") || name.starts_with("time"); };
  const bool becomes_date = names_dates(to_lower(type)) && !names_dates(to_lower(column.type));
  Column after = column;
  after.affinity = becomes_date ? Affinity::text : affinity;
  for (const ExpiryRule& rule : rules) {
    if (rule.column != column.name || check_expiry_type(after, rule)) continue;
    return fail(Code::refused,
                fmt::format("rows expire by column {} after {}, which does not fit its new type", column.name, rule.text()),
                "remove the rule by EXPIRE NEVER, change the type, and set a new rule");
  }
  return {};
}

/// A name alone gets NULL, which says nothing: a comment behind the definition would stay there when SQLite adds or drops a column.
Result<std::string> with_expiry_rule(std::string_view create, const Column& column, std::string_view text) {
  std::string comment;
  if (!text.empty()) {
    const auto rule = parse_expiry_rule(text);
    if (!rule) return std::unexpected(rule.error());
    if (auto fits = check_expiry_type(column, *rule); !fits) return std::unexpected(fits.error());
    comment = fmt::format(" {}{} */", expiry_begin, rule->stored_text());
  }
  const ParsedStatement s = parse_statement(create);
  std::string out{create};
  const TokenSpan definition = column_definition(s, column.name);
  if (const std::string_view there = find_mark(s.cut(definition), expiry_begin); !there.empty()) {
    const auto begin = static_cast<size_t>(there.data() - s.text.data());
    const size_t space = create[begin - 1] == ' ' && create[begin + there.size()] == ' ' ? 1 : 0;
    return out.replace(begin - space, there.size() + space, comment.empty() && space == 0 ? " " : comment);
  }
  if (comment.empty() || definition.empty()) return out;
  return out.insert(s.tokens[definition.first].end(), comment + (definition.first + 1 == definition.last ? " NULL" : ""));
}

}  // namespace ddb::sql
