#include "shell/written_value.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <charconv>
#include <limits>
#include <optional>
#include <span>
#include <utility>

#include "shell/written_date.hpp"
#include "shell/written_number.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::shell {

namespace {

using codec::Value;
using Written = WrittenValue::Kind;

constexpr std::string_view cell_blanks = " \t\r\n";

std::string_view without_blanks(std::string_view text) {
  const size_t begin = std::min(text.find_first_not_of(cell_blanks), text.size());
  return text.substr(begin, text.find_last_not_of(cell_blanks) + 1 - begin);
}

bool has_any(std::string_view type, std::span<const std::string_view> words) {
  return std::ranges::any_of(words, [&](std::string_view word) { return type.contains(word); });
}

std::optional<bool> truth_of(std::string_view word, std::span<const std::string_view> yes, std::span<const std::string_view> no) {
  const std::string given = sql::to_lower(word);
  if (std::ranges::find(yes, given) != yes.end()) return true;
  if (std::ranges::find(no, given) != no.end()) return false;
  return std::nullopt;
}

/// In a column that is for numbers.
std::optional<bool> plain_truth(std::string_view word) {
  constexpr std::string_view yes[] = {"true"};
  constexpr std::string_view no[] = {"false"};
  return truth_of(word, yes, no);
}

/// In one that is for nothing else (PostgreSQL 15 documentation, section 8.6).
std::optional<bool> any_truth(std::string_view word) {
  constexpr std::string_view yes[] = {"true", "t", "yes", "y", "on", "1"};
  constexpr std::string_view no[] = {"false", "f", "no", "n", "off", "0"};
  return truth_of(word, yes, no);
}

struct Number {
  Value value;
  bool rounded = false;  // a whole number that has lost digits
};

/// A whole number that 64 bits cannot hold, as SQL takes it.
Number large_number(std::string_view text, double value) {
  const bool minus = text.starts_with('-');
  const std::string_view digits = text.substr(std::min(text.find_first_not_of("-0"), text.size()));
  return {value, fmt::format("{:.0f}", value) != (minus ? "-" : "") + std::string{digits}};
}

/// The number that a text is to SQL (look_of). One beyond all reals is infinite, as to SQLite; one that is too small is zero.
Number number_in(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  const char* const end = text.data() + text.size();
  const bool whole = text.find_first_of(".eE") == std::string_view::npos;
  int64_t integer = 0;
  if (whole && std::from_chars(text.data(), end, integer).ec == std::errc{}) return {integer};
  double real = 0;
  if (std::from_chars(text.data(), end, real).ec == std::errc::result_out_of_range) {
    const bool small = text.contains("e-") || text.contains("E-");
    real = small ? 0 : std::numeric_limits<double>::infinity();
    return {text.starts_with('-') ? -real : real};
  }
  return whole ? large_number(text, real) : Number{real};
}

/// Nobody can tell it from the number: SQL prints just this text.
std::optional<Value> printed_number(std::string_view text) {
  if (text.empty() || text.size() > 30 || !std::string_view{"-0123456789"}.contains(text.front()) ||
      look_of(text) == NumberLook::text)
    return std::nullopt;
  Number number = number_in(text);
  if (const auto* integer = std::get_if<int64_t>(&number.value))
    return fmt::format("{}", *integer) == text ? std::optional{std::move(number.value)} : std::nullopt;
  const auto* const real = std::get_if<double>(&number.value);
  char shown[40];
  sqlite3_snprintf(sizeof shown, shown, "%!.15g", *real);
  const bool same = (text == shown || text == fmt::format("{}", *real)) && text.find_first_of(".e") != std::string_view::npos;
  return same ? std::optional{std::move(number.value)} : std::nullopt;
}

ColumnValue any_value(WrittenValue written, const NumberStyle& style) {
  const bool unclear = (style.semicolons || style.decimal == ',') && written.text.contains('.');
  if (written.kind == Written::word && !unclear) {
    if (auto number = printed_number(written.text)) return {*std::move(number)};
  }
  if (written.kind == Written::literal) {
    if (const auto truth = plain_truth(written.text)) return {int64_t{*truth}};
    if (Number number = number_in(written.text); !number.rounded) return {std::move(number.value)};
  }
  return {std::move(written.text)};
}

/// "+007.50" as decimal numbers are stored: "7.50".
std::string plain_decimal(std::string_view text) {
  const bool minus = text.starts_with('-');
  if (minus || text.starts_with('+')) text.remove_prefix(1);
  while (text.size() > 1 && text[0] == '0' && sql::is_digit(text[1])) text.remove_prefix(1);
  return (minus ? "-" : "") + std::string{text};
}

ColumnValue number_value(ColumnKind kind, std::string_view text) {
  if (kind == ColumnKind::decimal) return {plain_decimal(text)};
  Number number = number_in(text);
  const auto* const integer = std::get_if<int64_t>(&number.value);
  constexpr int64_t exact_max = int64_t{1} << 53;
  const bool loses = kind == ColumnKind::real && integer != nullptr && (*integer > exact_max || *integer < -exact_max) &&
                     fmt::format("{:.0f}", static_cast<double>(*integer)) != fmt::format("{}", *integer);
  return {std::move(number.value), number.rounded || loses ? ColumnValue::Doubt::rounded : ColumnValue::Doubt::none};
}

}  // namespace

