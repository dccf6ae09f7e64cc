// Table `data` of a store that has runs, as one snapshot of LMDB shows it (../runs/README.md).
#pragma once

#include <array>
#include <memory>
#include <span>

#include "lmdb/environment.hpp"
#include "lmdb/memtable.hpp"
#include "runs/merge_cursor.hpp"

namespace ddb::lmdb {

/// Within an open ResidencyCheck, bytes that are not in memory make a cursor fail with try_again, after all layers have asked for
/// theirs; pages of the tree throw NotResident. One thread at a time.
class RunView final : private runs::Storage {
 public:
  /// Enough for whoever reads in key order.
  static constexpr size_t small_cache_bytes = 1 << 20;

  /// `manifest` is that of `txn`, which must live until the next follow().
  RunView(const ReadTxn& txn, std::shared_ptr<const runs::Manifest> manifest, size_t cache_bytes = small_cache_bytes)
      : txn_{&txn}, manifest_{std::move(manifest)}, reader_{*this, cache_bytes} {}

  /// Moves to a later snapshot, and keeps the cache. Ends all cursors.
  void follow(const ReadTxn& txn, std::shared_ptr<const runs::Manifest> manifest);
  /// Makes an empty cursor one over the table. `memtables`: newest first; any may be null.
  void open(runs::MergeCursor& cursor, std::span<const Memtable* const> memtables = {});
  /// Errors: as runs::Reader's.
  Result<std::optional<Bytes>> get(std::span<const Memtable* const> memtables, BytesView key);

  const runs::Manifest& manifest() const { return *manifest_; }
  runs::Reader& reader() { return reader_; }

 private:
  Result<void> read(runs::PieceId piece, size_t offset, size_t size, Bytes& out) override;
  void read_ahead(runs::PieceId piece) override;
  std::unique_ptr<runs::Source> tree() override;
  Result<BytesView> locate(runs::PieceId piece);

  const ReadTxn* txn_;
  std::shared_ptr<const runs::Manifest> manifest_;
  runs::Reader reader_;
  std::array<std::pair<runs::PieceId, BytesView>, 256> located_{};  // in `txn_`, lately; run zero has no pieces
};

/// Over table `data` of a memtable, which must outlive it unchanged.
std::unique_ptr<runs::Source> source_of(const Memtable& memtable);

}  // namespace ddb::lmdb
