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
  /// Of a table that has one in Table::other. `number`: as CounterpartMaker's.
  static Result<std::unique_ptr<DualWrite>> open(const Table& table, const Numbering& number);

  /// Else both sides have the same rows.
  bool has_own_rows() const { return other_.rows != table_.rows; }

  // Of shared rows, as they are stored.

  /// Adds the entries that a row has in indexes which the other side alone has.
  Result<void> add_entries(BytesView key, BytesView value, std::vector<IndexEntry>& to);
  /// Whether the other side takes it. failed: SQLite's word on why not.
  Result<void> check(BytesView key, BytesView value);

  // Of rows of its own. `there`: the stored value of the counterpart, empty if there is none. Where rows do not have to fit, one that does
  // not has no counterpart.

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
  std::unique_ptr<RealTable> real_;          // of shared rows that have to fit
  std::unique_ptr<CounterpartMaker> maker_;  // of rows of its own
};

}  // namespace ddb::sql
