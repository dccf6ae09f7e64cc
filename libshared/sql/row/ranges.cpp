#include "sql/row/ranges.hpp"

#include <sqlite3.h>

#include <array>
#include <charconv>
#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "codec/decimal_order.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/row/year_rank.hpp"

namespace ddb::sql {

namespace {

/// A place between the values of a type: just below one, just above it, or beyond all.
struct RangeCut {
  std::optional<std::string> value;  // of a date, its number of days
  bool above = false;
};

/// All between two cuts.
struct StoredRange {
  bool numbers = false;
  RangeCut lower = {};
  RangeCut upper = {};

  int compare(const RangeCut& a, const RangeCut& b) const {
    const auto beyond = [](const RangeCut& cut) { return cut.value ? 0 : cut.above ? 1 : -1; };
    if (!a.value || !b.value) return beyond(a) - beyond(b);
    const int order = numbers ? codec::compare_decimals(*a.value, *b.value) : a.value->compare(*b.value);
    return order != 0 ? order : int{a.above} - int{b.above};
  }
  bool empty() const { return compare(lower, upper) >= 0; }
};

/// Takes a number and what follows it from the front of the text.
template <class Number>
bool take_counted(std::string_view& text, Number& number, std::string_view follows) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  text.remove_prefix(static_cast<size_t>(end - text.data()));
  if (error != std::errc{} || !text.starts_with(follows)) return false;
  text.remove_prefix(follows.size());
  return true;
}

std::optional<int64_t> counted_end(std::string_view text, bool is_date) {
  int64_t whole = 0;
  if (!is_date) return take_counted(text, whole, "") && text.empty() ? std::optional{whole} : std::nullopt;
  constexpr int64_t cycle_years = 400, cycle_days = 146'097;  // after which the calendar repeats; chrono's years have 16 bits
  text = without_rank(text);
  int32_t year = 0;
  uint8_t month = 0, day = 0;
  if (!take_counted(text, year, "-") || !take_counted(text, month, "-") || !take_counted(text, day, "")) return std::nullopt;
  const int64_t counted = text == " BC" ? int64_t{1} - year : year;
  const std::chrono::year_month_day date{std::chrono::year{static_cast<int>(counted % cycle_years)}, std::chrono::month{month},
                                         std::chrono::day{day}};
  if (!date.ok() || (!text.empty() && text != " BC")) return std::nullopt;
  return std::chrono::sys_days{date}.time_since_epoch().count() + counted / cycle_years * cycle_days;
}

/// The end that begins at `at`, without its quotes; `at` is then at the first of `closing` behind it.
std::optional<std::string> written_end(std::string_view text, size_t& at, std::string_view closing) {
  const size_t begin = at;
  std::string value;
  for (bool quoted = false; at < text.size() && (quoted || !closing.contains(text[at])); ++at) {
    if ((text[at] == '\\' && at + 1 < text.size()) || (quoted && text.substr(at, 2) == "\"\"")) value += text[++at];
    else if (text[at] == '"') quoted = !quoted;
    else value += text[at];
  }
  return at == begin ? std::nullopt : std::optional{value};
}

Result<StoredRange> stored_range(std::string_view type, std::string_view text) {
  const bool dates = type == "daterange", counted = dates || type == "int4range" || type == "int8range";
  StoredRange out{.numbers = counted || type == "numrange"};
  if (equal_nocase(text, "empty")) return out;
  const auto malformed = [&] {
    return fail(SqlState::invalid_text_representation, "malformed range literal: \"" + std::string{text} + "\"");
  };
  size_t at = 1;
  out.lower.value = written_end(text, at, ",");
  out.upper.value = written_end(text, ++at, ")]");
  if (at + 1 != text.size() || (text.front() != '[' && text.front() != '(')) return malformed();
  std::array<std::optional<int64_t>, 2> counts;
  for (size_t i = 0; RangeCut* const cut : {&out.lower, &out.upper}) {
    std::optional<int64_t>& count = counts[i++];
    if (cut->value && (type == "tsrange" || type == "tstzrange")) cut->value = with_rank(*cut->value);
    if (!counted || !cut->value || (dates && cut->value->ends_with("infinity"))) continue;
    if (count = counted_end(*cut->value, dates); !count) return malformed();
    cut->value = std::to_string(*count);
  }
  if (out.lower.value && out.upper.value && out.compare(out.lower, out.upper) > 0)
    return fail(SqlState::data_exception, "range lower bound must be less than or equal to range upper bound");
  out.lower.above = out.lower.value && text.front() == '(';
  out.upper.above = !out.upper.value || text.back() == ']';
  for (size_t i = 0; RangeCut* const cut : {&out.lower, &out.upper})  // nothing is between a whole number and the next
    if (const auto count = counts[i++]; count && cut->above && *count < INT64_MAX) *cut = {std::to_string(*count + 1)};
  return out;
}

std::string range_argument(sqlite3_value* value) {
  const unsigned char* const text = sqlite3_value_text(value);
  return text == nullptr ? "" : reinterpret_cast<const char*>(text);
}

void give_range_of(sqlite3_context* context, int, sqlite3_value** arguments) {
  const auto end = [](sqlite3_value* value) {
    return sqlite3_value_type(value) == SQLITE_NULL ? "" : quote_name(range_argument(value));
  };
  const std::string bounds = range_argument(arguments[3]);
  if (bounds.size() != 2) return set_error(context, {SqlState::syntax_error, "invalid range bound flags"});
  const std::string text = bounds[0] + end(arguments[1]) + "," + end(arguments[2]) + bounds[1];
  if (const auto range = stored_range(range_argument(arguments[0]), text); !range) return set_error(context, range.error());
  set_result(context, std::string_view{text});
}

void give_relation(sqlite3_context* context, int, sqlite3_value** arguments) {
  if (sqlite3_value_type(arguments[1]) == SQLITE_NULL || sqlite3_value_type(arguments[3]) == SQLITE_NULL) return;
  const std::string type = range_argument(arguments[0]), symbol = range_argument(arguments[2]);
  const auto a = stored_range(type, range_argument(arguments[1])), b = stored_range(type, range_argument(arguments[3]));
  if (!a || !b) return set_error(context, (a ? b : a).error());
  const bool both = !a->empty() && !b->empty();
  const int before = a->compare(a->upper, b->lower), behind = a->compare(b->upper, a->lower);
  const bool equal = both ? a->compare(a->lower, b->lower) == 0 && a->compare(a->upper, b->upper) == 0 : a->empty() == b->empty();
  sqlite3_result_int(context, symbol == "&&"    ? both && before > 0 && behind > 0
                              : symbol == "-|-" ? both && (before == 0 || behind == 0)
                                                : equal == (symbol == "="));
}

}  // namespace

RangeEnds written_ends(std::string_view range) {
  size_t at = 1;
  RangeEnds ends;
  ends.lower = written_end(range, at, ",");
  ends.upper = written_end(range, ++at, ")]");
  return at + 1 == range.size() ? ends : RangeEnds{};
}

void add_range_functions(sqlite3* db) {
  constexpr int flags = SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS;
  sqlite3_create_function_v2(db, "range_of", 4, flags, nullptr, give_range_of, nullptr, nullptr, nullptr);
  sqlite3_create_function_v2(db, "ranges_relate", 4, flags, nullptr, give_relation, nullptr, nullptr, nullptr);
}

}  // namespace ddb::sql
