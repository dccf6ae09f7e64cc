#include "shell/column_type.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "base/text.hpp"
#include "shell/layout.hpp"
#include "shell/written_number.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::shell {

namespace {

constexpr size_t number_bytes_max = 400;  // 1e-308 without an exponent
constexpr size_t shown_bytes_max = 40;

/// Of a number as SQL writes it: "0.0250e3" has "25".
std::string significant_digits(std::string_view number) {
  std::string digits;
  for (const char c : number.substr(0, number.find_first_of("eE")))
    if (sql::is_digit(c) && (c != '0' || !digits.empty())) digits += c;
  digits.erase(digits.find_last_not_of('0') + 1);
  return digits;
}

/// The shortest text of the real has the same digits.
bool real_keeps(double real, std::string_view number) {
  return std::isfinite(real) && significant_digits(fmt::format("{}", real)) == significant_digits(number);
}

/// As postal codes and telephone numbers begin.
bool begins_as_code(std::string_view text) {
  if (text.starts_with('+')) return text.find_first_of(".,") == std::string_view::npos;
  if (text.starts_with('-')) text.remove_prefix(1);
  return text.size() > 1 && text[0] == '0' && sql::is_digit(text[1]);
}

enum class Needs : uint8_t { integer, long_integer, real, decimal_mark, text };

Needs needs_of(const WrittenValue& value, const NumberStyle& style) {
  const std::string_view text = trimmed(value.text, space_or_tab);
  if (text.size() > number_bytes_max || begins_as_code(text)) return Needs::text;
  const bool literal = value.kind == WrittenValue::Kind::literal;
  const auto number = number_of(text, literal || style.decimal == '\0' ? '.' : style.decimal);
  const ColumnValue made = value_in(ColumnKind::number, value, style);
  if (made.doubt == ColumnValue::Doubt::two_numbers && style.decimal == '\0') return Needs::decimal_mark;
  if (!number || made.doubt != ColumnValue::Doubt::none) return Needs::text;
  if (const auto* const integer = std::get_if<int64_t>(&made.value))
    return real_keeps(static_cast<double>(*integer), *number) ? Needs::integer : Needs::long_integer;
  const auto* const real = std::get_if<double>(&made.value);
  const bool whole = number->find_first_of(".e") == std::string::npos;  // and beyond 64 bits
  return real != nullptr && !whole && real_keeps(*real, *number) ? Needs::real : Needs::text;
}

}  // namespace

void ColumnType::see(const WrittenValue& value, size_t line, const NumberStyle& style, bool typed) {
  using Written = WrittenValue::Kind;
  const bool is_text = value.kind == Written::blob || (typed && value.kind == Written::text);
  if (!is_text && !value.says_something()) return;
  const Needs needs = is_text ? Needs::text : needs_of(value, style);
  const bool ambiguous = needs == Needs::decimal_mark, text = ambiguous || needs == Needs::text;
  ++(text ? texts_ : numbers_);
  ambiguous_ += ambiguous ? 1 : 0;
  fractions_ = fractions_ || needs == Needs::real;
  if (text && text_.line == 0) text_ = {line, value.text.substr(0, shown_bytes_max), ambiguous};
  if (needs == Needs::long_integer && long_integer_.line == 0) long_integer_ = {line, value.text};
  if (typed || style.decimal != '\0') return;
  const char mark = sure_decimal_mark(trimmed(value.text, space_or_tab));
  commas_ = commas_ || mark == ',';
  points_ = points_ || mark == '.';
  if (needs == Needs::real && thousands_.line == 0 && look_of(trimmed(value.text, space_or_tab)) == NumberLook::thousands)
    thousands_ = {line, value.text, true};
}

void ColumnType::compare_with(std::span<const ColumnType> all) {
  if (doubt().line == 0) return;
  if (std::ranges::any_of(all, &ColumnType::commas_)) {
    texts_ = ambiguous_ = 1;
    text_ = thousands_;
  }
  points_ = std::ranges::any_of(all, [](const ColumnType& one) { return one.points_ && one.texts_ == 0; });
}

std::string_view ColumnType::declaration() const {
  if (numbers_ == 0 || texts_ > 0) return "TEXT";
  if (!fractions_) return "INTEGER";
  return long_integer_.line == 0 ? "REAL" : "TEXT";
}

ColumnType::Exception ColumnType::exception() const {
  if (numbers_ + ambiguous_ <= texts_ - ambiguous_ || declaration() != "TEXT") return {};
  return texts_ > 0 ? text_ : long_integer_;
}

}  // namespace ddb::shell
