// The entries of one index for many rows: from as few of their columns as it takes.
#pragma once

#include <memory>
#include <optional>

#include "base/result.hpp"
#include "env/kv.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/row_decoder.hpp"
#include "sql/row/sorter.hpp"

namespace ddb::sql {

/// Not thread-safe. Borrows nothing.
class EntryMaker {
 public:
  static Result<std::unique_ptr<EntryMaker>> open(const Table& table, const Index& index);

  /// What of the rows is wanted, for ScanRequest::select; empty: all.
  const Bytes& select() const { return select_; }
  /// What a row, whole or as select() has it, has in the index, by key. Errors: as of RowDecoder and RowWriter.
  Result<std::vector<IndexEntry>> entries(const env::KeyValue& stored);
  /// The entries of a page of rows.
  Result<void> add(const std::vector<env::KeyValue>& rows, Sorter& to);

 private:
  EntryMaker(const Table& table, const Index& index);
  Result<void> add_stored(const std::vector<env::KeyValue>& rows, Sorter& to);

  const Table table_;  // with this index alone: what others compute might fail, or want other columns
  const Bytes select_;
  RowDecoder decoder_{table_};
  std::optional<RowWriter> writer_;
};

}  // namespace ddb::sql
