#include "pg/type/canonical_text.hpp"

#include <array>
#include <charconv>
#include <cmath>

#include "pg/type/values.hpp"

namespace ddb::pg {

bool has_canonical_text(uint32_t type) {
  if (type == oid::jsonb || type == oid::interval || type == oid::timetz) return true;
  if (type == oid::inet || type == oid::cidr || type == oid::macaddr) return true;
  return !is_enumeration(type) && !is_composite(type) && type_of(type).element != oid::unknown;
}

codec::Value in_canonical_form(const codec::ValueView& value, uint32_t type) {
  if (const auto* const real = std::get_if<double>(&value); real != nullptr && type == oid::float4)
    return static_cast<double>(static_cast<float>(*real));
  const auto* const text = std::get_if<std::string_view>(&value);
  auto formed = text == nullptr ? codec::to_owned(value) : take_value(*text, type, Format::text, Zone{});
  return formed ? *std::move(formed) : codec::to_owned(value);
}

double written_real(double value) {
  const auto real = static_cast<float>(value);
  if (!std::isfinite(real)) return value;
  std::array<char, 64> text{};
  const char* const end = std::to_chars(text.data(), text.data() + text.size(), real).ptr;
  double out = value;
  std::from_chars(text.data(), end, out);
  return out;
}

}  // namespace ddb::pg
