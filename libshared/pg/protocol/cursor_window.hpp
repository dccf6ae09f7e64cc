// The position of a cursor, and the rows that it has passed and may return to.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>

#include "base/bytes.hpp"
#include "pg/define/command.hpp"

namespace ddb::pg {

/// It throws Refusals. Not thread-safe.
class CursorWindow {
 public:
  using Row = Bytes;
  /// Returns the next row of the query; nullopt: it has ended. It is told how many will be asked for, this one included.
  using Source = std::function<std::optional<Row>(uint64_t wanted)>;

  /// With SCROLL it keeps 64 MB of rows, with NO SCROLL none, and otherwise 2 MB.
  explicit CursorWindow(std::optional<bool> scrolls) : scrolls_{scrolls} {}

  /// Calls `visit` for each row of the command's result, and returns their number. 55000, 54000: it cannot go back so far.
  uint64_t move(const FetchCommand& command, const Source& source, const std::function<void(const Row&)>& visit);
  /// nullptr: it is before the first row or behind the last.
  const Row* current() const;
  bool scrolls() const { return scrolls_.value_or(true); }

 private:
  int64_t rows_read() const { return dropped_ + std::ssize(rows_); }
  void go_to(int64_t place, const Source& source, int64_t further = 0);

  std::optional<bool> scrolls_;
  std::deque<Row> rows_;  // the latest that were read
  int64_t dropped_ = 0;   // before these
  size_t bytes_ = 0;
  int64_t place_ = 0;  // from 1; zero before the first row, one more than their number behind the last
};

}  // namespace ddb::pg
