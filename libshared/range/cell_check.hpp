// Decides whether the writes of others have left the cells that a transaction has read as they were (CV1, CV2).
#pragma once

#include <cstddef>

#include "codec/row.hpp"
#include "mvcc/lock.hpp"
#include "mvcc/reader.hpp"

namespace ddb::range {

/// Serves one request, and borrows the reader. Cells are compared as bytes, so a cell that is missing differs from any other. A value
/// that is no row always counts as changed. All errors are bad_data.
class CellCheck {
 public:
  /// Bounds the time for which a request holds up its store. Further versions count as changed.
  static constexpr size_t versions_max = 16'384;

  CellCheck(mvcc::Reader& reader, Timestamp read_ts) : reader_{reader}, read_ts_{read_ts} {}

  /// Whether the row existed at read_ts, and each later version has the same `cells`.
  Result<bool> versions_keep(BytesView key, env::Cells cells);
  /// Whether the row existed at read_ts, and has the same `cells` if the lock commits.
  Result<bool> lock_keeps(const mvcc::LockAt& at, env::Cells cells);

 private:
  Result<bool> open_read_row(BytesView key);
  bool has_same(BytesView row, env::Cells cells);

  mvcc::Reader& reader_;
  const Timestamp read_ts_;
  size_t versions_ = 0;
  Bytes read_row_;  // at read_ts
  codec::RowReader read_;
  codec::RowReader other_;
};

}  // namespace ddb::range
