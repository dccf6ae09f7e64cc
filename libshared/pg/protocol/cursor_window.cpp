#include "pg/protocol/cursor_window.hpp"

#include <algorithm>

#include "pg/define/refusals.hpp"

namespace ddb::pg {

[[noreturn]] static void stop_going_back(bool said_scroll) {
  if (said_scroll) define::stop("54000", "a SCROLL cursor can go back over 64 MB of rows at most", "declare it again");
  define::stop("55000", "cursor can only scan forward", "Declare it with SCROLL option to enable backward scan.");
}

const CursorWindow::Row* CursorWindow::current() const {
  return place_ > dropped_ && place_ <= rows_read() ? &rows_[static_cast<size_t>(place_ - dropped_ - 1)] : nullptr;
}

/// `further`: the rows that will be wanted behind that place.
void CursorWindow::go_to(int64_t place, const Source& source, int64_t further) {
  const size_t bytes_max = !scrolls_ ? 2 << 20 : *scrolls_ ? 64 << 20 : 0;
  const auto size_of = [](const Row& row) { return sizeof(Row) + row.size(); };
  place = std::max<int64_t>(place, 0);
  if ((dropped_ > 0 && place <= dropped_) || (!scrolls() && place < place_)) stop_going_back(scrolls_ == true);
  while (rows_read() < place) {
    auto row = source(static_cast<uint64_t>(place - rows_read()) + static_cast<uint64_t>(further));
    if (!row) break;
    bytes_ += size_of(rows_.emplace_back(*std::move(row)));
    for (; bytes_ > bytes_max && rows_.size() > 1; ++dropped_, rows_.pop_front()) bytes_ -= size_of(rows_.front());
  }
  place_ = std::min(place, rows_read() + 1);
}

uint64_t CursorWindow::move(const FetchCommand& command, const Source& source, const std::function<void(const Row&)>& visit) {
  using Way = FetchCommand::Way;
  const auto visit_current = [&] { return current() != nullptr && (visit(*current()), true); };
  if (command.way == Way::absolute || command.way == Way::relative || command.count == 0) {
    const bool is_from_end = command.way == Way::absolute && command.count < 0;
    if (is_from_end) go_to(INT64_MAX, source);
    const int64_t place = command.way == Way::absolute && !is_from_end ? command.count : place_ + command.count;
    if (!scrolls() && place == place_ && current() != nullptr && !command.move) stop_going_back(false);
    go_to(place, source);
    return visit_current() ? 1 : 0;
  }
  int64_t passed = 0;
  for (; passed < command.count; ++passed) {
    go_to(place_ + (command.way == Way::forward ? 1 : -1), source, command.count - passed - 1);
    if (!visit_current()) break;
  }
  return static_cast<uint64_t>(passed);
}

}  // namespace ddb::pg
