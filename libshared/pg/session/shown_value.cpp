#include "pg/session/shown_value.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>

#include "pg/type/array.hpp"
#include "pg/type/interval.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

/// numeric(10,2) has 1.5 as 1.50. More digits than that are shown, for they are stored.
void put_scale(Bytes& out, size_t begin, int32_t modifier) {
  const size_t scale = static_cast<size_t>(modifier - 4) & 0x7ff;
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

/// As PostgreSQL before 9.0: what can be shown is, all else in octal digits.
void put_escaped(Bytes& out, BytesView bytes) {
  for (const char byte : bytes) {
    const auto code = static_cast<uint8_t>(byte);
    if (byte == '\\') out += "\\\\";
    else if (code >= 0x20 && code < 0x7f) out += byte;
    else
      for (const int shift : {-1, 6, 3, 0}) out += shift < 0 ? '\\' : static_cast<char>('0' + ((code >> shift) & 7));
  }
}

/// Of an interval, or an array of them.
std::string in_iso_style(std::string_view text) {
  if (!text.starts_with('{') || holds_arrays(text))
    return interval_of(text).transform(iso_interval_text).value_or(std::string{text});
  Array all = array_of(text);
  for (auto& one : all)
    if (const auto interval = one ? interval_of(*one) : std::nullopt) one = iso_interval_text(*interval);
  return array_text(all);
}

/// Up to extra_float_digits = 0, a float has a fixed number of digits. False: it has its shortest exact form.
bool put_rounded(Bytes& out, uint32_t type, double value, const Settings& settings) {
  if ((type != oid::float4 && type != oid::float8) || !std::isfinite(value)) return false;
  const std::string setting = settings.get("extra_float_digits").value_or("");
  int extra = 1;
  std::from_chars(setting.data(), setting.data() + setting.size(), extra);
  if (extra <= 0) out += fmt::format("{:.{}g}", value, std::max(1, (type == oid::float4 ? 6 : 15) + extra));
  return extra <= 0;
}

void put_shown(Bytes& out, uint32_t type, const sql::ValueView& value, const Settings& settings) {
  const auto* const blob = std::get_if<codec::BlobView>(&value);
  if (blob != nullptr && settings.get("bytea_output") == "escape") return put_escaped(out, blob->bytes);
  if (const auto* const real = std::get_if<double>(&value); real != nullptr && put_rounded(out, type, *real, settings)) return;
  const auto* const text = type == oid::interval || type == oid::interval_array ? std::get_if<std::string_view>(&value) : nullptr;
  text != nullptr&& settings.get("IntervalStyle") == "iso_8601" ? void(out += in_iso_style(*text))
                                                                : put_text(out, type, value, settings.zone());
}

}  // namespace

void put_field(Bytes& out, const Field& field, const sql::ValueView& value, const Settings& settings) {
  const size_t begin = out.size();
  put_shown(out, field.type, value, settings);
  if (field.type == oid::numeric) put_scale(out, begin, field.modifier);
  if (field.type == oid::bpchar) put_spaces(out, begin, field.modifier);
}

}  // namespace ddb::pg
