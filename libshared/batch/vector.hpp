// Columns of values, and chunks of rows that consist of them.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "batch/cell.hpp"

namespace ddb::batch {

/// The usual size of a chunk, at which an expression's vectors stay in the processor's cache. It is no limit.
constexpr uint32_t chunk_rows = 2048;

/// A selection vector: positions of rows.
using Rows = std::vector<uint32_t>;
using RowSpan = std::span<const uint32_t>;
/// 0, 1, ... count - 1
Rows all_rows(uint32_t count);

/// Keeps rows[i] if is_kept(i, rows[i]), without a branch that could be mispredicted.
template <class Test>
void keep_rows_if(Rows& rows, Test is_kept) {
  size_t kept = 0;
  for (size_t i = 0; i < rows.size(); ++i) {
    const uint32_t row = rows[i];
    rows[kept] = row;
    kept += is_kept(i, row);
  }
  rows.resize(kept);
}

template <class T>
using Array = std::shared_ptr<const T[]>;

/// Gives `array` new, uninitialized items. The caller fills them before it shares the array.
template <class T>
T* allocate(Array<T>& array, size_t count) {
  T* const items = new T[count];
  array.reset(items);
  return items;
}

/// Returns item(0), item(1) and so on. The loop can be vectorized if `item` captures by value.
template <class T, class Item>
Array<T> make_array(size_t count, Item item) {
  Array<T> array;
  T* const items = allocate(array, count);
  for (size_t i = 0; i < count; ++i) items[i] = static_cast<T>(item(i));
  return array;
}

/// The values that the codes of a vector refer to. Entries may repeat or be unused. None is NULL or a parsed text.
class Dictionary {
 public:
  /// Copies a value that is not NULL, and returns its code.
  uint32_t add(const Cell& cell);
  /// Frees spare memory, and finds out is_ascii().
  void seal();

  uint32_t size() const { return static_cast<uint32_t>(types_.size()); }
  Cell cell(uint32_t code) const;
  /// The bytes of a text or blob.
  BytesView bytes(uint32_t code) const { return {bytes_.data() + offsets_[code], offsets_[code + 1] - offsets_[code]}; }
  /// True if all bytes are known to be from 1 to 127.
  bool is_ascii() const { return is_ascii_; }
  size_t memory_bytes() const;

 private:
  Bytes bytes_;
  std::vector<size_t> offsets_{0};
  std::vector<Type> types_;
  bool is_ascii_ = false;
};

/// Values of one column. The arrays are immutable, so copies are cheap and threads may share them.
/// Each vector has its own type and scale: the next chunk of the same column may have others.
struct Vector {
  Type type = Type::null;
  uint8_t scale = 0;  // of fixed and decimal
  uint32_t size = 0;
  /// Inclusive bounds of `integers` in the rows that are not NULL. They need not be tight, but are valid values of the type.
  int64_t low = INT64_MIN;
  int64_t high = INT64_MAX;

  /// 1 for NULL, else 0; may be nullptr if no row is NULL. In a NULL row the other arrays hold anything, but a code is valid.
  Array<uint8_t> nulls{};
  Array<int64_t> integers{};  // of integer, fixed, decimal and moments
  Array<uint8_t>
      scales{};  // of decimal: the digits that each row shows, up to `scale`; nullptr: all. Units are always of `scale`
  Array<double> reals{};
  Array<uint32_t> codes{};  // of text and mixed
  std::shared_ptr<const Dictionary> dictionary{};

  static Vector repeat(const Cell& cell, uint32_t count);

  bool is_null(uint32_t row) const { return nulls && nulls[row] != 0; }
  /// Its bytes live as long as the dictionary.
  Cell cell(uint32_t row) const;
  codec::Value value(uint32_t row) const;
  /// The value that an item of `integers` stands for, with all digits of the scale.
  Cell decode(int64_t number) const;
  /// Counts shared arrays in full.
  size_t memory_bytes() const;
  /// Makes `low` and `high` tight.
  void find_bounds();
};

struct Chunk {
  uint32_t size = 0;              // rows
  std::vector<Vector> columns{};  // each of that size

  size_t memory_bytes() const;
};

/// Stands for a row of NULLs in gather_or_null().
constexpr uint32_t no_row = UINT32_MAX;

/// Returns these rows, which may repeat and come in any order. The result shares the dictionary.
Vector gather(const Vector& vector, RowSpan rows);
Chunk gather(const Chunk& chunk, RowSpan rows);
Vector gather_or_null(const Vector& vector, RowSpan rows);
/// Returns the rows of all parts in one encoding. It keeps only the dictionary entries that are used.
Vector concatenate(std::span<const Vector> parts);

/// Row i has the same value as row firsts[places[i]].
struct Repeats {
  Rows firsts{};  // ascending
  Rows places{};
};
/// Finds the repeats that need no hashing: equal codes, and integers within narrow bounds.
Repeats find_repeats(const Vector& vector);

/// Returns the same values with a scale that is not smaller: integer or fixed as fixed, decimal as decimal. nullopt: they may not fit.
std::optional<Vector> rescale(const Vector& vector, int scale);
/// Converts each number to REAL. nullopt: a value is TEXT or BLOB.
std::optional<Vector> to_reals(const Vector& vector);
/// Applies Cell::to_decimal() to each row that is not NULL. nullopt: that fails, or the results fit no common scale.
std::optional<Vector> to_decimals(const Vector& vector);

}  // namespace ddb::batch
