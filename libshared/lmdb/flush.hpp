// Writes one memtable to LMDB, whole or in slices (A2), and lets the log's needless segments go (W7).
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "env/fs.hpp"
#include "lmdb/disk_space.hpp"
#include "lmdb/engine.hpp"
#include "lmdb/environment.hpp"
#include "lmdb/memtable.hpp"
#include "lmdb/record.hpp"
#include "lmdb/shrinker.hpp"
#include "wal/log.hpp"

namespace ddb::lmdb {

/// The store's record in memory, equal to the one in LMDB. Any thread.
class KeptRecord {
 public:
  explicit KeptRecord(StoreRecord record) : record_{std::move(record)} {}
  StoreRecord get() const;
  /// Saves the record as `edit` changes it, and commits `txn`.
  Result<void> commit(const Environment& env, WriteTxn& txn, Durability durability, const std::function<void(StoreRecord&)>& edit);

 private:
  mutable std::mutex mutex_;
  StoreRecord record_;  // under mutex_
};

/// What a flush works on; outlives it.
struct FlushContext {
  const Environment& env;
  env::FileSystem& files;
  std::string directory;
  wal::Log& log;
  KeptRecord& record;
  DiskSpace& space;
  Shrinker& shrinker;
  std::atomic<uint64_t>& commits;  // of flushes, so that the core's reader can follow
};

class FlushJob final : public Flush {
 public:
  /// See StoreOptions.
  struct Slice {
    size_t ops = 0;
    size_t pages = 0;

    bool divides(size_t keys) const { return ops != 0 && keys > ops; }
  };
  FlushJob(FlushContext& context, std::shared_ptr<const Memtable> memtable, FlushPoint point, const Slice& slice);
  /// `write` becomes a part of the first transaction.
  void begin_with(std::function<Result<void>(WriteTxn&)> write) { first_write_ = std::move(write); }

  Result<bool> step() override;
  bool has_begun() const override { return has_begun_; }
  bool done() const override { return done_; }
  bool sliced() const override { return sliced_; }
  TreeWrites tree_writes() const override { return tree_writes_; }

 private:
  /// The next operation. Range records come last: they move the applied indexes.
  struct Place {
    size_t table = 0;  // index into the order of tables
    Memtable::Entries::const_iterator at;
  };

  Result<bool> attempt();
  Result<bool> attempt_with_all_space();
  Result<void> plan();
  Result<bool> prepare_slices();
  bool is_large() const;
  bool is_full(const WriteTxn& txn, size_t ops) const;
  Result<void> write_slice(WriteTxn& txn);
  Result<void> write_table(WriteTxn& txn, size_t& ops);
  Result<void> write_records(WriteTxn& txn);
  Result<void> finish_slice(WriteTxn& txn, bool last);
  void note_format(StoreRecord& record) const;
  Place start_of(size_t table) const;

  FlushContext& context_;
  const std::shared_ptr<const Memtable> memtable_;
  const FlushPoint point_;
  const Slice slice_;
  std::function<Result<void>(WriteTxn&)> first_write_;  // may be empty
  bool sliced_;
  std::optional<uint64_t> image_;  // once it is durable: its size
  Place place_;
  TreeWrites tree_writes_;
  wal::Position position_;  // that the last slice wrote
  bool is_planned_ = false;
  bool is_tight_ = false;  // space is, so slices are small
  bool has_begun_ = false;
  bool done_ = false;
};

}  // namespace ddb::lmdb
