// Writes rows of one table in the order of their keys, so that long runs of new keys fill their pages.
//
// LMDB splits a full page in the middle, unless the new key is its last. A load in front of other rows would carry these along from page to
// page, and leave each half empty. So they are taken out for the time of the run, and put back behind it.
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

  /// `key` is above all earlier ones. No `value`: erases.
  Result<void> write(BytesView key, std::optional<BytesView> value);
  /// Before the commit.
  Result<void> finish();

 private:
  Result<void> lift();

  WriteTxn& txn_;
  const size_t table_;
  size_t run_ = 0;                                       // rows that were put between the same two old ones
  BytesView run_end_;                                    // the second of these; empty: there is none
  std::vector<std::pair<BytesView, BytesView>> lifted_;  // in old pages, which a transaction does not write over
};

}  // namespace ddb::lmdb
