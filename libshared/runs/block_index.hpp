// The index of a run's blocks. It is searched as it is stored, so that it is cheap to load. Numbers have 4 bytes, little-endian.
//
//   for each block: where its frame ends in the run, and where its separator ends among the separators; then the separators
//
// A block's *separator* is above all keys of the blocks before it, and not above its own. The first one is empty.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "runs/frame.hpp"

namespace ddb::runs {

/// Immutable.
class BlockIndex {
 public:
  class Builder {
   public:
    /// `end`: of the block's frame.
    void add(BytesView separator, uint32_t end);
    size_t bytes() const { return slots_.size() + separators_.size(); }
    Bytes payload() const { return slots_ + separators_; }

   private:
    Bytes slots_;
    Bytes separators_;
  };

  /// nullopt: it is not the index of `blocks` blocks in `data_bytes` bytes.
  static std::optional<BlockIndex> decode(Bytes payload, uint32_t blocks, uint32_t data_bytes);

  /// Where the block's frame begins; for the number of blocks, where the last one ends.
  uint32_t offset(uint32_t block) const { return block == 0 ? 0 : u32_at(payload_, (block - 1) * slot_bytes); }
  BytesView separator(uint32_t block) const;
  /// The only block that can have `key`.
  uint32_t block_of(BytesView key) const;
  /// The number of blocks that can have keys below `key`.
  uint32_t blocks_below(BytesView key) const;
  size_t memory_bytes() const { return payload_.capacity(); }

 private:
  static constexpr size_t slot_bytes = 8;

  BlockIndex(Bytes payload, uint32_t blocks) : payload_{std::move(payload)}, blocks_{blocks} {}
  uint32_t separator_start(uint32_t block) const { return block == 0 ? 0 : u32_at(payload_, block * slot_bytes - 4); }

  Bytes payload_;
  uint32_t blocks_;
};

}  // namespace ddb::runs
