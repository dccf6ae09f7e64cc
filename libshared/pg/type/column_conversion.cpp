#include "pg/type/column_conversion.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/text.hpp"
#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/json.hpp"
#include "pg/type/numbers.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg {

namespace {

/// How many digits a numeric has before its point, and behind it.
std::pair<int32_t, int32_t> numeric_places(int32_t modifier) {
  const int32_t scale = signed_scale(modifier - 4);
  return {((modifier - 4) >> 16) - scale, scale};
}

/// Files of JSON, and programs in SQLite's dialect, write [1, 2] for {1,2}.
std::string array_literal_of_json(const Json& array, bool of_documents) {
  Array elements;
  const bool nests = !of_documents && !array.items.empty() &&
                     std::ranges::all_of(array.items, [](const Json& item) { return item.kind == JsonKind::array; });
  for (const Json& item : array.items) {
    if (nests) elements.emplace_back(array_literal_of_json(item, false));
    else if (item.kind == JsonKind::null) elements.emplace_back();
    else elements.emplace_back(item.kind == JsonKind::text && !of_documents ? item.text : json_text(item));
  }
  return nests ? nested_array_text(elements) : array_text(elements);
}

/// A sql::Conversion.
class ColumnConversion {
 public:
  ColumnConversion(DeclaredType type, const sql::Schema* schema) : type_{std::move(type)}, schema_{schema} {
    const uint32_t scalar = element_ != oid::unknown ? element_ : type_.oid;
    if (schema != nullptr && is_enumeration(scalar)) labels_ = Enumeration::find(*schema, scalar);
    if (schema != nullptr && is_composite(scalar)) record_ = Composite::find(*schema, scalar);
  }

  SqlResult<codec::Value> operator()(const codec::ValueView& value) const {
    if (codec::is_null(value)) return codec::Value{};
    const auto* const text = std::get_if<std::string_view>(&value);
    const auto* const blob = std::get_if<codec::BlobView>(&value);
    auto converted = text != nullptr ? of_text(*text) : blob != nullptr ? of_blob(blob->bytes) : of_number(value);
    if (!converted && !converted.error().sqlstate.starts_with("22")) converted.error().sqlstate = "22000";
    return converted;
  }

 private:
  SqlResult<codec::Value> of_text(std::string_view text) const {
    if (element_ != oid::unknown && type_.oid != oid::int2vector && type_.oid != oid::oidvector) return of_array(text);
    if (is_enumeration(type_.oid) || is_composite(type_.oid)) return of_made_type(std::string{text});
    // Dumps may have what releases took for JSON, such as 007.
    if (auto json = type_.oid == oid::json || type_.oid == oid::jsonb ? jsonb_text(text) : std::nullopt)
      return type_.oid == oid::jsonb ? *std::move(json) : std::string{text};
    return take_fitted(text, type_, Format::text);
  }

  SqlResult<codec::Value> of_array(std::string_view text) const {
    if (!trimmed(without_bounds(text)).starts_with('{')) {
      const auto json = parse_json(text);
      if (!json || json->kind != JsonKind::array) return refuse("22P02", fmt::format("malformed array literal: \"{}\"", text));
      return of_array(array_literal_of_json(*json, element_ == oid::json || element_ == oid::jsonb));
    }
    if (!is_enumeration(element_) && !is_composite(element_)) return take_fitted(text, type_, Format::text);
    auto array = take_value(text, oid::text_array, Format::text);
    if (!array) return array;
    return with_each_leaf(std::get<std::string>(*array), [this](const std::string& one) { return of_made_type(one); });
  }

  SqlResult<std::string> of_made_type(const std::string& text) const {
    if (labels_) return labels_->value(text);
    return record_ ? record_->value(*schema_, text, type_.drops_zeros ? Zeros::dropped : Zeros::kept) : text;
  }

  /// Some drivers bind UUIDs and documents as bytes.
  SqlResult<codec::Value> of_blob(BytesView bytes) const {
    constexpr size_t uuid_size = 16;
    const bool is_binary = type_.oid == oid::bytea || (type_.oid == oid::uuid && bytes.size() == uuid_size);
    return is_binary ? take_value(bytes, type_.oid, Format::binary) : of_text(bytes);
  }

  SqlResult<codec::Value> of_number(const codec::ValueView& number) const {
    if (is_integer(type_.oid)) return integer_value(number, type_.oid);
    if (type_.oid == oid::numeric) return fitted(codec::to_owned(number), type_);
    if (type_.oid == oid::float8) return *real_in(number);
    if (type_.oid == oid::tid || type_.oid == oid::text) return codec::to_owned(number);  // the affinity does the rest
    const std::string digits = text_of_value(oid::unknown, number);
    // It may count days or seconds, and would be read as the digits of a date.
    if (is_time(type_.oid) && type_.oid != oid::interval)
      return refuse("22007", fmt::format("the number {} is no {}", digits, type_of(type_.oid).words),
                    "write it as 2024-01-31 23:59:00, or convert it by datetime()");
    return of_text(digits);
  }

  DeclaredType type_;
  uint32_t element_ = type_of(type_.oid).element;
  const sql::Schema* schema_;
  std::optional<Enumeration> labels_;  // of the type or its elements, as is the next
  std::optional<Composite> record_;
};

sql::Conversion conversion_to_declared(std::string_view type, const sql::Schema* schema) {
  return checked_type(type) == oid::unknown ? sql::Conversion{} : ColumnConversion{declared_type(type), schema};
}

bool widens_declared(std::string_view from, std::string_view to) { return keeps_values(declared_type(from), declared_type(to)); }

bool has_translated_type(const sql::Table& table) {
  return !descriptor_of(table).rowid_type.empty() || std::ranges::any_of(table.columns, [](const sql::Column& column) {
    const uint32_t type = checked_type(column.type);
    return is_enumeration(type) || is_composite(type) || is_made_range(type) || is_bits(type) || is_renamed(type) ||
           (type_of(type).element != oid::unknown && column.type.starts_with('_')) ||
           column.type.ends_with(sql::text_affinity_suffix);
  });
}

}  // namespace

constinit const sql::ColumnTypes column_types{conversion_to_declared, widens_declared, has_translated_type};

bool keeps_values(const DeclaredType& from, const DeclaredType& to) {
  const bool any_length = to.modifier < 0;
  if (from.exact != to.exact) return false;
  if (is_integer(from.oid) && is_integer(to.oid)) return type_of(from.oid).size <= type_of(to.oid).size;
  if (is_real(from.oid) && is_real(to.oid)) return from.oid == to.oid || to.oid == oid::float8;
  if (from.oid == oid::varchar || from.oid == oid::text)
    return (to.oid == oid::varchar || to.oid == oid::text) &&
           (any_length || (from.modifier >= 0 && from.modifier <= to.modifier));
  if (from.oid != to.oid) return false;
  if (any_length || from.modifier == to.modifier) return true;
  const auto [before, behind] = numeric_places(from.modifier);
  const auto [now_before, now_behind] = numeric_places(to.modifier);
  return from.oid == oid::numeric && from.modifier >= 0 && before <= now_before && behind <= now_behind;
}

}  // namespace ddb::pg
