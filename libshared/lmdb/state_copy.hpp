// A copy of the state with full pages and no free ones, which is made while the store serves and then takes its place (A12).
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "env/fs.hpp"
#include "lmdb/environment.hpp"
#include "lmdb/memtable.hpp"
#include "lmdb/record.hpp"

namespace ddb::lmdb {

/// Between flushes, it has exactly those rows of the state that are below its position. Flusher's. Errors: as WriteTxn's; after one it is
/// good for nothing but its destruction, which removes its files.
class StateCopy {
 public:
  /// `directory`: of the store.
  static Result<std::unique_ptr<StateCopy>> begin(const std::string& directory, uint64_t map_bytes);
  /// Removes what a stopped store has left of one.
  static void discard(const std::string& directory);
  StateCopy(const StateCopy&) = delete;
  StateCopy& operator=(const StateCopy&) = delete;
  ~StateCopy();

  /// Copies the next rows, about `bytes` of them, in one transaction. True: it has all.
  Result<bool> extend(const Environment& state, size_t bytes);
  /// Of the rows.
  uint32_t percent() const { return percent_; }
  /// A flush has written this memtable to the state.
  Result<void> follow(const Memtable& flushed);
  /// The pieces with these keys were erased from the state. New ones are always above the position.
  Result<void> follow_pieces(std::span<const Bytes> erased);

  /// Once it has all: compares its numbers of rows with the state's, adds manifest and record, syncs, and closes its files.
  Result<void> seal(const Environment& state, const StoreRecord& record);
  /// Once it is sealed: renames its files to those of the state. After an error or a crash, the state is the old one or the copy.
  Result<void> replace_state(env::FileSystem& files) const;

 private:
  explicit StateCopy(std::string directory) : directory_{std::move(directory)} {}
  Result<size_t> extend_table(const ReadTxn& state, WriteTxn& txn, size_t bytes);
  Result<size_t> copy_rows(auto at, size_t table, WriteTxn& txn, size_t bytes);
  bool omits(size_t table) const;
  uint64_t weigh(const auto& rows_of) const;
  Result<void> follow_table(const Memtable::Entries& entries, size_t table);

  const std::string directory_;
  std::unique_ptr<Environment> env_;
  size_t table_ = 0;         // the position: this table of env/state.hpp, or after these the pieces of runs,
  Bytes key_;                // and this key in it
  bool omits_tree_ = false;  // of table `data`, whose rows are all in runs (LS11)
  uint32_t percent_ = 0;
};

}  // namespace ddb::lmdb
