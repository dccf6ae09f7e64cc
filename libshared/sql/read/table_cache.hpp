// Rows of a table that one statement keeps coming back to: read once, then sorted by whatever path is asked for.
//
// SQLite asks for the inner table of a join once for every outer row, and builds no index for a virtual table.
// Loading is ski rental: it never costs more than the statement has spent on the table before. A table that does not fit in memory
// is sorted in temporary files, and so is one that the statement keeps writing.
// The rows are read speculatively (R7): the whole table joins the read set only if it is searched without
// an index, or for many rows.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "base/result.hpp"
#include "sql/parse/schema.hpp"
#include "sql/read/key_ranges.hpp"
#include "sql/read/spilled_rows.hpp"
#include "sql/row/reader.hpp"
#include "sql/row/row_decoder.hpp"
#include "sql/row/stored_columns.hpp"

namespace ddb::sql {

/// What the table caches of one statement share.
struct CacheResources {
  size_t bytes = 0;       // of rows in memory
  uint64_t work = 0;      // what the statement has read of all tables, in rows of a scan
  bool in_memory = true;  // false: every table spills
  /// Lets other sessions run. An error ends the statement.
  std::function<Result<void>()> yield = [] { return Result<void>{}; };
};

class TableCache {
 public:
  using Rows = std::vector<env::KeyValue>;  // ascending by key

  TableCache(const Table& table, CacheResources& resources);

  /// The statement has made so many requests for this table, which have returned so many rows.
  void spent(uint64_t requests, uint64_t rows);
  /// What the plan uses of the rows will be there once loaded() says so.
  void want(const ReadPlan& plan);
  /// From now on it only holds the rows with these keys, on the path of one stored column with binary collation.
  void restrict_to(const KeyPath& path, std::set<Bytes> keys);
  bool is_restricted_to(const Bytes& key) const { return subset_.contains(key); }
  int restrictions() const { return restrictions_; }
  /// Applies the latest own writes to a spilled table, so that it stays loaded.
  Result<void> catch_up(Reader& reader);
  /// All rows are here, own writes included, as of now.
  bool loaded(const Reader& reader) const;
  /// Loads as much as has been earned; as loaded(). `scans_all`: the plan is about to read the whole table; the second time loads it.
  Result<bool> load(Reader& reader, const ReadPlan& plan, bool scans_all);

  /// Then file() has the rows, instead of rows() and find().
  bool is_spilled() const { return spilled_ != nullptr; }
  /// The rows in the order of a path. Only when loaded().
  Result<std::shared_ptr<SpilledRows>> file(Reader& reader, const KeyPath& path);

  std::shared_ptr<const Rows> rows() const { return rows_; }
  /// They lack columns that no plan had wanted.
  bool some_columns() const { return columns_.has_value(); }
  /// Numbers of the rows in these pieces of a path, ascending in its order. Only when loaded().
  Result<std::vector<uint32_t>> find(Reader& reader, const KeyPath& path, const std::vector<KeyPiece>& pieces);

 private:
  using Sorted = std::vector<std::pair<Bytes, uint32_t>>;

  bool is_current(const Reader& reader) const;
  bool is_over_memory() const;
  uint64_t credit() const;
  void start_anew(uint64_t generation);
  Result<void> load_page(Reader& reader, uint32_t rows);
  Result<void> spill();
  Result<void> apply_write(Reader& reader, const Bytes& key, SpilledRows& rows);
  Bytes selection() const;
  Result<std::shared_ptr<SortedFile>> sort_file(const KeyPath& path);
  void note_table(Reader& reader);
  void note_found(Reader& reader, const KeyPath& path, const std::vector<KeyPiece>& pieces, const std::vector<uint32_t>& found);
  Result<std::vector<uint32_t>> find_sorted(const KeyPath& path, const std::vector<KeyPiece>& pieces);
  Result<const Sorted*> sorted(const KeyPath& path);
  Result<Bytes> path_key(const KeyPath& path, const Bytes& prefix, const env::KeyValue& row);
  Result<void> append_computed(Bytes& key, const KeyPath& path, const env::KeyValue& row);
  std::vector<uint32_t> find_rows(const std::vector<KeyPiece>& pieces) const;

  const Table& table_;
  CacheResources& resources_;
  const env::KeySpan span_;  // of all rows
  RowDecoder decoder_;
  StoredColumns stored_;
  std::vector<const ReadPlan*> plans_;                           // that had their say in want()
  std::optional<std::vector<uint32_t>> columns_{std::in_place};  // wanted, ascending; nullopt: all
  bool widened_ = false;                                         // since rows_ were asked for
  Bytes select_;                                                 // of rows_
  env::Cells cells_ = env::all_cells;                            // of select_ (CV3)
  std::shared_ptr<Rows> rows_ = std::make_shared<Rows>();
  std::optional<env::KeySpan> rest_;  // what is still to be loaded
  bool started_ = false;
  bool given_up_ = false;    // changed under the statement's hands again and again
  uint64_t generation_ = 0;  // of the table in the write buffer
  int restarts_ = 0;
  uint64_t requests_spent_ = 0;
  uint64_t rows_spent_ = 0;
  uint64_t rows_loaded_ = 0;
  std::map<const ReadPlan*, uint64_t> scans_;
  size_t bytes_ = 0;  // of rows_
  MemoryReservation memory_{MemoryUse::cache};
  Timestamp read_ts_;                    // of the rows
  size_t noted_ = 0;                     // spans that were added to the read set one by one
  std::optional<uint64_t> noted_era_;    // of the reader, when the whole table was added
  std::shared_ptr<SortedFile> spilled_;  // by key
  std::vector<std::shared_ptr<SpilledRows>> files_;
  std::set<Bytes> written_;  // keys of rows that are outdated in spilled_
  std::set<Bytes> subset_;   // empty: all rows are wanted
  uint32_t subset_column_ = 0;
  int restrictions_ = 0;
  std::vector<std::pair<KeyPath, Sorted>> paths_;
};

/// The prefix of a path's keys. A column's path, which exists in memory alone, borrows the rows'.
Bytes path_prefix(const Table& table, const KeyPath& path);

}  // namespace ddb::sql
