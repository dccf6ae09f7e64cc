// A cursor of a read table: pages of rows or index entries, decoded column by column as SQLite asks.
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <span>

#include "base/result.hpp"
#include "sql/read/current_row.hpp"
#include "sql/read/cursor_page.hpp"
#include "sql/read/cursor_source.hpp"
#include "sql/read/join_lookups.hpp"
#include "sql/read/piece_scan.hpp"
#include "sql/read/repeated_lookup.hpp"
#include "sql/read/totals_scan.hpp"

namespace ddb::sql {

/// Chooses where each page comes from. Its parts own all state, and none of them refers back to it.
class ReadCursor : public sqlite3_vtab_cursor {
 public:
  ReadCursor(ReadContext& context, ReadTable& table);
  ~ReadCursor();
  ReadCursor(const ReadCursor&) = delete;
  ReadCursor& operator=(const ReadCursor&) = delete;

  Result<void> filter(const ReadPlan& plan, std::span<sqlite3_value*> arguments);
  Result<void> next();
  bool at_end() const { return totals_.is_open() ? totals_.at_end() : page_.at_end(); }
  /// By position of declaration; columns.size() is "$key", the one after it "$row". Valid until the cursor moves.
  Result<ValueView> column(size_t position);
  /// The same in the most frequent case, and quicker: a cell of the row at hand that is not NULL. False: column() has to tell.
  bool read_cell(size_t position, ValueView& value) { return !totals_.is_open() && row_.read_cell(page_, position, value); }
  Result<int64_t> rowid();
  /// True if the ranges have applied the plan's filter to the present page (BI7).
  bool is_filtered() const { return scan_.is_filtered() || totals_.is_open(); }
  /// The same for all pages that are still to come.
  bool stays_filtered() const { return is_filtered() && !source_.learns(); }
  /// True if the rows come from a loaded table, which has applied the terms of the plan's key.
  bool is_from_cache() const { return page_.rows().cached != nullptr; }

 private:
  void end_lookup();
  Result<void> find(const ReadPlan& plan, sqlite3_value** arguments);
  Result<bool> filter_at_hand();
  Result<void> filter_by_cache(TableCache& cache);
  Result<void> next_page();
  Result<void> read_piece();
  Result<void> read_sorted();
  Result<void> load_rows();
  Result<void> load_columns();

  CursorSource source_;
  CursorPage page_;
  CurrentRow row_;
  TotalsScan totals_;
  PieceScan scan_{source_, page_};
  RepeatedLookup repeated_;
  JoinLookups join_{source_, page_, scan_, repeated_};
};

}  // namespace ddb::sql
