// Ranges as text, [1,5) and empty: PostgreSQL's form (15 documentation, section 8.17), in which SQL here keeps them. Equal ranges are equal
// texts, but for the zeros of numerics: of PostgreSQL's own ranges of whole numbers and dates the lower end is in the range, and the upper one is not.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "pg/type/error.hpp"
#include "pg/type/types.hpp"
#include "pg/type/zone.hpp"

namespace ddb::pg {

struct Range {
  struct End {
    std::optional<std::string> value;  // as the element's type stores it; nullopt: there is no end
    bool inside = false;
    bool operator==(const End&) const = default;
  };
  uint32_t type = 0;  // as int4range
  bool empty = false;
  End lower, upper;

  /// Of a text, or of what int4range(1, 5, '[]') is given. 22P02: it is none; 22000: its ends are in the wrong order.
  static SqlResult<Range> of(std::string_view text, uint32_t type, const Zone& zone = {});
  /// Of text() alone: its ends are taken as they are.
  static SqlResult<Range> read(std::string_view text, uint32_t type);
  static SqlResult<Range> of(uint32_t type, End lower, End upper, const Zone& zone = {});

  std::string text() const;
  /// Its moments are as the zone's clocks show them.
  std::string text(const Zone& zone) const;

  bool contains(const Range& other) const;
  bool contains(std::string_view value) const;  // as it is stored
  bool overlaps(const Range& other) const;
  /// All of it is before the other.
  bool before(const Range& other) const;
  /// Neither may be empty.
  bool starts_before(const Range& other) const;
  /// Nothing is between them, and they share nothing.
  bool adjoins(const Range& other) const;
  bool operator==(const Range&) const = default;

  Range common(const Range& other) const;
  /// 22000: a gap is between them, unless `over_gaps`.
  SqlResult<Range> joined(const Range& other, bool over_gaps) const;
  /// 22000: two ranges would be left.
  SqlResult<Range> without(const Range& other) const;
};

/// CREATE TYPE name AS RANGE (subtype = text).
struct RangeType {
  std::string name;
  uint32_t element = oid::unknown;  // one of ranged_types

  /// nullopt: the object is of another kind.
  static std::optional<RangeType> of(const sql::SchemaObject& view);
  static std::optional<RangeType> find(const sql::Schema& schema, std::string_view name);
  static std::optional<RangeType> find(const sql::Schema& schema, uint32_t type);

  uint32_t type() const;
};

/// For a column with DeclaredType::drops_zeros: a range of numerics, or an array of them. Any other text stays as it is.
std::string without_zeros(const std::string& text, uint32_t type);

/// Of two values of the type as they are stored.
std::strong_ordering compare_elements(uint32_t type, std::string_view a, std::string_view b);

}  // namespace ddb::pg
