#include "pg/type/type_order.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "codec/decimal_order.hpp"
#include "pg/type/address.hpp"
#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/interval.hpp"
#include "pg/type/json.hpp"
#include "pg/type/language_order.hpp"
#include "pg/type/letters.hpp"
#include "pg/type/money.hpp"
#include "pg/type/multirange.hpp"
#include "pg/type/scan.hpp"
#include "sql/tsearch/missing_library.hpp"

namespace ddb::pg {

namespace {

// The first byte of an item in a key, in their order. No part of codec/key.hpp begins with the last one.
constexpr char key_end = 'a', key_value = 'v', key_null = 'w', key_invalid = 'z';

template <class... Parts>
Bytes key_parts(const Parts&... parts) {
  Bytes key;
  (codec::append_key_part(key, codec::ValueView{parts}), ...);
  return key;
}

/// Keys come from the disk, so one that is damaged yields some text.
template <class T>
T take_part_as(BytesView& key) {
  auto part = codec::take_key_part(key);
  if (!part) key = {};
  return part && std::holds_alternative<T>(*part) ? std::get<T>(*std::move(part)) : T{};
}

char take_key_byte(BytesView& key) { return key.empty() ? key_end : std::exchange(key, key.substr(1)).front(); }

Bytes invalid_key(std::string_view text) { return key_invalid + Bytes{text}; }
std::string same_bytes(std::string_view text) { return std::string{text}; }

/// Of a key that ends with the text itself.
std::string text_in_last_part(BytesView key) {
  if (key.starts_with(key_invalid)) return same_bytes(key.substr(1));
  std::string text;
  while (!key.empty()) text = take_part_as<std::string>(key);
  return text;
}

Bytes numeric_key(std::string_view text) {
  Bytes key;
  codec::append_decimal_order(key, text);
  return key;
}
std::string numeric_from_key(BytesView key) { return codec::decimal_of_order(key).value_or(""); }

Bytes moment_key(std::string_view text) { return with_rank(text); }
std::string moment_from_key(BytesView key) { return std::string{without_rank(key)}; }

Bytes money_key(std::string_view text) { return key_parts(cents_of(text).value_or(0)); }
std::string money_from_key(BytesView key) {
  const auto cents = take_part_as<int64_t>(key);
  return fmt::format("{}{}.{:02}", cents < 0 ? "-" : "", std::abs(cents / 100), std::abs(cents % 100));
}

constexpr int64_t days_in_key_month = 30;

Bytes interval_key(std::string_view text) {
  const auto interval = interval_of(text);
  if (!interval) return invalid_key(text);
  const int64_t rest = interval->microseconds % day_microseconds;
  const int64_t days = interval->months * days_in_key_month + interval->days + interval->microseconds / day_microseconds;
  return rest < 0 ? key_parts(days - 1, rest + day_microseconds) : key_parts(days, rest);
}
std::string interval_from_key(BytesView key) {
  if (key.starts_with(key_invalid)) return same_bytes(key.substr(1));
  const auto days = take_part_as<int64_t>(key);
  return interval_text({days / days_in_key_month, days % days_in_key_month, take_part_as<int64_t>(key)});
}

/// By the instant. Of equal ones, that further east comes first.
Bytes timetz_key(std::string_view text) {
  const size_t sign = std::min(text.find_last_of("+-"), text.size());
  const std::string offset{text.substr(std::min(sign + 1, text.size()))};
  const int64_t size = time_number(offset.contains(':') ? offset : offset + ":00").value_or(0);
  const int64_t west = text.substr(sign).starts_with('-') ? size : -size;
  return key_parts(time_number(text.substr(0, sign)).value_or(0) + west, west, text);
}

/// By the family, the bits of the network, and then the whole address.
Bytes network_key(std::string_view text) {
  const auto address = Address::of(text, false);
  if (!address) return invalid_key(text);
  std::string bits;
  for (size_t i = 0; i < static_cast<size_t>(address->prefix); ++i)
    bits += (address->host[i / 8] & (0x80 >> i % 8)) != 0 ? '1' : '0';
  return key_parts(std::ssize(address->host), bits, address->host, address->text());
}

constexpr char key_json_invalid = 'A';
constexpr char key_json_kinds = 'b';  // plus the JsonKind

void append_json_key(Bytes& key, const Json& json, const LanguageOrder* language) {
  key += static_cast<char>(key_json_kinds + static_cast<int>(json.kind));
  if (json.kind == JsonKind::text) key += language != nullptr ? key_parts(language->key(json.text)) : key_parts(json.text);
  else if (json.kind == JsonKind::number) key += key_parts(numeric_key(json.digits));
  else if (json.kind != JsonKind::null)
    key += key_parts(json.is_scalar() ? static_cast<int64_t>(json.number) : std::ssize(json.items));
  for (const Json& item : json.items) append_json_key(key, item, language);
}

Json take_json_key(BytesView& key, size_t depth) {
  Json json{.kind = static_cast<JsonKind>(take_key_byte(key) - key_json_kinds)};
  if (json.kind == JsonKind::null || json.kind > JsonKind::object || depth > dimensions_read_max) return {};
  if (json.kind == JsonKind::text) return text_item(take_part_as<std::string>(key));
  if (json.kind == JsonKind::number) return number_item(numeric_from_key(take_part_as<std::string>(key)));
  const auto count = take_part_as<int64_t>(key);
  if (json.kind == JsonKind::truth) return truth_item(count != 0);
  while (std::ssize(json.items) < count && !key.empty()) json.items.push_back(take_json_key(key, depth + 1));
  return json;
}

/// As in PostgreSQL, an empty array by itself comes before all scalars.
Bytes jsonb_key_in(std::string_view text, const LanguageOrder* language) {
  const auto json = parse_json(text);
  if (!json) return key_json_invalid + Bytes{text};
  if (json->kind == JsonKind::array && json->items.empty()) return {key_end};
  Bytes key;
  append_json_key(key, *json, language);
  return key;
}
Bytes jsonb_key(std::string_view text) { return jsonb_key_in(text, nullptr); }
std::string jsonb_from_key(BytesView key) {
  return key.starts_with(key_end)            ? "[]"
         : key.starts_with(key_json_invalid) ? same_bytes(key.substr(1))
                                             : json_text(take_json_key(key, 0));
}

/// As the array of its ranges.
Bytes multirange_key(std::string_view text) {
  const auto parts = Multirange::split(text);
  return parts ? TypeOrder{"[]pg_range"}.key(array_text(Array(parts->begin(), parts->end()))) : invalid_key(text);
}
std::string multirange_from_key(BytesView key) {
  return key.starts_with(key_invalid) ? same_bytes(key.substr(1))
                                      : nested_array_text(array_of(TypeOrder{"[]pg_range"}.text(key)));
}

struct ScalarOrder {
  const char* name;
  Bytes (*key)(std::string_view);
  std::string (*text)(BytesView);
};
constexpr std::array scalar_orders{
    ScalarOrder{"pg_amount", money_key, money_from_key},
    ScalarOrder{"pg_citext", lower_letters, same_bytes},
    ScalarOrder{"pg_interval", interval_key, interval_from_key},
    ScalarOrder{"pg_json", jsonb_key, jsonb_from_key},
    ScalarOrder{"pg_moment", moment_key, moment_from_key},
    ScalarOrder{"pg_networks", network_key, text_in_last_part},
    ScalarOrder{"pg_numeric", numeric_key, numeric_from_key},
    ScalarOrder{"pg_timetz", timetz_key, text_in_last_part},
    ScalarOrder{"pg_multirange", multirange_key, multirange_from_key},
};

/// The ends of a range that are no numbers sort by their bytes under pg_numeric, too.
struct ContainerOrder {
  const char* name;
  const char* of_elements;
  bool is_range = false;
};
constexpr std::array container_orders{
    ContainerOrder{"pg_amounts", "pg_amount"},
    ContainerOrder{"pg_citexts", "pg_citext"},
    ContainerOrder{"pg_moments", "pg_moment"},
    ContainerOrder{"pg_numbers", "pg_numeric"},
    ContainerOrder{"pg_texts", ""},
    ContainerOrder{"pg_range", "pg_numeric", true},
    ContainerOrder{"pg_text_range", "", true},
};

std::string array_in_shape(std::span<const std::optional<std::string>> leaves, std::span<const int64_t> sizes) {
  if (sizes.size() < 2 || sizes.front() < 1 || sizes.front() > std::ssize(leaves))
    return array_text({leaves.begin(), leaves.end()});
  Array parts;
  for (const size_t each = leaves.size() / static_cast<size_t>(sizes.front()); leaves.size() >= each;
       leaves = leaves.subspan(each))
    parts.emplace_back(array_in_shape(leaves.first(each), sizes.subspan(1)));
  return nested_array_text(parts);
}

}  // namespace

TypeOrder::TypeOrder(std::string_view name, const LabelPlaces& places) : scalar_key_{same_bytes}, scalar_text_{same_bytes} {
  take_prefix(name, "pg_record");
  if (take_prefix(name, "[]")) {
    shape_ = Shape::array;
    parts_.emplace_back(name, places);
  } else if (name.ends_with("[]")) {
    shape_ = Shape::array;
    parts_.emplace_back(name.substr(0, name.size() - 2));
  } else if (take_prefix(name, "{}")) {
    scalar_key_ = [texts = std::shared_ptr{LanguageOrder::open(name)}](std::string_view text) {
      return jsonb_key_in(text, texts.get());
    };
  } else if (name.starts_with('(')) {
    shape_ = Shape::record;
    for (const auto& field : fields_of(name).value_or(RecordFields{})) parts_.emplace_back(field.value_or(""), places);
    parts_.emplace_back("");  // for fields that are added later
  } else if (places && take_prefix(name, "pg_enum_")) {
    scalar_key_ = [places, type = number_in<uint32_t>(name).value_or(0)](std::string_view label) {
      return key_parts(static_cast<int64_t>(std::min<size_t>(places(type, label), INT64_MAX)), label);
    };
    scalar_text_ = text_in_last_part;
  } else if (const std::shared_ptr language = LanguageOrder::open(name)) {
    scalar_key_ = [language](std::string_view text) { return language->key(text); };
    scalar_text_ = LanguageOrder::text;
  } else {
    for (const ScalarOrder& one : scalar_orders)
      if (name == one.name) scalar_key_ = one.key, scalar_text_ = one.text;
    for (const ContainerOrder& one : container_orders)
      if (name == one.name) shape_ = one.is_range ? Shape::range : Shape::array, parts_.emplace_back(one.of_elements);
  }
}

std::vector<const char*> TypeOrder::simple_names() {
  std::vector<const char*> names;
  for (const ScalarOrder& one : scalar_orders) names.push_back(one.name);
  for (const ContainerOrder& one : container_orders) names.push_back(one.name);
  return names;
}

/// The order of labels changes with the schema, so no key can have it.
std::unique_ptr<const codec::TextOrder> TypeOrder::for_keys(std::string_view name) try {
  constexpr size_t name_bytes_max = 1024;  // bounds the recursion
  const bool is_known =
      name.starts_with("pg_record") || sql::involves_language(name) || std::ranges::count(simple_names(), name) > 0;
  return is_known && name.size() <= name_bytes_max && !name.contains("pg_enum_") ? std::make_unique<TypeOrder>(name) : nullptr;
} catch (const sql::MissingLibrary&) {
  return nullptr;
}

Bytes TypeOrder::key(std::string_view text) const {
  if (shape_ == Shape::scalar) return scalar_key_(text);
  if (shape_ != Shape::record) return shape_ == Shape::array ? array_key(text) : range_key(text);
  const auto fields = fields_of(text);
  return fields ? items_key(*fields) : invalid_key(text);
}

std::string TypeOrder::text(BytesView key) const {
  if (shape_ == Shape::scalar) return scalar_text_(key);
  if (key.starts_with(key_invalid)) return same_bytes(key.substr(1));
  return shape_ == Shape::record ? record_text(take_items(key)) : shape_ == Shape::array ? array_from(key) : range_from(key);
}

/// NULL comes after all values, and a list before those that begin with it.
Bytes TypeOrder::items_key(const Items& items) const {
  Bytes key;
  for (size_t i = 0; i < items.size(); ++i) {
    key += items[i] ? key_value : key_null;
    if (items[i]) codec::append_key_part(key, part(i).key(*items[i]));
  }
  return key += key_end;
}

TypeOrder::Items TypeOrder::take_items(BytesView& key) const {
  Items items;
  for (char kind = take_key_byte(key); kind != key_end; kind = take_key_byte(key))
    items.push_back(kind == key_null ? std::nullopt : std::optional{part(items.size()).text(take_part_as<std::string>(key))});
  return items;
}

/// By the elements, then by the dimensions, and then by their lower bounds.
Bytes TypeOrder::array_key(std::string_view array) const {
  const Array leaves = leaves_of(array);
  if (leaves.empty()) return array.starts_with('{') ? items_key(leaves) : invalid_key(array);
  const std::vector<size_t> sizes = sizes_of(array);
  Bytes key = items_key(leaves) + key_parts(std::ssize(sizes));
  for (const size_t size : sizes) key += key_parts(static_cast<int64_t>(size));
  for (size_t dimension = 1; dimension <= sizes.size(); ++dimension) key += key_parts(first_place(array, dimension));
  return key;
}

std::string TypeOrder::array_from(BytesView key) const {
  const Items leaves = take_items(key);
  const size_t dimensions = std::min(static_cast<size_t>(take_part_as<int64_t>(key)), dimensions_read_max);
  std::vector<int64_t> sizes(dimensions), places(dimensions);
  for (int64_t& size : sizes) size = take_part_as<int64_t>(key);
  for (int64_t& place : places) place = take_part_as<int64_t>(key);
  return placed_at(places, array_in_shape(leaves, sizes));
}

/// The empty range has the empty key. A missing lower end comes before all values, and a missing upper end after them.
Bytes TypeOrder::range_key(std::string_view text) const {
  const auto range = Range::read(text, oid::numrange);
  if (!range) return invalid_key(text);
  if (range->empty) return {};
  const auto end_key = [&](const Range::End& end, bool is_upper) {
    if (!end.value) return Bytes{is_upper ? key_null : key_end};
    return key_value + key_parts(part(0).key(*end.value), int64_t{end.inside == is_upper ? 1 : 0});
  };
  return end_key(range->lower, false) + end_key(range->upper, true);
}

std::string TypeOrder::range_from(BytesView key) const {
  const auto take_end = [&](bool is_upper) -> Range::End {
    if (take_key_byte(key) != key_value) return {};
    return {part(0).text(take_part_as<std::string>(key)), (take_part_as<int64_t>(key) != 0) == is_upper};
  };
  return Range{.empty = key.empty(), .lower = take_end(false), .upper = take_end(true)}.text();
}

}  // namespace ddb::pg
