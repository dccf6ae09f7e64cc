// The join remedies of read cursors. SQLite asks an inner table once for each outer row; these look-ups are batched (lookup_batcher.hpp).
// In a long join whose keys keep rising, a scan reads along instead (join_window.hpp).
#pragma once

#include <sqlite3.h>

#include <memory>
#include <span>
#include <vector>

#include "base/result.hpp"
#include "sql/read/cursor_page.hpp"
#include "sql/read/cursor_source.hpp"
#include "sql/read/piece_scan.hpp"
#include "sql/read/repeated_lookup.hpp"

namespace ddb::sql {

/// One cursor's part in the loops of its statement. It finds those of the other cursors in ReadContext::cursors.
class JoinLookups {
 public:
  JoinLookups(const CursorSource& source, CursorPage& page, PieceScan& scan, RepeatedLookup& repeated)
      : source_{source}, page_{page}, scan_{scan}, repeated_{repeated} {}

  /// Call it before the source starts with this plan.
  void begin_lookup(const ReadPlan& plan) {
    if (!source_.has_plan(plan)) loop_.reset();
    if (loop_) loop_->batcher.begin_lookup();
  }
  /// Those of xFilter, while it runs.
  void use_arguments(std::span<sqlite3_value*> arguments) { arguments_ = arguments; }
  /// Tells the loop how many rows were read. Only if has_loop().
  void end_lookup();
  bool has_loop() const { return loop_ != nullptr; }
  /// How many rows the loop's last read of several pages went through; zero: there was none.
  size_t rows_before() const { return loop_ ? loop_->rows : 0; }
  /// SQLite has wanted a row, and not only its index entry.
  void expect_rows() {
    if (loop_) loop_->batcher.expect_rows();
  }

  /// Without an index, loads only the rows that the predicted look-ups will find. nullptr: they are too many, or unknown.
  Result<TableCache*> load_subset();

  // These give the cursor its page. False: the pieces are to be read otherwise.
  /// The short way to filter_by_window(), for nearly all lookups of a long join. It needs no pieces.
  bool finds_in_window(sqlite3_value** arguments);
  Result<bool> filter_by_window();
  /// Takes the whole look-up from an earlier batch.
  bool filter_by_batch();
  /// Reads the first page of the next piece, along with those that are predicted to follow.
  Result<bool> read_batched();

 private:
  JoinLoop& loop();
  OuterRows rows_in_memory();
  std::vector<OuterRows> outer_rows();
  bool may_batch() const;
  void show(SpanCache::Slice slice);
  bool may_use_window(const KeyPiece& piece) const;
  bool take_from(JoinWindow& window, const KeyPiece& piece);

  const CursorSource& source_;
  CursorPage& page_;
  PieceScan& scan_;
  RepeatedLookup& repeated_;
  std::shared_ptr<JoinLoop> loop_;  // of the source's plan; null until it is needed
  std::span<sqlite3_value*> arguments_;
  KeyPiece looked_up_;  // in a window; kept for its memory
};

}  // namespace ddb::sql
