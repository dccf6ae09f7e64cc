// What the core reads of table `data` in a store that has runs: as View, for that table (A3).
#pragma once

#include <forward_list>
#include <functional>

#include "lmdb/run_view.hpp"

namespace ddb::lmdb {

/// Core's. `memtables`: newest first; any may be null.
class RunState {
 public:
  /// `fatal` is called when the state cannot be read, and must not return.
  RunState(const ReadTxn& txn, std::shared_ptr<const runs::Manifest> manifest, size_t cache_bytes,
           std::function<void(const Error&)> fatal)
      : view_{txn, std::move(manifest), cache_bytes}, fatal_{std::move(fatal)} {}

  /// The value is valid until end_views().
  std::optional<BytesView> get(std::span<const Memtable* const> memtables, BytesView key);
  std::unique_ptr<env::Cursor> cursor(std::span<const Memtable* const> memtables, BytesView end);
  /// As env::State's. `bytes_max`: of keys and values in any one layer.
  std::optional<env::Extent> first_extent(std::span<const Memtable* const> memtables, const env::KeySpan& span,
                                          uint64_t bytes_max);
  void end_views() { values_.clear(); }
  RunView& view() { return view_; }

 private:
  void give_up(const Error& error) const;

  RunView view_;
  const std::function<void(const Error&)> fatal_;
  std::forward_list<Bytes> values_;  // that get() has returned: their blocks may leave the cache
};

}  // namespace ddb::lmdb
