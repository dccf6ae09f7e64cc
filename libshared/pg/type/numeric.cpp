#include "pg/type/numeric.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <utility>

#include "base/assert.hpp"
#include "pg/type/cut.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

constexpr size_t group = 4;  // decimal digits of one digit to base 10000
constexpr uint16_t negative = 0x4000;
/// In place of the sign.
constexpr std::array<std::pair<uint16_t, std::string_view>, 3> special_numerics{{{0xc000, "NaN"}, {0xd000, "Infinity"}, {0xf000, "-Infinity"}}};

/// The count of the digits, the weight of the first, the sign and the scale.
Bytes numeric_header(size_t count, int weight, uint16_t sign, int scale) {
  Bytes out;
  for (const int64_t number : std::initializer_list<int64_t>{static_cast<int64_t>(count), weight, sign, scale}) put_big_endian(out, number, 2);
  return out;
}

}  // namespace

std::optional<Bytes> numeric_bytes(std::string_view text) {
  for (const auto& [sign, name] : special_numerics)
    if (text == name) return numeric_header(0, 0, sign, 0);
  const auto number = Decimal::of(text);
  if (!number) return std::nullopt;
  const std::string plain = number->absolute().text();
  std::string digits = plain.substr(0, plain.find('.'));
  digits.insert(0, (group - digits.size() % group) % group, '0');
  int weight = static_cast<int>(digits.size() / group) - 1;  // of the first group: 10000 to this power
  digits += plain.substr(plain.size() - number->scale());
  digits.append((group - digits.size() % group) % group, '0');
  const std::string zero(group, '0');
  for (; digits.starts_with(zero); --weight) digits.erase(0, group);
  while (digits.ends_with(zero)) digits.erase(digits.size() - group);
  DDB_ASSERT(digits.size() % group == 0);
  Bytes out = numeric_header(digits.size() / group, digits.empty() ? 0 : weight, number->is_negative() ? negative : 0, number->scale());
  for (size_t at = 0; at < digits.size(); at += group) put_big_endian(out, std::stoi(digits.substr(at, group)), 2);
  return out;
}

std::optional<std::string> numeric_text(BytesView bytes) {
  if (bytes.size() < 8) return std::nullopt;
  Cut in{bytes};
  const size_t groups = in.number(2);
  const int weight = static_cast<int16_t>(in.number(2));
  const uint16_t sign = in.number(2);
  const size_t scale = in.number(2);
  for (const auto& [special, name] : special_numerics)
    if (sign == special && in.done()) return std::string{name};
  const int weight_max = static_cast<int>(Decimal::scale_max / group) + 1;
  if ((sign != 0 && sign != negative) || in.rest().size() != 2 * groups || std::abs(weight) > weight_max || scale > Decimal::scale_max) {
    return std::nullopt;
  }
  std::string whole;
  std::string fraction(static_cast<size_t>(std::max(0, -weight - 1)) * group, '0');
  for (int at = 0; at < static_cast<int>(groups); ++at) {
    const uint16_t digit = in.number(2);
    if (digit > 9999) return std::nullopt;
    (at <= weight ? whole : fraction) += std::to_string(10'000 + digit).substr(1);
  }
  if (weight >= 0) whole.resize(static_cast<size_t>(weight + 1) * group, '0');
  whole.erase(0, std::min(whole.find_first_not_of('0'), whole.size()));
  fraction.resize(scale, '0');
  std::string text = sign == negative ? "-" : "";
  text += whole.empty() ? "0" : whole;
  if (scale > 0) text += "." + fraction;
  return text;
}

std::optional<Bytes> uuid_bytes(std::string_view text) {
  std::string digits;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool hyphen = text.size() == 36 && (i == 8 || i == 13 || i == 18 || i == 23);
    if (hyphen != (text[i] == '-')) return std::nullopt;
    if (!hyphen) digits += text[i];
  }
  if (digits.size() != 32) return std::nullopt;
  const Bytes out = bytea_of("\\x" + digits).value_or("");
  return out.size() == 16 ? std::optional{out} : std::nullopt;
}

std::optional<std::string> uuid_text(BytesView bytes) {
  if (bytes.size() != 16) return std::nullopt;
  std::string text = to_hex(bytes);
  for (const size_t at : {8, 13, 18, 23}) text.insert(at, "-");
  return text;
}

}  // namespace ddb::pg
