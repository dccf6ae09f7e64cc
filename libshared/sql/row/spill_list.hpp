// A list of byte strings of any length in bounded memory, which can be read at any place and cut back.
#pragma once

#include <optional>
#include <vector>

#include "sql/row/spill_file.hpp"

namespace ddb::sql {

/// Not thread-safe. Errors: as of SpillFile; a failed call changes nothing.
class SpillList {
 public:
  /// Caches one block, so reading in order is fast. The list may change between two reads.
  class Reader {
   public:
    explicit Reader(const SpillList& list) : list_{list} {}
    Reader(const Reader&) = delete;
    Reader& operator=(const Reader&) = delete;

    /// `index` is below size(). The result is valid until the next call, or until the list changes.
    Result<BytesView> at(size_t index);

   private:
    const SpillList& list_;
    std::optional<uint64_t> offset_;  // of block_ in the file
    Bytes block_;
    std::vector<BytesView> items_;  // of block_
  };

  size_t size() const { return written_ + tail_starts_.size(); }
  Result<void> push(BytesView item);
  /// Keeps the first `count` items. The file does not shrink.
  void truncate(size_t count);

 private:
  static constexpr size_t memory_bytes = 1 << 20;

  struct Block {
    size_t first = 0;  // the index of its first item; it ends where the next block or the tail begins
    SpillFile::Extent extent = {};
  };

  SpillFile file_{MemoryUse::transaction, memory_bytes};
  std::vector<Block> blocks_;
  size_t written_ = 0;  // items in blocks
  Bytes tail_;
  std::vector<size_t> tail_starts_;
};

}  // namespace ddb::sql
