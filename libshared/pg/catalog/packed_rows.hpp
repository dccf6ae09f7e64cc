// The rows of a catalog, stored by column with dictionary encoding: most columns have a few values, or only one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <unordered_map>
#include <vector>

#include "codec/value.hpp"

namespace ddb::pg {

/// Rows are added, then sealed, then read. Not thread-safe, because find() sorts a column when it is first searched.
class PackedRows {
 public:
  explicit PackedRows(size_t width) : columns_(width), known_codes_(width) {}

  /// `row` has one value for each column. `id` is its rowid.
  void add(int64_t id, std::span<const codec::Value> row);
  /// Frees what only add() needs.
  void seal();

  size_t size() const { return ids_.size(); }
  int64_t id(size_t row) const { return ids_[row]; }
  const codec::Value& value(size_t row, size_t column) const;
  /// An estimate of the memory, with two sorted columns.
  size_t bytes() const;

  /// Returns the ascending positions of the rows with `wanted` in a column; texts compare by their bytes. nullopt: the caller must compare
  /// all rows, because `wanted` or the column holds what may equal a value of another type. The span is valid as long as the rows.
  std::optional<std::span<const uint32_t>> find(size_t column, const codec::Value& wanted) const;
  /// The average number of rows that find() leaves to compare, at least 1.
  size_t share(size_t column) const;

 private:
  struct Column {
    std::vector<codec::Value> values;      // distinct
    std::vector<uint32_t> codes;           // positions in `values`, by row; rows beyond its end have the first value
    size_t nulls = 0;                      // rows
    size_t kind = 0;                       // the index in codec::Value if all but NULLs are integers, or all are texts; else zero
    mutable std::vector<uint32_t> sorted;  // rows without NULL, by value and then by position
  };
  struct Hash {
    size_t operator()(const codec::Value& hashed) const;
  };

  std::vector<int64_t> ids_;
  std::vector<Column> columns_;
  std::vector<std::unordered_map<codec::Value, uint32_t, Hash>> known_codes_;  // by column
};

}  // namespace ddb::pg
