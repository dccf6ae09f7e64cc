// The keys that a cursor's look-up has yet to read, and the requests that read them page by page.
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "sql/read/cursor_page.hpp"
#include "sql/read/cursor_source.hpp"
#include "sql/read/token_search.hpp"

namespace ddb::sql {

/// The pieces ascend until prepare() or use_cache(). From then on the next one is the last.
class PieceScan {
 public:
  /// Reads go into `page`, which must be empty then.
  PieceScan(const CursorSource& source, const CursorPage& page) : source_{source}, page_{page} {}

  /// A look-up with these arguments begins, without pieces so far.
  void start(sqlite3_value** arguments);
  void set_pieces(std::vector<KeyPiece> pieces) { pieces_ = std::move(pieces); }
  /// As TokenSearch::narrow().
  Result<void> narrow(sqlite3_value* condition) { return tokens_.narrow(source_, condition, pieces_); }
  /// Chooses the size of pages, and what is asked of spans. `rows_before`: what the loop's last long look-up went through, or zero.
  void prepare(sqlite3_value** arguments, size_t rows_before, std::optional<FirstRead>& first);
  /// Puts the pieces' rows of a loaded table into the page. If the table is in a file, read_spilled() has to read them instead.
  Result<void> use_cache(TableCache& cache);
  /// What was read ahead goes.
  void leave_rest();

  const std::vector<KeyPiece>& pieces() const { return pieces_; }
  /// What is left of the span that is being read.
  const std::optional<env::KeySpan>& rest() const { return rest_; }
  bool is_done() const { return !rest_ && pieces_.empty(); }
  bool is_spilled() const { return spilled_ != nullptr; }
  bool searches_tokens() const { return tokens_.is_open(); }
  /// True if the page has only rows that passed the plan's filter.
  bool is_filtered() const { return is_filtered_; }
  /// True if the ranges return only the first rows in some order.
  bool selects_first() const { return selects_first_; }
  /// True if SQLite skips many rows without looking at them.
  bool has_long_offset() const { return offset_end_ > 0; }
  uint32_t page_rows() const { return page_rows_; }
  const Bytes& select() const { return select_; }

  // For pages that come from elsewhere.
  /// The first page of the next piece is at hand.
  void skip_piece(std::optional<env::KeySpan> rest) {
    pieces_.pop_back();
    rest_ = std::move(rest);
  }
  void skip_all() { pieces_.clear(); }
  void resume_at(const std::optional<env::KeySpan>& rest) { rest_ = rest; }
  void grow_pages();

  // Each of these needs !is_done(), and may leave the page empty.
  Result<void> read_spilled();
  /// Call it before the following ones. False: it has searched the next piece for tokens instead, which may have left none.
  Result<bool> begin_piece();
  /// Reads the next spans of an IN list into one page, whose rows are then locked together. False: it has read none.
  Result<bool> read_list_to_lock();
  /// Reads the next points, or a page of the next span.
  Result<void> read();

 private:
  void select_first(codec::Selection selection);
  Result<void> read_points();
  Result<void> read_span();

  const CursorSource& source_;
  const CursorPage& page_;
  std::vector<KeyPiece> pieces_;
  std::optional<env::KeySpan> rest_;
  std::shared_ptr<SpilledRows> spilled_;  // of a TableCache: the pieces are read from there
  TokenSearch tokens_;
  uint32_t page_rows_ = 0;
  uint32_t ahead_ = 0;     // pages
  size_t offset_end_ = 0;  // LIMIT plus a long OFFSET; zero: there is none
  Bytes select_;           // what is asked of spans
  bool limited_ = false;   // by LIMIT
  bool is_filtered_ = false;
  bool selects_columns_ = false;  // not all
  bool selects_first_ = false;
};

}  // namespace ddb::sql
