// The one format of data that does not fit in memory: a temporary file of blocks, which hold pairs of byte strings.
#pragma once

#include <array>
#include <cstdint>
#include <cstring>

#include "base/append.hpp"
#include "base/memory_budget.hpp"

namespace ddb::sql {

struct SpillPair {
  BytesView key;
  BytesView value;
};

/// Appends the object's own bytes. That is safe because no other process reads a spill file.
template <class T>
void append_plain(Bytes& to, const T& object) {
  to.append(reinterpret_cast<const char*>(&object), sizeof object);
}

/// Removes what append_plain() has written from the front of `from`.
template <class T>
T take_plain(BytesView& from) {
  T object;
  std::memcpy(&object, from.data(), sizeof object);
  from.remove_prefix(sizeof object);
  return object;
}

/// Appends both sizes, the key and the value.
inline void append_pair(Bytes& block, SpillPair pair) {
  const std::array sizes{static_cast<uint32_t>(pair.key.size()), static_cast<uint32_t>(pair.value.size())};
  append_with(block, sizeof sizes + pair.key.size() + pair.value.size(), [&](char* at) {
    return copy_to(copy_to(copy_to(at, {reinterpret_cast<const char*>(sizes.data()), sizeof sizes}), pair.key), pair.value);
  });
}

/// Removes the first pair from `block`, which must have one.
inline SpillPair take_pair(BytesView& block) {
  const auto [key, value] = take_plain<std::array<uint32_t, 2>>(block);
  const SpillPair pair{{block.data(), key}, {block.data() + key, value}};
  block.remove_prefix(size_t{key} + value);
  return pair;
}

/// Blocks are appended, and can be read at any time. The file (nameless_file.hpp) is only created once memory does not hold them.
/// Where no directory is writable, they stay in memory for as long as the budget allows.
/// Not thread-safe. Errors: store_full, io; a failed call changes nothing.
class SpillFile {
 public:
  /// The place of a block, in bytes.
  struct Extent {
    uint64_t offset = 0;
    uint64_t size = 0;
  };
  static constexpr size_t buffer_bytes = 64 << 10;

  /// No file is created for up to `memory_bytes`, if the budget has them.
  explicit SpillFile(MemoryUse use, size_t memory_bytes = buffer_bytes) : memory_bytes_{memory_bytes}, memory_{use} {}
  ~SpillFile();
  SpillFile(const SpillFile&) = delete;
  SpillFile& operator=(const SpillFile&) = delete;

  Result<Extent> append(BytesView block);
  /// Replaces `block` by the one that append() has put at `extent`.
  Result<void> read(Extent extent, Bytes& block) const;

 private:
  Result<bool> stays_in_memory(size_t bytes);

  const size_t memory_bytes_;
  int file_ = -1;
  uint64_t written_ = 0;
  Bytes tail_;  // the blocks that follow the written ones
  MemoryReservation memory_;
};

}  // namespace ddb::sql
