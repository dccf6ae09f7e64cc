#include "sql/read/join_window.hpp"

#include <algorithm>
#include <utility>

#include "base/below.hpp"

namespace ddb::sql {

namespace {

constexpr uint32_t window_rows_min = 64;
constexpr uint32_t window_rows_max = 8192;
constexpr uint32_t window_growth = 4;
constexpr uint32_t window_pages_ahead = 2;  // once pages are of the full size
constexpr uint32_t failures_max = 8;
constexpr uint32_t steps_max = 4;  // before a binary search

}  // namespace

/// The first row at or above `key`; those before `from` are below it.
uint32_t JoinWindow::seek(uint32_t from, const Bytes& key) const {
  const std::vector<env::KeyValue>& rows = page_->read;
  for (const uint32_t end = from + steps_max; from < end; ++from)
    if (from == rows.size() || !is_below(rows[from].key, key)) return from;
  return static_cast<uint32_t>(std::ranges::lower_bound(rows.begin() + from, rows.end(), key, {}, &env::KeyValue::key) -
                               rows.begin());
}

bool JoinWindow::find(const Reader& reader, const KeyPiece& piece, Rows& rows) {
  if (page_ == nullptr || era_ != reader.era()) return false;
  if (piece.point() ? !is_below(piece.start, covered_.end) : is_below(covered_.end, piece.end)) return false;
  const std::vector<env::KeyValue>& read = page_->read;
  const bool goes_on = at_ < read.size() && !is_below(piece.start, read[at_].key);
  if (!goes_on && piece.start < covered_.start) return false;
  rows.begin = rows.end = at_ = seek(goes_on ? at_ : 0, piece.start);
  if (!piece.point()) {
    rows.end = seek(at_, piece.end);
  } else if (at_ < read.size() && !is_below(piece.start, read[at_].key)) {
    ++rows.end;
  }
  ++lookups_;
  return true;
}

bool JoinWindow::should_read(Reader& reader, const KeyPiece& piece, const Terms& terms) {
  if (era_ != reader.era()) close(reader);
  if (page_ != nullptr && piece.start >= covered_.start) {
    if (rest_ && lookups_ > 0 && lookups_ * terms.rows_per_lookup >= page_->size()) return true;
    failures_ = std::min(failures_ + 1, failures_max);
    close(reader);
  }
  rising_ = piece.start > last_ ? rising_ + 1 : 1;
  last_ = piece.start;
  if (rising_ < terms.rising_min << failures_) return false;
  close(reader);
  return true;
}

Result<void> JoinWindow::read(Reader& reader, const KeyPiece& piece, Bytes end, Bytes select) {
  auto next = std::make_shared<ReadPage>();
  next->some_columns = !select.empty();
  if (page_ != nullptr)
    next->read.assign(page_->read.begin() + seek(0, piece.start), page_->read.end());  // the piece may begin there
  env::KeySpan span = rest_ ? *std::exchange(rest_, {}) : env::KeySpan{piece.start, end};
  covered_ = {std::min(piece.start, span.start), std::move(end)};
  page_.reset();
  rising_ = 0;
  rows_ = std::clamp(rows_ * window_growth, window_rows_min, window_rows_max);
  const uint32_t ahead = rows_ == window_rows_max ? window_pages_ahead : 0;
  auto page = reader.scan_stored(
      {.span = std::move(span), .reverse = false, .rows_max = rows_, .ahead = ahead, .select = std::move(select)});
  if (!page) return std::unexpected(page.error());
  page->rows.insert(page->rows.begin(), std::move_iterator{next->read.begin()}, std::move_iterator{next->read.end()});
  next->read = std::move(page->rows);
  page_ = std::move(next);
  rest_ = std::move(page->rest);
  if (rest_) covered_.end = rest_->start;
  era_ = reader.era();
  at_ = 0;
  lookups_ = 0;
  return {};
}

void JoinWindow::close(Reader& reader) {
  if (rest_) reader.leave(*rest_);
  rest_.reset();
  page_.reset();
  rows_ = 0;
}

}  // namespace ddb::sql
