// Values by patterns and back: format(), to_char() of numbers, to_number(), to_date() and to_timestamp() (PostgreSQL 15, sections 9.4.1, 9.8).
#include <algorithm>
#include <cmath>

#include "pg/function/call.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/number_pattern.hpp"
#include "pg/type/numbers.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/time_pattern.hpp"
#include "pg/type/utf8.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

namespace {

/// format('%s %I %L', ...), with %2$s, %-10s and %*s.
void give_formatted(const Call& call, std::string_view pattern, const std::optional<Array>& values) {
  const auto count = values ? std::ssize(*values) : 0;
  const auto argument = [&](int place) -> const auto& { return (*values)[static_cast<size_t>(place - 1)]; };
  std::string out;
  int next = 1;
  const auto number = [](std::string_view& from) {
    return number_in<int>("0" + std::string{take_while(from, sql::is_digit)}).value_or(INT32_MAX);
  };
  const auto take_place = [&] {  // zero: none is written
    std::string_view behind = pattern;
    const int place = number(behind);
    return place > 0 && take_prefix(behind, "$") ? (pattern = behind, place) : 0;
  };
  while (out += take_while(pattern, [](char c) { return c != '%'; }), take_prefix(pattern, "%")) {
    if (take_prefix(pattern, "%")) {
      out += '%';
      continue;
    }
    const int place = take_place();
    bool left = !take_while(pattern, [](char c) { return c == '-'; }).empty();
    int64_t given = 0;
    if (take_prefix(pattern, "*")) {
      const int from = take_place();
      if (from > 0) next = from;
      if (next > count) return call.fail(SqlState::invalid_parameter_value, "too few arguments for format()");
      if (argument(next) && !call.take(integer_value(std::string_view{*argument(next)}, oid::int4), given)) return;
      left = left || given < 0, ++next;
    } else {
      given = number(pattern);
    }
    const auto width = static_cast<size_t>(std::abs(given));
    const char type = pattern.empty() ? '\0' : pattern.front();
    if (!take_one_of(pattern, "sIL"))
      return call.fail(SqlState::invalid_parameter_value, "unrecognized format() type specifier: %s, %I and %L are known");
    const int at = place > 0 ? place : next;
    if (at > count) return call.fail(SqlState::invalid_parameter_value, "too few arguments for format()");
    next = at + 1;
    if (type == 'I' && !argument(at))
      return call.fail(SqlState::null_value_not_allowed, "null values cannot be formatted as an SQL identifier");
    const std::string value = argument(at).value_or("");
    const std::string text = type == 'L'   ? (!argument(at) ? "NULL" : shown_literal(value))
                             : type == 'I' ? shown_identifier(value)
                                           : value;
    const auto letters = static_cast<size_t>(characters_in(text));
    const std::string space(width > letters ? std::min(width - letters, result_bytes_max) : 0, ' ');
    out += left ? text + space : space + text;
  }
  call.give(out);
}
void format(const Call& call, std::string_view pattern) { give_formatted(call, pattern, call.texts(1)); }

/// to_char(1234.5, '9,999.99'). The third argument says that it is a float4.
SqlResult<std::string> number_text(const Call& call, std::string_view text, std::string_view format) {
  const bool scientific = sql::to_lower(format).contains("eeee");  // where integers count as float8
  const auto number = Decimal::of(text);
  const bool binary = call.type(0) == SQLITE_FLOAT || (call.type(0) == SQLITE_INTEGER && scientific);
  if (binary ? !std::isfinite(call.real(0)) : !number)
    return number_by_pattern(infinity_named(text).value_or(NAN), format, call.count() > 2 ? 6 : binary ? 15 : 0);
  return binary ? number_by_pattern(call.real(0), format, call.count() > 2 ? 6 : 15) : number_by_pattern(*number, format);
}

void text_number(const Call& call, std::string_view text, std::string_view format) {
  if (!format.empty()) call.give(read_number_by_pattern(text, format));
}

template <bool date>
SqlResult<std::string> read_moment(const Call& call, std::string_view text, std::string_view format) {
  const auto read = read_time_by_pattern(text, format);
  if (!read) return std::unexpected(read.error());
  const int64_t moment = read->ahead ? read->wall - int64_t{*read->ahead} * 1'000'000 : call.zone().to_moment(read->wall);
  return or_refusal(date ? date_text(day_of(read->wall)) : timestamp_text(moment, true), SqlState::datetime_field_overflow,
                    "timestamp out of range");
}

}  // namespace

constinit const FunctionList format_functions{
    Function{"pg_format_array", 2, entry<give_formatted>}, Function{"pg_format", entry<format>},
    Function{"pg_number_text", -1, entry<number_text>},    Function{"to_number", strict<text_number>},
    Function{"to_date", strict<read_moment<true>>},        Function{"to_timestamp", 2, strict<read_moment<false>>},
};

}  // namespace ddb::pg
