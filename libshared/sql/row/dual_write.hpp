// While a migration is open, each write also maintains the other schema's columns and indexes (SC8 and SC9 in catalog.hpp).
#pragma once

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "sql/row/counterpart.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/row_decoder.hpp"
#include "sql/row/write_buffer.hpp"

namespace ddb::sql {

/// Borrows the table. Not thread-safe.
class DualWrite {
 public:
  /// `table` must have a counterpart in Table::other. `number` is passed to CounterpartMaker.
  static Result<std::unique_ptr<DualWrite>> open(const Table& table, const Numbering& number);

  /// Whether the other schema stores a separate copy of the rows.
  bool has_own_rows() const { return other_.rows != table_.rows; }

  // For rows that both schemas share, in stored form.

  /// Adds the row's entries for indexes that only the other schema has.
  Result<void> add_entries(BytesView key, BytesView value, std::vector<IndexEntry>& to);
  /// Checks the row against the other schema's constraints. Errors: failed, with SQLite's message.
  Result<void> check(BytesView key, BytesView value);

  // For a separate copy. `there` is the counterpart's stored value, or empty. While the other schema's constraints are not
  // enforced, a row that violates them has no counterpart.

  Result<Bytes> key_of(const RowView& row) const { return counterpart_key(table_, row, other_); }
  Result<void> insert(const RowView& row, WriteBuffer& buffer);
  Result<void> erase(const RowView& row, BytesView there, WriteBuffer& buffer);
  Result<void> update(const RowView& before, const RowView& after, BytesView there, WriteBuffer& buffer);

 private:
  DualWrite(const Table& table, RowWriter writer)
      : table_{table}, other_{table.other.front()}, writer_{std::move(writer)}, decoder_{other_} {}

  const Table& table_;
  const Table& other_;
  RowWriter writer_;
  RowDecoder decoder_;
  const bool same_key_ = std::ranges::equal(
      table_.key_columns(), other_.key_columns(),
      [](const KeyColumn& a, const KeyColumn& b) { return a.column == b.column && a.collation == b.collation; });
  std::unique_ptr<RealTable> real_;          // checks the constraints of shared rows
  std::unique_ptr<CounterpartMaker> maker_;  // builds the rows of a separate copy
};

}  // namespace ddb::sql
