// A look-up whose ranges add up their rows for the statement's TotalsRead, and return none.
#pragma once

#include <optional>
#include <vector>

#include "base/result.hpp"
#include "sql/read/cursor_source.hpp"

namespace ddb::sql {

/// What SQLite takes for a row is a page of totals: between two of them it looks whether it is to go on.
class TotalsScan {
 public:
  /// Adds the first pages of the pieces, which ascend. Reads nothing if the totals are declined.
  Result<void> start(const CursorSource& source, std::vector<KeyPiece> pieces);
  Result<void> add_page(const CursorSource& source);
  /// Ends the look-up. What was read ahead of it goes.
  void close(const CursorSource& source);

  bool is_open() const { return is_open_; }
  bool at_end() const { return !rest_ && pieces_.empty(); }

 private:
  void leave_pieces(const CursorSource& source);

  bool is_open_ = false;
  std::vector<KeyPiece> pieces_;      // still to be read, the next one last
  std::optional<env::KeySpan> rest_;  // of the span being read
};

}  // namespace ddb::sql
