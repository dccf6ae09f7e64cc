// Manages a store's disk space: its reserve, its free pages, and the two low-space marks (A7, A10).
#pragma once

#include <cstdint>
#include <string>

#include "env/fs.hpp"
#include "lmdb/engine.hpp"
#include "lmdb/free_pages.hpp"
#include "wal/log.hpp"

namespace ddb::lmdb {

constexpr uint64_t write_bytes_max = 1 << 20;  // more than LMDB writes at once

std::string reserve_path(const std::string& directory);

/// LMDB calls a write that was cut short an I/O error. That becomes store_full if the disk of `directory` is full.
Error explain_short_write(Error error, env::FileSystem& files, const std::string& directory);

/// Flusher's. What it is given outlives it. Errors: bad_data, io.
class DiskSpace {
 public:
  DiskSpace(const Environment& env, env::FileSystem& files, wal::Log& log, std::string directory, const StoreOptions& options);

  struct Report {
    SpaceState state = SpaceState::ample;
    Room room;
    uint64_t used = 0;          // bytes of the state's pages
    bool wants_commit = false;  // much more can be given back after any further transaction
  };
  /// Provides the log's spare segments first, and then as much of the reserve as fits. `unflushed`: bytes that will go to LMDB.
  Result<Report> maintain(uint64_t unflushed);

  /// Bytes.
  struct Reach {
    uint64_t state = 0;    // that LMDB can get for new pages, with the reserve
    uint64_t used = 0;     // by its pages now
    uint64_t reserve = 0;  // that it should have
  };
  Result<Reach> reach() const;

  /// For a flush or a batch of the log that has found no space: gives back the free pages, and gives up the reserve until the next maintain().
  Result<void> make_way();

 private:
  Result<void> restore_reserve(uint64_t wanted);
  Result<bool> prepare_spares();
  bool release_reserve();

  env::FileSystem& files_;
  wal::Log& log_;
  const std::string directory_;
  const uint64_t reserve_max_;
  const uint64_t reserve_min_;
  FreePages pages_;
  uint64_t reserved_ = 0;  // bytes
  bool low_ = false;
};

}  // namespace ddb::lmdb
