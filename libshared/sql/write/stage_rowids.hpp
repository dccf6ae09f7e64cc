// The rowids that the rows of a statement draw, and those that they bring, which later ones have to exceed.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "sql/numbering/row_ids.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/write/row_watcher.hpp"
#include "sql/write/used_rowids.hpp"

namespace ddb::sql {

/// The key that keeps a rowid unique under Clustering::rowid: that of its row, or of its entry in the key index.
IndexEntry rowid_claim(const Table& table, int64_t rowid);

/// Of one connection. Borrows its arguments, and tables until forget(). Not thread-safe.
class StageRowids {
 public:
  /// `numbers`: where drawn rowids are noted.
  StageRowids(RowIds& row_ids, RowidFloors& floors, DrawnNumbers& numbers)
      : row_ids_{row_ids}, numbers_{numbers}, used_{row_ids, floors} {}

  void watch_by(RowWatcher* watcher) { watcher_ = watcher; }
  void forget() { tables_.clear(); }
  UsedRowids& used() { return used_; }

  void begin_statement();
  /// `alone`: it is the only row of its run, and gets the same rowid however often it asks.
  void begin_row(bool alone);
  /// Drops what is still reserved.
  void end_run();
  /// Tells RowIds of those that rows brought.
  Result<void> end_statement();

  Result<int64_t> draw(const Table& table);
  /// Those that the next calls of draw() will give: so many at least.
  Result<std::vector<int64_t>> reserve(const Table& table, size_t count);
  /// A stored row has the one just drawn. The next one is more than `skip` above it.
  /// False: the row has to keep that one, and fail.
  bool pass_over(const Table& table, int64_t taken, int64_t skip);
  /// A row was written. No `before`: it is new.
  void note_row(const Table& table, const RowView* before, const RowView& after);

  /// In this statement, for a table whose rows are stored by another key.
  bool has_drawn(const Table& table, int64_t rowid);
  /// The key is that of a row which has drawn its rowid in this statement.
  bool is_drawn(BytesView key) const;

 private:
  struct Reserved {
    int64_t rowid;
    bool is_earlier;  // an earlier attempt has drawn it
  };
  struct OfTable {
    explicit OfTable(const Table* of);
    /// Returns an unused rowid. Fails as RowIds::next(), and with rowids_used_up().
    Result<int64_t> next(RowIds& ids, const DrawnNumbers& numbers);

    const Table* table;
    Course course;                   // ends with the key's type
    bool is_strict;                  // as in its KeySequence
    std::optional<int64_t> drawn;    // the rowid drawn last
    std::optional<int64_t> brought;  // the highest one that a row brought, not told to row_ids_ yet
    std::optional<int64_t> sole;     // that the row which is written has drawn: see begin_row()
    Bytes* run = nullptr;            // in drawn_: the last key of the run that was added to last; null: none in this statement
    int64_t run_end = 0;             // its rowid
    /// Where rows are stored by another key: the first and last of each run of rowids that the statement has drawn, which nobody else has.
    std::vector<std::pair<int64_t, int64_t>> fresh;
    std::deque<Reserved> reserved;  // for the next rows that draw one
  };

  OfTable& of(const Table& table);
  Result<void> fill(OfTable& own, size_t count);
  void note_brought(OfTable& own, int64_t rowid) const;
  void note_drawn(OfTable& own, const RowView& row);

  RowIds& row_ids_;
  DrawnNumbers& numbers_;
  RowWatcher* watcher_ = nullptr;
  UsedRowids used_;
  std::map<uint64_t, OfTable> tables_;
  std::map<Bytes, Bytes, std::less<>> drawn_;  // keys that the statement has drawn: of each run of rowids, the last by the first
  bool alone_ = false;
};

}  // namespace ddb::sql
