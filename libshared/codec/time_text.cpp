#include "codec/time_text.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <string>
#include <utility>

namespace ddb::codec {

namespace {

using namespace std::chrono_literals;
using Millis = std::chrono::milliseconds;

struct NamedSpan {
  std::string_view name;
  Millis span;
};

constexpr NamedSpan time_span_units[] = {{"ms", 1ms},  {"millisecond", 1ms}, {"s", 1s},        {"sec", 1s}, {"second", 1s},
                                         {"m", 1min},  {"min", 1min},        {"minute", 1min}, {"h", 1h},   {"hr", 1h},
                                         {"hour", 1h}, {"d", 24h},           {"day", 24h},     {"w", 168h}, {"week", 168h}};
constexpr NamedSpan zone_abbreviations[] = {
    {"z", 0h},    {"utc", 0h},  {"gmt", 0h},   {"wet", 0h},   {"west", 1h},  {"bst", 1h},   {"cet", 1h},
    {"cest", 2h}, {"eet", 2h},  {"eest", 3h},  {"msk", 3h},   {"sast", 2h},  {"hkt", 8h},   {"jst", 9h},
    {"kst", 9h},  {"awst", 8h}, {"aest", 10h}, {"aedt", 11h}, {"nzst", 12h}, {"nzdt", 13h}, {"est", -5h},
    {"edt", -4h}, {"cdt", -5h}, {"mst", -7h},  {"mdt", -6h},  {"pst", -8h},  {"pdt", -7h}};
constexpr std::array<std::string_view, 12> english_months{"january", "february", "march",     "april",   "may",      "june",
                                                          "july",    "august",   "september", "october", "november", "december"};
constexpr std::array<std::string_view, 7> english_weekdays{"monday", "tuesday",  "wednesday", "thursday",
                                                           "friday", "saturday", "sunday"};

constexpr std::string_view time_blanks = " \t\r\n";

class TimeScanner {
 public:
  explicit TimeScanner(std::string_view text) : rest_{text} {}

  /// Skips blanks. False at the end of the text.
  bool more() {
    take(time_blanks);
    return !rest_.empty();
  }
  bool accept(char c) {
    const bool found = rest_.starts_with(c);
    rest_.remove_prefix(found ? 1 : 0);
    return found;
  }
  std::string_view digits() { return take("0123456789"); }
  std::string_view letters() { return take("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"); }

  /// Reads the decimals after a point.
  int64_t thousandths() { return value_of((std::string{digits()} + "000").substr(0, 3)); }

  /// Returns a number that no field can have if there are no digits, or too many.
  static int64_t value_of(std::string_view digits) {
    int64_t value = invalid;
    (void)std::from_chars(digits.data(), digits.data() + digits.size(), value);
    return std::min(value, invalid);
  }
  static constexpr int64_t invalid = 1'000'000'000'000;

 private:
  std::string_view take(std::string_view characters) {
    const std::string_view taken = rest_.substr(0, rest_.find_first_not_of(characters));
    rest_.remove_prefix(taken.size());
    return taken;
  }

  std::string_view rest_;
};

/// Takes the fields in any order, each at most once. Its private functions return false for bad input.
class DateTimeReader : TimeScanner {
 public:
  using TimeScanner::TimeScanner;

  std::optional<Millis> read() {
    if (more() && accept('@')) return unix_time();
    while (more())
      if (!field()) return std::nullopt;
    if (!year_ || !month_ || !day_ || *month_ > 12 || *day_ > 31) return std::nullopt;
    const auto date = std::chrono::year{static_cast<int>(*year_)} / static_cast<int>(*month_) / static_cast<int>(*day_);
    if (!date.ok()) return std::nullopt;
    return std::chrono::sys_days{date}.time_since_epoch() + clock_.value_or(0h) - zone_.value_or(0h);
  }

 private:
  static bool set(auto& field, auto value) { return !std::exchange(field, value).has_value(); }

  std::optional<Millis> unix_time() {
    const int64_t seconds = value_of(digits());
    const Millis time = seconds * 1s + (accept('.') ? Millis{thousandths()} : 0ms);
    return seconds == invalid || more() ? std::nullopt : std::optional{time};
  }

