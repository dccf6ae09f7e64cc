#include "lmdb/row_cursor.hpp"

namespace ddb::lmdb {

namespace {

template <class Cursor>
void move_before(Cursor& cursor, BytesView key) {
  if (cursor.seek(key)) {
    cursor.prev();
  } else if (cursor.damaged() == 0) {
    cursor.last();
  }
}

}  // namespace

/// Where a page is damaged the rest cannot be told: nothing is valid then.
bool RowCursor::choose() {
  if (damaged() != 0) {
    is_long_ = rows_.damaged() == 0;
    return false;
  }
  const bool ahead = rows_.valid() && long_rows_->valid() && (long_rows_->key() < rows_.key()) == forward_;
  is_long_ = long_rows_->valid() && (!rows_.valid() || ahead);
  return valid();
}

bool RowCursor::seek(BytesView key) {
  rows_.seek(key);
  if (!long_rows_) return rows_.valid();
  forward_ = true;
  long_rows_->seek(key);
  return choose();
}

bool RowCursor::seek_before(BytesView key) {
  move_before(rows_, key);
  if (!long_rows_) return rows_.valid();
  forward_ = false;
  move_before(*long_rows_, key);
  return choose();
}

bool RowCursor::next_of_two() {
  if (!forward_) {
    const Bytes here{key()};
    seek(here);
  }
  is_long_ ? long_rows_->next() : rows_.next();
  return choose();
}

bool RowCursor::prev() {
  if (!long_rows_) return rows_.prev();
  if (forward_) return seek_before(Bytes{key()});
  is_long_ ? long_rows_->prev() : rows_.prev();
  return choose();
}

}  // namespace ddb::lmdb
