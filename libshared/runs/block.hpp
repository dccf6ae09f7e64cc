// Blocks: a few kilobytes of entries in key order. Each entry is stored as three LEB128 numbers and two strings:
//
//   bytes shared with the key before, size of the key's rest, size of the value + 1 (0: a tombstone), the key's rest, the value
#pragma once

#include <optional>
#include <vector>

#include "runs/entry.hpp"

namespace ddb::runs {

/// Adds `entry` to the payload of a block. `before`: the block's last key so far, or empty.
void append_entry(Bytes& payload, BytesView before, const Entry& entry);

/// A decoded block, which has at least one entry. Immutable.
class Block {
 public:
  /// nullopt: the payload is malformed.
  static std::optional<Block> decode(Bytes payload);

  size_t size() const { return slots_.size(); }
  /// Valid as long as the block.
  Entry operator[](size_t number) const;
  /// The number of the first entry at or above `key`, or size().
  size_t lower_bound(BytesView key) const;
  size_t memory_bytes() const { return payload_.capacity() + keys_.capacity() + slots_.capacity() * sizeof(Slot); }

 private:
  struct Slot {
    uint32_t key;  // offset in keys_
    uint32_t key_size;
    uint32_t value;       // offset in payload_
    uint32_t value_code;  // as stored
  };

  BytesView key_of(const Slot& slot) const { return {keys_.data() + slot.key, slot.key_size}; }

  Bytes payload_;
  Bytes keys_;  // each one whole
  std::vector<Slot> slots_;
};

}  // namespace ddb::runs
