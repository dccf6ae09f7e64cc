// One SQL value, with texts that are numbers or moments already parsed.
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <optional>
#include <string_view>

#include "codec/key.hpp"
#include "codec/value.hpp"

namespace ddb::batch {

/// How values are encoded. It never changes what they mean (BT1). On the wire: never reuse a number.
enum class Type : uint8_t {
  null = 0,
  integer = 1,
  real = 2,       // never NaN
  fixed = 3,      // vectors only: units / 10^scale, an INTEGER if that is whole and else the nearest REAL, as in NUMERIC columns
  decimal = 4,    // the TEXT "-12.50", as units of 10^-scale
  date = 5,       // the TEXT "2024-02-29", as microseconds since 2000, in the years 1 to 9999
  timestamp = 6,  // the TEXT "2024-02-29 12:34:56.789", likewise
  timestamptz = 7,  // the same with "+00"
  text = 8,         // any TEXT, even one that has another encoding
  blob = 9,         // cells only
  mixed = 10,       // vectors only: any values
};

constexpr bool is_number(Type type) { return type >= Type::integer && type <= Type::fixed; }
constexpr bool is_moment(Type type) { return type >= Type::date && type <= Type::timestamptz; }
constexpr bool is_text(Type type) { return type >= Type::decimal && type <= Type::text; }

constexpr int scale_max = 18;
/// No two numbers of 15 digits have the same double.
constexpr int64_t fixed_units_max = 999'999'999'999'999;
inline constexpr auto powers_of_ten = [] {
  std::array<int64_t, scale_max + 1> powers{1};
  for (size_t i = 1; i < powers.size(); ++i) powers[i] = 10 * powers[i - 1];
  return powers;
}();

/// Room for the text of a decimal or a moment.
using TextBuffer = std::array<char, 32>;

struct Cell {
  Type type = Type::null;
  uint8_t scale = 0;   // of a decimal, up to scale_max
  int64_t number = 0;  // an integer, units, microseconds, or the bits of a real
  BytesView bytes{};   // of a text or blob; borrowed

  /// Parses no text.
  static Cell of(const codec::ValueView& value);
  static Cell of_integer(int64_t value) { return {Type::integer, 0, value}; }
  /// NaN becomes NULL, as in SQLite.
  static Cell of_real(double value) {
    return __builtin_isnan(value) ? Cell{} : Cell{Type::real, 0, std::bit_cast<int64_t>(value)};
  }
  static Cell of_text(std::string_view value) { return {Type::text, 0, 0, value}; }

  bool is_null() const { return type == Type::null; }
  /// The value of an integer or real.
  double real() const { return type == Type::real ? std::bit_cast<double>(number) : static_cast<double>(number); }
  /// The bytes of any TEXT or BLOB. They may point into `buffer`, and so may view().
  std::string_view text(TextBuffer& buffer) const;
  codec::ValueView view(TextBuffer& buffer) const;

  /// The same value, as a decimal or moment if that prints as exactly this text. Parsed cells are == if their values are identical.
  Cell parsed() const;
  /// The decimal that PostgreSQL's functions read from this value. nullopt: NULL, no plain number, or too many digits.
  std::optional<Cell> to_decimal() const;

  bool operator==(const Cell&) const = default;
};

/// True if all bytes are from 1 to 127.
bool is_ascii(std::string_view text);
constexpr char ascii_lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }
constexpr char ascii_upper(char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c; }

/// Compares as SQLite sorts: NULL, numbers, texts by the collation (binary to decimal), blobs. Returns -1, 0 or 1.
int compare(const Cell& a, const Cell& b, codec::Collation collation);

}  // namespace ddb::batch
