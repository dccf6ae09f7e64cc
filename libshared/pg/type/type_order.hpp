// The order of each type whose values are stored as texts that sort otherwise. Collations, and through them comparisons, groups and joins,
// compare the same keys that indexes store. So these keys, and the names of the orders, are a stored format.
//
//   pg_interval, pg_citext, pg_json, ...    of one type
//   pg_record[]ORDER                        of arrays whose elements have that order; pg_numbers and its like are short for some
//   pg_record(ORDER,"",ORDER)               of records; an empty order compares bytes
//   LANGUAGE, LANGUAGE[]                    of texts (language_order.hpp), and of their arrays
//   pg_record{}LANGUAGE                     of jsonb, whose strings have that order
//
// A text that is no value of the type, as SQLite's clients can store it, sorts after all values, or before those of jsonb.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "codec/key.hpp"

namespace ddb::pg {

class TypeOrder final : public codec::TextOrder {
 public:
  /// Returns the place of a label in the enumeration with this number. Each enumeration gets a copy of it.
  using LabelPlaces = std::function<size_t(uint32_t type, std::string_view label)>;

  /// An unknown name compares bytes, and so do labels without `places`.
  explicit TypeOrder(std::string_view name, const LabelPlaces& places = {});

  /// The names that do not begin with pg_record.
  static std::vector<const char*> simple_names();
  /// For sql::use_type_orders().
  static std::unique_ptr<const codec::TextOrder> for_keys(std::string_view name);

  Bytes key(std::string_view text) const override;
  std::string text(BytesView key) const override;
  std::strong_ordering compare(std::string_view a, std::string_view b) const {
    return a == b ? std::strong_ordering::equal : key(a) <=> key(b);
  }

 private:
  enum class Shape : uint8_t { scalar, array, record, range };
  using Items = std::vector<std::optional<std::string>>;  // nullopt: NULL

  const TypeOrder& part(size_t place) const { return parts_[std::min(place, parts_.size() - 1)]; }
  Bytes items_key(const Items& items) const;
  Items take_items(BytesView& key) const;
  Bytes array_key(std::string_view array) const;
  std::string array_from(BytesView key) const;
  Bytes range_key(std::string_view text) const;
  std::string range_from(BytesView key) const;

  Shape shape_ = Shape::scalar;
  std::function<Bytes(std::string_view)> scalar_key_;
  std::string (*scalar_text_)(BytesView) = nullptr;
  std::vector<TypeOrder> parts_;  // of the elements, or of each field; the last one also of further fields
};

}  // namespace ddb::pg
