// Writes rows of one table in the order of their keys, so that long runs of new keys fill their pages.
//
// LMDB splits a full page in the middle, unless the new key is its last. A load in front of other rows would carry these along from page to
// page, and leave each half empty. So they are taken out for the time of the run, and put back behind it.
//
// LMDB searches from the root for a key above the last one of its cursor's page. So the rows that fit into a new page are held back, and
// the last of them is put first.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "lmdb/environment.hpp"

namespace ddb::lmdb {

/// Borrows the transaction, in which nobody else writes to the table. Errors: as WriteTxn's; then it must not commit.
class OrderedWriter {
 public:
  OrderedWriter(WriteTxn& txn, size_t table) : txn_{txn}, table_{table} {}

  /// `key` is above all earlier ones. No `value`: erases. Both must last until finish().
  Result<void> write(BytesView key, std::optional<BytesView> value);
  /// Before the commit.
  Result<void> finish();
  /// Of table `data`: the old leaves that have got a row without an older version, about. Long keys do not count.
  size_t leaves_with_new_rows() const { return leaves_; }

 private:
  using Rows = std::vector<std::pair<BytesView, BytesView>>;

  Result<void> lift();
  Result<void> append(BytesView key, BytesView value);
  Result<void> put_held();

  WriteTxn& txn_;
  const size_t table_;
  size_t run_ = 0;     // rows that were put between the same two old ones
  BytesView run_end_;  // the second of these; empty: there is none
  Rows lifted_;        // in old pages, which a transaction does not write over
  Rows held_;
  size_t room_ = 0;        // bytes that the run's last page has left behind these, at least; a wrong figure only wastes space
  size_t last_bytes_ = 0;  // of the run's last row in a page
  size_t leaves_ = 0;
  const char* counted_leaf_ = nullptr;
};

}  // namespace ddb::lmdb
