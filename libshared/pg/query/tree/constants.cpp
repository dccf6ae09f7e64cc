#include "pg/query/tree/constants.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "base/text.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg::queries {

namespace {

const Value& without_signs(const Value& value) {
  const bool has_sign = value.op == Op::prefix && (value.symbol == Operator::plus || value.symbol == Operator::minus);
  return has_sign || value.op == Op::parentheses ? without_signs(value.operands[0]) : value;
}

bool is_null_test(const Value& value, Operator test) {
  return value.op == Op::infix && value.symbol == test && value.operands[1].op == Op::null;
}

bool folds_to_zero(const Value& value);

/// The parser of a new SQLite makes a literal of a literal's test for NULL, and of an AND with a zero.
bool folds_to_literal(const Value& value) {
  const Value& core = without_signs(value);
  if (is_null_test(core, Operator::is_not)) return folds_to_literal(core.operands[0]);
  return core.op == Op::number || core.op == Op::text || core.op == Op::blob || folds_to_zero(core);
}

bool folds_to_zero(const Value& value) {
  const Value& core = without_signs(value);
  if (is_null_test(core, Operator::is)) return folds_to_literal(core.operands[0]);
  return core.op == Op::infix && core.symbol == Operator::logical_and && std::ranges::any_of(core.operands, folds_to_zero);
}

}  // namespace

bool resembles_place(const Value& key) {
  if (key.form == Form::constant) return true;
  if (key.op == Op::number && key.type() == dynamic) return false;  // it is one, among results that only SQLite can count
  return folds_to_literal(key);
}

Value untyped_constant(std::string text) {
  Value out = text_constant(std::move(text), oid::unknown);
  out.form = Form::untyped;
  return out;
}

Value constant_of(const codec::Value& value, uint32_t type) {
  if (const auto* const text = std::get_if<std::string>(&value)) return text_constant(*text, type);
  if (const auto* const blob = std::get_if<codec::Blob>(&value)) return blob_constant(to_hex(blob->bytes), type);
  if (const auto* const whole = std::get_if<int64_t>(&value); whole != nullptr && !is_real(type))
    return type == oid::boolean ? truth_constant(*whole != 0) : integer_constant(*whole, type);
  const double real =
      value.index() == codec::Value{0.0}.index() ? std::get<double>(value) : static_cast<double>(std::get<int64_t>(value));
  if (std::isinf(real)) return number_constant(real > 0 ? "9e999" : "-9e999", type);
  const std::string digits = fmt::format("{}", real);
  return number_constant(digits.find_first_of(".e") == digits.npos && is_real(type) ? digits + ".0" : digits, type);
}

Value number_as(const Value& constant, uint32_t type) {
  const bool rounds = is_integer(type) && constant.type() == oid::numeric;
  const std::string digits = rounds ? Decimal::of(constant.literal)->rounded(0).text() : constant.literal;
  const auto read = [&] {
    auto value = take_value(digits, type, Format::text);
    if (!value && is_integer(type) && type != oid::oid) stop("22003", words_of(type) + " out of range", constant.offset);
    return value_at(std::move(value), constant.offset);
  };
  Value out = type == oid::numeric ? number_constant(digits, type) : constant_of(read(), type);
  out.offset = constant.offset;
  return out;
}

}  // namespace ddb::pg::queries
