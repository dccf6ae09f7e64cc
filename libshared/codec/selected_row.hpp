// One stored row, as a Selection sees it.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "codec/selection.hpp"

namespace ddb::codec {

/// The hash of the key begins with `level` zero bits. Gateways and nodes must agree on it: never change.
bool is_sampled(BytesView key, uint32_t level);

/// Decodes only what is asked for. False and nullopt mean that the row or its key is damaged. Results last until the next open().
class SelectedRow {
 public:
  /// The selection is valid, and outlives this object.
  explicit SelectedRow(const Selection& selection) : selection_{selection} {}

  /// Borrows both. `key` is in logical form.
  bool open(BytesView key, BytesView row) {
    key_values_.clear();
    key_ = key;
    whole_ = row;
    return (selection_.columns.empty() && !selection_.cells) || row_.open(row);
  }
  /// `number`: a position in Selection::columns.
  bool read(uint32_t number, ValueView& value) {
    const SelectColumn& column = selection_.columns[number];
    if (column.cell >= row_.cells()) return read_default(column, value);
    if (!row_.read(column.cell, value)) return false;
    if (const auto* real = std::get_if<double>(&value)) return !__builtin_isnan(*real);
    return !is_null(value) || !column.part || read_key(*column.part, value);
  }
  /// The row with only Selection::cells: it ends with the last of them, and has NULL for the others.
  std::optional<BytesView> project();

 private:
  bool read_default(const SelectColumn& column, ValueView& value);
  bool read_key(uint32_t part, ValueView& value);

  const Selection& selection_;
  BytesView key_;  // what follows key_values_
  BytesView whole_;
  RowReader row_;
  RowReader default_;
  std::vector<Value> key_values_;
  Bytes scratch_;
  std::pair<uint32_t, uint64_t> projected_;  // the items and the version in the header that scratch_ begins with
  size_t header_bytes_ = 0;
};

}  // namespace ddb::codec
