// A cursor that merges a table's rows with short and with long keys, in key order.
#pragma once

#include <optional>

#include "lmdb/long_rows.hpp"
#include "lmdb/page_cursor.hpp"

namespace ddb::lmdb {

/// As PageCursor. Without long keys it costs nothing more.
class RowCursor {
 public:
  explicit RowCursor(const PageCursor& rows) : rows_{rows} {}
  RowCursor(const PageCursor& rows, const std::optional<LongCursor>& long_rows) : rows_{rows}, long_rows_{long_rows} {}

  bool seek(BytesView key);         // first key >= `key`
  bool seek_before(BytesView key);  // last key < `key`
  bool next() { return long_rows_ ? next_of_two() : rows_.next(); }
  bool prev();

  bool valid() const { return is_long_ ? long_rows_->valid() : rows_.valid(); }
  BytesView key() const { return is_long_ ? long_rows_->key() : rows_.key(); }
  BytesView value() const { return is_long_ ? long_rows_->value() : rows_.value(); }
  uint64_t damaged() const { return rows_.damaged() != 0 || !long_rows_ ? rows_.damaged() : long_rows_->damaged(); }

 private:
  bool choose();
  bool next_of_two();

  // Of two, both stand at their first key at or above this one's, or on the way back at their last at or below.
  PageCursor rows_;
  std::optional<LongCursor> long_rows_;
  bool is_long_ = false;
  bool forward_ = true;
};

}  // namespace ddb::lmdb
