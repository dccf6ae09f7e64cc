// Estimates how many bytes runs would have saved the flushes of a tree (LS15).
#pragma once

#include <algorithm>
#include <cstdint>

namespace ddb::lmdb {

/// Of table `data`, in one flush.
struct TreeWrites {
  uint64_t row_bytes = 0;   // of all keys and values
  uint64_t leaf_bytes = 0;  // of the old leaves that got a new row; a new version of a row is none
};

/// For example, 1000 rows of 600 bytes with three random keys each rewrite 12 MB of leaves. Runs would write 4.8 MB.
class TreeWaste {
 public:
  /// `reads`: cursors and lookups since the last call.
  void add(const TreeWrites& flush, uint64_t reads) {
    bytes_ += flush.leaf_bytes;
    bytes_ -= std::min(bytes_, flush_bytes + flush.row_bytes * rewrites + reads * read_bytes);
  }
  /// Since the tree was last the cheaper one.
  uint64_t bytes() const { return bytes_; }

 private:
  // What runs cost, on the high side, because a store never goes back to a tree.
  static constexpr uint64_t flush_bytes = 1 << 20;  // whole pieces, and further syncs
  static constexpr uint64_t rewrites = 8;           // of a row, by its flush and by merges
  static constexpr uint64_t read_bytes = 512;       // several layers, and a block to decompress

  uint64_t bytes_ = 0;
};

}  // namespace ddb::lmdb
