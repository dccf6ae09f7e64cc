// Columns of stored rows, one by one: of most rows only one or two are wanted.
#pragma once

#include <vector>

#include "base/result.hpp"
#include "codec/row.hpp"
#include "sql/row/rows.hpp"

namespace ddb::sql {

/// For rows of one table, which it borrows like them. Not for generated columns: row_decoder.hpp has those.
class StoredColumns {
 public:
  explicit StoredColumns(const Table& table) : table_{table} {}

  /// Goes on to this row.
  Result<void> open(BytesView key, BytesView value);
  /// A column that is_stored(), or the rowid. Until the next open().
  Result<ValueView> value(uint32_t column);

 private:
  Result<ValueView> key_value(uint32_t column);

  const Table& table_;
  BytesView key_;
  codec::RowReader cells_;
  codec::RowReader missing_;
  std::vector<Value> key_values_;  // empty: not decoded
};

}  // namespace ddb::sql
