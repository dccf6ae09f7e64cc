// What a read cursor's row holds, column by column: from the row, from its key, or from an index entry alone.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/result.hpp"
#include "codec/row.hpp"
#include "sql/read/cursor_page.hpp"

namespace ddb::sql {

/// Decodes the row at the position of a CursorPage, and reads nothing. Positions of columns are those of ReadCursor::column().
/// Values are valid until reset().
class CurrentRow {
 public:
  /// Call it whenever the cursor moves.
  void reset();

  /// As ReadCursor::read_cell().
  bool read_cell(const CursorPage& page, size_t position, ValueView& value);
  /// Takes a column, or "$key", from the index entry. False: the entry does not have it.
  Result<bool> read_from_entry(const CursorPage& page, size_t position, ValueView& value);
  /// The page must have the row, and this column unless is_whole(). Not for "$key".
  Result<ValueView> column(const CursorPage& page, size_t position);
  /// The page must have the row, unless the table is stored by rowid.
  Result<int64_t> rowid(const CursorPage& page);
  /// A key that sorts the row by the plan's ORDER BY. The page must have the row.
  Result<Bytes> order_key(const CursorPage& page);

  /// Takes all of the row, of which the page has only some columns.
  Result<void> set_whole(Bytes value);
  bool is_whole() const { return whole_.has_value(); }

 private:
  BytesView row_value(const CursorPage& page) const { return whole_ ? *whole_ : page.row_value_at(page.position()); }
  Result<void> open_entry(const CursorPage& page);
  Result<codec::RowReader*> cells(const CursorPage& page);
  Result<ValueView> row_column(const CursorPage& page, size_t position);
  static Result<ValueView> key_column(const CursorPage& page, uint32_t id);
  Result<ValueView> computed_column(const CursorPage& page, size_t position);
  Result<ValueView> index_expression(const CursorPage& page, size_t number);

  std::optional<Bytes> whole_;  // read after all, where the page has some columns
  codec::RowReader whole_row_;
  std::optional<EntryReader> entry_;
  std::map<size_t, Value> expressions_;  // of indexes, by their numbers, as far as they were asked for
  std::vector<Value> computed_;
  Bytes scratch_;
};

}  // namespace ddb::sql