  bool field() {
    if (accept(',')) return true;
    if (accept('+')) return offset(1);
    if (accept('-')) return offset(-1);
    const std::string_view number = digits();
    if (number.empty()) return word(std::string{letters()});
    if (accept(':')) return time_of_day(value_of(number));
    if (number.size() != 4) return set(day_, value_of(number));
    for (const char separator : {'-', '/'})
      if (accept(separator))
        return set(year_, value_of(number)) && set(month_, value_of(digits())) && accept(separator) &&
               set(day_, value_of(digits()));
    return set(year_, value_of(number));
  }

  bool time_of_day(int64_t hours) {
    const int64_t minutes = value_of(digits());
    const bool has_seconds = accept(':');
    const int64_t seconds = has_seconds ? value_of(digits()) : 0;
    const Millis fraction = has_seconds && (accept('.') || accept(',')) ? Millis{thousandths()} : 0ms;
    return hours <= 24 && minutes < 60 && seconds <= 60 && set(clock_, hours * 1h + minutes * 1min + seconds * 1s + fraction);
  }

  bool offset(int sign) {
    const std::string_view number = digits();
    const bool is_compact = number.size() == 4;
    const int64_t hours = value_of(is_compact ? number.substr(0, 2) : number);
    const int64_t minutes = is_compact ? value_of(number.substr(2)) : accept(':') ? value_of(digits()) : 0;
    const int64_t seconds = accept(':') ? value_of(digits()) : 0;
    return clock_ && hours < 16 && minutes < 60 && seconds < 60 &&
           set(zone_, sign * (hours * 1h + minutes * 1min + seconds * 1s));
  }

  bool word(std::string name) {
    for (char& letter : name) letter |= 'a' ^ 'A';
    const auto is_meant = [&](std::string_view whole) { return name.size() >= 3 && whole.starts_with(name); };
    if (name == "t") return day_ && !clock_;
    if (name == "am" || name == "pm") {
      if (!clock_ || *clock_ >= 13h) return false;
      clock_ = *clock_ % 12h + (name == "pm" ? 12h : 0h);
      return true;
    }
    if (const auto* const month = std::ranges::find_if(english_months, is_meant); month != english_months.end())
      return set(month_, month - english_months.begin() + 1);
    if (const auto* const zone = std::ranges::find(zone_abbreviations, name, &NamedSpan::name);
        zone != std::end(zone_abbreviations))
      return zone_ == zone->span || set(zone_, zone->span);  // Go prints both: +0100 CET
    return std::ranges::any_of(english_weekdays, is_meant);
  }

  std::optional<int64_t> year_, month_, day_;
  std::optional<Millis> clock_, zone_;
};

}  // namespace

std::optional<Millis> parse_date_time(std::string_view text) { return DateTimeReader{text}.read(); }

std::optional<Millis> parse_time_span(std::string_view text) {
  constexpr Millis span_max = 100 * 366 * 24h;
  TimeScanner in{text};
  if (!in.more()) return std::nullopt;
  Millis sum{};
  while (in.more()) {
    const std::string_view whole = in.digits();
    const int64_t thousandths = in.accept('.') ? in.thousandths() : 0;
    const int64_t count = whole.empty() && thousandths > 0 ? 0 : TimeScanner::value_of(whole);
    std::string_view name = in.more() ? in.letters() : "";
    if (name.size() > 2 && name.ends_with('s')) name.remove_suffix(1);
    const auto* const unit = std::ranges::find(time_span_units, name, &NamedSpan::name);
    if (unit == std::end(time_span_units) || count == TimeScanner::invalid || count > (span_max - sum) / unit->span)
      return std::nullopt;
    const Millis part = count * unit->span + thousandths * unit->span / 1000;
    if (part == 0ms && thousandths > 0) return std::nullopt;  // callers may take zero for "no limit"
    sum += part;
  }
  return sum;
}

std::optional<Millis> parse_age(std::string_view text) {
  constexpr std::string_view ago = " ago";
  if (text.starts_with('-') && !text.starts_with("- ")) return parse_time_span(text.substr(1));
  return text.ends_with(ago) ? parse_time_span(text.substr(0, text.size() - ago.size())) : std::nullopt;
}

}  // namespace ddb::codec
