// Values by patterns and back: format(), to_char() of numbers, to_number(), to_date() and to_timestamp() (PostgreSQL 15, sections 9.4.1, 9.8).
#include <algorithm>
#include <array>
#include <cmath>

#include "pg/function/call.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/number_pattern.hpp"
#include "pg/type/time_pattern.hpp"
#include "pg/type/utf8.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

namespace {

size_t letters_of(std::string_view text) {
  return static_cast<size_t>(std::ranges::count_if(text, [](char c) { return (c & 0xc0) != 0x80; }));
}

/// format('%s %I %L', ...), with %2$s and %-10s.
void format(const Call& call) {
  if (call.null(0)) return;
  const std::string pattern = call.text(0);
  std::string out;
  int next = 1;
  for (size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i] != '%') {
      out += pattern[i];
      continue;
    }
    const auto number = [&] {
      int value = 0;
      for (; i < pattern.size() && sql::is_digit(pattern[i]) && value < 1'000'000; ++i) value = value * 10 + (pattern[i] - '0');
      return value;
    };
    if (++i < pattern.size() && pattern[i] == '%') {
      out += '%';
      continue;
    }
    const size_t begin = i;
    int place = number();
    if (place > 0 && i < pattern.size() && pattern[i] == '$') ++i;
    else place = 0, i = begin;
    const bool left = i < pattern.size() && pattern[i] == '-';
    if (left) ++i;
    if (i < pattern.size() && pattern[i] == '*') return call.fail(refuse("0A000", "a width of * is not supported").error());
    const auto width = static_cast<size_t>(number());
    const char type = i < pattern.size() ? pattern[i] : '\0';
    if (type != 's' && type != 'I' && type != 'L')
      return call.fail("unrecognized format() type specifier: %s, %I and %L are known");
    const int at = place > 0 ? place : next;
    next = at + 1;
    if (at >= call.count()) return call.fail("too few arguments for format()");
    if (type == 'I' && call.null(at)) return call.fail("null values cannot be formatted as an SQL identifier");
    const std::string value = call.text(at);
    const std::string text = type == 'L'   ? (call.null(at) ? "NULL" : shown_literal(value))
                             : type == 'I' ? shown_identifier(value)
                                           : value;
    const size_t letters = letters_of(text);
    const std::string space(width > letters ? std::min(width - letters, result_bytes_max) : 0, ' ');
    out += left ? text + space : space + text;
  }
  call.give(out);
}

/// to_char(1234.5, '9,999.99'). The third argument says that it is a float4.
void number_text(const Call& call) {
  if (call.null(0) || call.null(1)) return;
  const std::string format = call.text(1);
  const bool scientific = sql::to_lower(format).contains("eeee");  // where integers count as float8
  const auto number = Decimal::of(call.text(0));
  const bool binary = call.type(0) == SQLITE_FLOAT || (call.type(0) == SQLITE_INTEGER && scientific);
  if (binary ? !std::isfinite(call.real(0)) : !number) return call.fail("to_char() of NaN and infinities is not supported");
  const auto out =
      binary ? number_by_pattern(call.real(0), format, call.count() > 2 ? 6 : 15) : number_by_pattern(*number, format);
  out ? call.give(*out) : call.fail(out.error().error.message);
}

void text_number(const Call& call) {
  if (call.text(1).empty()) return;
  const auto number = read_number_by_pattern(call.text(0), call.text(1));
  number ? call.give(*number) : call.fail(number.error().error.message);
}

template <bool date>
void read_moment(const Call& call) {
  const auto read = read_time_by_pattern(call.text(0), call.text(1));
  if (!read) return call.fail(read.error().error.message);
  const Zone& zone = call.environment().settings->zone();
  const int64_t moment = date          ? read->wall
                         : read->ahead ? read->wall - int64_t{*read->ahead} * 1'000'000
                                       : zone.to_moment(read->wall);
  const auto text = date ? date_text(day_of(moment)) : timestamp_text(moment, true);
  text ? call.give(*text) : call.fail("timestamp out of range");
}

constexpr std::array by_patterns{
    Function{"pg_format", entry<format>},
    Function{"pg_number_text", -1, entry<number_text>},
    Function{"to_number", strict<text_number>},
    Function{"to_date", strict<read_moment<true>>},
    Function{"to_timestamp", 2, strict<read_moment<false>>},
};

}  // namespace

std::span<const Function> format_functions() { return by_patterns; }

}  // namespace ddb::pg
