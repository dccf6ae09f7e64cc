#include "pg/session/shown_value.hpp"

#include <algorithm>

#include "pg/type/decimal.hpp"
#include "pg/type/styled_text.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

/// numeric(10,2) has 1.5 as 1.50. More digits than that are shown, for they are stored.
void put_scale(Bytes& out, size_t begin, int32_t modifier) {
  if (const auto number = out.find('e', begin) == out.npos ? std::nullopt : Decimal::of(std::string_view{out}.substr(begin)))
    out.replace(begin, out.npos, number->text());  // a double writes 0.00001 as 1e-05
  const size_t scale = static_cast<size_t>(std::max(signed_scale(modifier - 4), 0));
  if (modifier < 4 || scale == 0 || out.find_first_not_of("-.0123456789", begin) != out.npos) return;
  const size_t point = out.find('.', begin);
  if (point == out.npos) out += '.';
  const size_t digits = point == out.npos ? 0 : out.size() - point - 1;
  if (digits < scale) out.append(scale - digits, '0');
}

/// char(5) has 'ab' as 'ab   '.
void put_spaces(Bytes& out, size_t begin, int32_t modifier) {
  const auto characters = std::ranges::count_if(std::string_view{out}.substr(begin), [](char c) { return (c & 0xc0) != 0x80; });
  if (modifier - 4 > characters) out.append(static_cast<size_t>(modifier - 4 - characters), ' ');
}

}  // namespace

void put_field(Bytes& out, const Field& field, const sql::ValueView& value, const Settings& settings) {
  const size_t begin = out.size();
  const Zone& zone = settings.zone();
  put_text(out, field.type, value, zone);
  if (!field.parts.empty() || is_styled(field.type, zone.styles()))
    out.replace(begin, out.npos, styled_text(out.substr(begin), field.type, zone, field.parts));
  if (field.type == oid::numeric) put_scale(out, begin, field.modifier);
  if (field.type == oid::bpchar) put_spaces(out, begin, field.modifier);
}

}  // namespace ddb::pg
