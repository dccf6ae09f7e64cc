#include "pg/catalog/information_types.hpp"

#include <algorithm>

#include "pg/query/tree/type_rules.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/extensions.hpp"
#include "pg/type/interval.hpp"
#include "pg/type/letters.hpp"

namespace ddb::pg {

namespace {

constexpr int64_t modifier_header = 4;  // of a modifier
constexpr int64_t bytes_of_character = 4;
constexpr int64_t bytes_of_text = 1 << 30;

}  // namespace

std::string data_type_of(uint32_t type) {
  if (type == queries::regclass) return "regclass";
  if (type_of(type).category == 'A') return "ARRAY";
  const bool made = is_enumeration(type) || is_composite(type) || is_made_range(type) || extension_of(type) != nullptr;
  return made ? "USER-DEFINED" : std::string{type_of(type).words};
}

UserType user_type_of(const sql::Schema& schema, uint32_t type) {
  const auto made = made_type(schema, type);
  if (!made) return {"pg_catalog", std::string{type == queries::regclass ? "regclass" : type_of(type).name}};
  const Place place = pg::place_of(schema, made->name);
  return {std::string{place.schema}, (made->array ? "_" : "") + std::string{place.name}};
}

TypeSizes sizes_of(const DeclaredType& type) {
  TypeSizes out;
  const int64_t given = type.modifier - modifier_header;
  if (type.oid == oid::text || type.oid == oid::varchar || type.oid == oid::bpchar) {
    if (given > 0 && type.oid != oid::text) out.characters = given;
    out.octets = out.characters ? given * bytes_of_character : bytes_of_text;
  }
  if (is_bits(type.oid) && type.modifier > 0) out.characters = type.modifier;
  if (type.oid == oid::numeric) out.radix = 10;
  if (type.oid == oid::numeric && given > 0) out.precision = given >> 16, out.scale = given & 0x7ff;
  if (is_real(type.oid)) out.radix = 2, out.precision = type.oid == oid::float4 ? 24 : 53;
  if (is_integer(type.oid) && type.oid != oid::oid) out.radix = 2, out.precision = 8 * type_of(type.oid).size, out.scale = 0;
  constexpr int64_t microseconds = 6;  // digits
  if (is_time(type.oid)) out.second_digits = type.oid == oid::date ? 0 : type.modifier >= 0 ? type.modifier : microseconds;
  if (type.oid == oid::interval) out.second_digits = std::min<int64_t>(interval_places(type.modifier), microseconds);
  return out;
}

void describe_type(catalog::Rows& rows, const sql::Schema& schema, const DeclaredType& type) {
  const TypeSizes sizes = sizes_of(type);
  rows.set("data_type, udt_*", {data_type_of(type.oid), user_type_of(schema, type.oid).place()});
  rows.set("character_maximum_length, character_octet_length", {sizes.characters, sizes.octets});
  rows.set("numeric_precision, numeric_precision_radix, numeric_scale, datetime_precision",
           {sizes.precision, sizes.radix, sizes.scale, sizes.second_digits});
  if (type.oid == oid::interval && !interval_fields(type.modifier).empty()) {
    const std::string fields = upper_letters(type_words(type.oid, type.modifier));
    rows.set("interval_type", {fields.substr(fields.find(' ') + 1)});
  }
  if (!type.collation.empty()) rows.set("collation_*", {collation_identity(schema, type.collation).place()});
}

}  // namespace ddb::pg