bool WrittenValue::says_something() const {
  return kind == Written::blob || (kind != Written::nothing && text.find_first_not_of(cell_blanks) != std::string::npos);
}

ColumnKind kind_of(const sql::Column& column) {
  constexpr std::string_view others[] = {"interval", "json",  "uuid", "guid",  "inet", "cidr",
                                         "mac",      "range", "xml",  "point", "geom", "[]"};
  constexpr std::string_view texts[] = {"string", "enum"};
  const std::string type = sql::to_lower(column.type);
  if (sql::is_decimal_column(column) || type.starts_with("numeric text")) return ColumnKind::decimal;
  if (column.affinity == sql::Affinity::text || has_any(type, texts)) return ColumnKind::text;
  if (column.affinity == sql::Affinity::blob) return ColumnKind::any;
  if (type.contains("bool")) return ColumnKind::boolean;
  if (has_any(type, others)) return ColumnKind::other;
  if (type.contains("date") || type.contains("time")) return ColumnKind::date;
  return column.affinity == sql::Affinity::real ? ColumnKind::real : ColumnKind::number;
}

ColumnValue value_in(ColumnKind kind, WrittenValue written, const NumberStyle& style) {
  using enum ColumnValue::Doubt;
  if (written.kind == Written::nothing) return {};
  if (written.kind == Written::blob) return {codec::Blob{std::move(written.text)}};
  if (kind == ColumnKind::text) return {std::move(written.text)};
  if (kind == ColumnKind::any) return any_value(std::move(written), style);
  const std::string_view text = without_blanks(written.text);
  if (text.empty()) return {};
  if (kind == ColumnKind::date) {
    const bool plain = is_plain_date_or_time(written.text);
    return {value_in(ColumnKind::other, std::move(written), style).value, plain ? none : no_date};
  }
  if (const auto truth = kind == ColumnKind::boolean ? any_truth(text)
                         : kind == ColumnKind::other ? std::nullopt
                                                     : plain_truth(text))
    return {kind == ColumnKind::decimal ? Value{std::string{*truth ? "1" : "0"}} : Value{int64_t{*truth}}};
  const bool literal = written.kind == Written::literal;  // it has one meaning
  if (style.decimal != '\0' && !literal && kind != ColumnKind::other) {
    if (const auto number = number_of(text, style.decimal)) return number_value(kind, *number);
  }
  const NumberLook look = look_of(text);
  const bool thousands = look == NumberLook::thousands && style.semicolons && !literal && kind != ColumnKind::other;
  if (!thousands && (look == NumberLook::number || look == NumberLook::thousands)) return number_value(kind, text);
  if (kind == ColumnKind::other) return {std::move(written.text)};
  if (kind == ColumnKind::boolean) return {std::move(written.text), no_boolean};
  if (thousands || look == NumberLook::otherwise) return {std::move(written.text), two_numbers};
  return {std::move(written.text), no_number};
}

}  // namespace ddb::shell
