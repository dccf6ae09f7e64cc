#include "pg/type/canonical_text.hpp"

#include <cmath>

#include "pg/type/scan.hpp"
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
  return std::isfinite(real) ? number_in<double>(text_of_value(oid::float4, value)).value_or(value) : value;
}

}  // namespace ddb::pg
