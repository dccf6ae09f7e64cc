#include "pg/type/styled_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/interval.hpp"
#include "pg/type/multirange.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/time_pattern.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

std::string styled_moment(const std::string& text, uint32_t type, const Zone& zone) {
  const auto moment = timestamp_number(text);
  if (!moment) return text;
  const Styles::Dates style = zone.styles().dates;
  const bool day_first = zone.styles().first == Styles::First::day,
             has_names = style == Styles::Dates::postgres && type != oid::date;
  const int64_t wall = type == oid::timestamptz ? zone.to_wall(*moment) : *moment;
  std::string pattern = style == Styles::Dates::german ? "DD.MM.YYYY" : day_first ? "DD-MM-YYYY" : "MM-DD-YYYY";
  if (style == Styles::Dates::sql) std::ranges::replace(pattern, '-', '/');
  if (has_names) pattern = day_first ? "Dy DD Mon" : "Dy Mon DD";
  if (type != oid::date) (pattern += ' ') += time_text(clock_at(wall));
  if (has_names) pattern += " YYYY";
  if (type == oid::timestamptz) pattern += " TZ";
  if (MomentParts{wall}.year() < 0) pattern += " BC";
  return time_by_pattern({.wall = wall, .zone = zone.abbreviation(*moment)}, pattern);
}

std::string styled_interval(const std::string& text, Styles::Intervals style) {
  const auto interval = interval_of(text);
  if (!interval) return text;
  if (style == Styles::Intervals::iso) return iso_interval_text(*interval);
  return style == Styles::Intervals::standard ? standard_interval_text(*interval) : verbose_interval_text(*interval);
}

std::string styled_bytes(const std::string& text) {
  std::string out;
  for (const char byte : bytea_of(text).value_or(text)) {
    if (byte >= ' ' && byte <= '~') out.append(byte == '\\' ? 2 : 1, byte);
    else out += fmt::format("\\{:03o}", static_cast<uint8_t>(byte));
  }
  return out;
}

std::string styled_real(const std::string& text, uint32_t type, int extra_digits) {
  const double value = type == oid::float4 ? double{number_in<float>(text).value_or(NAN)} : number_in<double>(text).value_or(NAN);
  return std::isfinite(value) ? fmt::format("{:.{}g}", value, std::max(1, (type == oid::float4 ? 6 : 15) + extra_digits)) : text;
}

std::string styled_range(std::string_view text, uint32_t element, const Zone& zone) {
  if (text == "empty") return "empty";
  std::string out;
  while (!text.empty()) {
    out += text.front();
    text.remove_prefix(1);
    if (const auto bound = take_item(text, ",)]")) put_item(out, styled_text(*bound, element, zone), "()[],", true);
  }
  return out;
}

/// Stored records have their moments in UTC.
std::string styled_record(const std::string& text, const Zone& zone, std::span<const Field> parts) {
  auto fields = fields_of(text);
  if (!fields || fields->size() != parts.size()) return text;
  for (size_t i = 0; auto& field : *fields) {
    const Field& part = parts[i++];
    if (field) field = styled_text(text_of_value(part.type, std::string_view{*field}, zone), part.type, zone, part.parts);
  }
  return record_text(*fields);
}

}  // namespace

bool is_styled(uint32_t type, const Styles& styles) {
  if (styles == Styles{.first = styles.first} || type == oid::unknown) return false;
  if (is_moment(type)) return styles.dates != Styles::Dates::iso;
  if (is_real(type)) return styles.float_digits < 1;
  if (type == oid::interval) return styles.intervals != Styles::Intervals::postgres;
  if (type == oid::bytea) return styles.escapes_bytes;
  if (is_multirange(type)) type = range_of_multirange(type);
  return is_styled(is_range(type) ? element_of_range(type) : type_of(type).element, styles);
}

std::string styled_text(const std::string& text, uint32_t type, const Zone& zone, std::span<const Field> parts) {
  if (parts.empty() && !is_styled(type, zone.styles())) return text;
  if (const uint32_t element = type_of(type).element; element != oid::unknown)
    return with_each_leaf(text, [&](const std::string& one) { return styled_text(one, element, zone, parts); }).value_or(text);
  if (!parts.empty()) return styled_record(text, zone, parts);
  if (is_range(type)) return styled_range(text, element_of_range(type), zone);
  if (is_multirange(type)) {
    Array all;
    for (const std::string_view one : Multirange::split(text).value_or(std::vector<std::string_view>{}))
      all.emplace_back(styled_text(std::string{one}, range_of_multirange(type), zone));
    return all.empty() ? text : fmt::format("{{{}}}", joined_texts(all, ","));
  }
  if (is_moment(type)) return styled_moment(text, type, zone);
  if (is_real(type)) return styled_real(text, type, zone.styles().float_digits);
  return type == oid::interval ? styled_interval(text, zone.styles().intervals) : styled_bytes(text);
}

std::string with_stored_times(const std::string& text, uint32_t type, const sql::Schema& schema, const Zone& zone) {
  if (zone.styles() == Styles{} && (zone.name() == "UTC" || zone.name() == "Etc/UTC")) return text;
  if (is_composite_array(type) && check_braces(text, type)) {
    const auto stored = [&](const std::string& one) { return with_stored_times(one, type + composite_arrays, schema, zone); };
    return with_each_leaf(text, stored).value_or(text);
  }
  const bool spreads_sign = zone.styles().intervals == Styles::Intervals::standard;
  if (is_styled(type, {.dates = Styles::Dates::sql,
                       .intervals = spreads_sign ? Styles::Intervals::standard : Styles::Intervals::postgres})) {
    const auto value = take_value(text, type, Format::text, zone);
    return value ? text_of_value(type, codec::to_view(*value)) : text;
  }
  const auto record = is_composite(type) ? Composite::find(schema, type) : std::nullopt;
  auto fields = record ? fields_of(text) : std::nullopt;
  if (!fields || fields->size() != record->attributes.size()) return text;
  for (size_t i = 0; i < fields->size(); ++i)
    if (auto& field = (*fields)[i])
      field = with_stored_times(*field, type_written(schema, record->attributes[i].type).oid, schema, zone);
  return record_text(*fields);
}

}  // namespace ddb::pg
