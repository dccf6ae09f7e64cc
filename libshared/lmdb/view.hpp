// What the core reads: memtables over an LMDB snapshot, as one (A3).
#pragma once

#include <array>
#include <functional>
#include <memory>

#include "env/state.hpp"
#include "lmdb/environment.hpp"
#include "lmdb/memtable.hpp"

namespace ddb::lmdb {

/// The core's snapshot.
class SnapshotReader {
 public:
  /// `fatal` is called when it cannot be read, and must not return.
  SnapshotReader(ReadTxn txn, std::function<void(const Error&)> fatal) : txn_{std::move(txn)}, fatal_{std::move(fatal)} {
    txn_.cache_branches();
  }

  std::optional<BytesView> get(env::Table table, BytesView key) const;
  void renew();  // to the newest; every cursor in use is invalid from now on
  RowCursor cursor(env::Table table) const { return txn_.rows(table); }
  const ReadTxn& txn() const { return txn_; }
  [[noreturn]] void stop(const Error& error) const;

 private:
  ReadTxn txn_;
  std::function<void(const Error&)> fatal_;
};

/// Generations newest first, then the snapshot.
class View {
 public:
  View(SnapshotReader& snapshot, const Memtable* current, const Memtable* flushing)
      : snapshot_{snapshot}, generations_{current, flushing} {}

  std::optional<BytesView> get(env::Table table, BytesView key) const;
  std::unique_ptr<env::Cursor> cursor(env::Table table, BytesView end) const;

 private:
  SnapshotReader& snapshot_;
  std::array<const Memtable*, 2> generations_;  // either may be null
};

}  // namespace ddb::lmdb
