// Reads the blocks, indexes and filters of runs through a cache.
#pragma once

#include <memory>

#include "runs/block.hpp"
#include "runs/block_cache.hpp"
#include "runs/block_index.hpp"
#include "runs/filter.hpp"
#include "runs/manifest.hpp"
#include "runs/source.hpp"

namespace ddb::runs {

/// Where pieces are kept. It verifies none of their bytes.
class Storage {
 public:
  virtual ~Storage() = default;
  /// Appends a part of a piece to `out`. try_again: it is not in memory, and the disk has been asked for it. bad_data, io.
  virtual Result<void> read(PieceId piece, size_t offset, size_t size, Bytes& out) = 0;
  /// Asks the disk for a whole piece, and does not wait.
  virtual void read_ahead(PieceId piece) = 0;
  /// A cursor over the tree that the store had before its runs.
  virtual std::unique_ptr<Source> tree() = 0;
};

/// Errors: those of the storage, and bad_data for a damaged frame. One thread at a time.
class Reader {
 public:
  template <class Decoded>
  using Loaded = Result<std::shared_ptr<const Decoded>>;

  /// `storage` outlives it.
  Reader(Storage& storage, size_t cache_bytes) : storage_{storage}, cache_{cache_bytes} {}

  Loaded<BlockIndex> index(const Run& run);
  Loaded<Block> block(const Run& run, const BlockIndex& index, uint32_t number, bool is_scanned);
  Loaded<Filter> filter(const Run& run, uint32_t part);
  /// Whether the run's filter passes the hash of a stem.
  Result<bool> may_hold(const Run& run, uint64_t hash);
  Storage& storage() const { return storage_; }

 private:
  template <class Decoded, class... Arguments>
  Loaded<Decoded> load(const Run& run, uint64_t offset, size_t size, bool is_scanned, Arguments... arguments);
  Result<Bytes> read(const Run& run, uint64_t offset, size_t size);

  Storage& storage_;
  ShardedBlockCache cache_;
};

/// bad_data, with advice.
std::unexpected<Error> damaged_run(uint64_t run);

}  // namespace ddb::runs
