// Measures the free pages of LMDB's file, which never shrinks, and returns their space to the file system (A10).
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "lmdb/environment.hpp"

namespace ddb::lmdb {

/// Flusher's. Errors: bad_data if the list of free pages is damaged, and io.
class FreePages {
 public:
  /// `directory`: of the environment, which outlives this.
  FreePages(const Environment& env, const std::string& directory) : env_{env}, path_{directory + "/data.mdb"} {}

  /// Bytes.
  struct Usage {
    uint64_t used = 0;      // by pages that are not free
    uint64_t reusable = 0;  // of disk that the file has besides: free pages, and what a failed transaction has left at its end
    uint64_t unbacked = 0;  // in the map, for which the file has no disk
    uint64_t newest = 0;    // freed by the last transaction: LMDB keeps these until there has been another one
  };
  Result<Usage> usage() const;

  /// Punches holes where LMDB may write now. Nothing happens on a file system without holes.
  Result<void> give_back();

 private:
  uint64_t oldest_reader() const;

  const Environment& env_;
  const std::string path_;
  std::array<uint64_t, 3>
      given_at_{};  // the last transaction, the oldest reader, and the file's blocks after the last give_back()
};

}  // namespace ddb::lmdb
