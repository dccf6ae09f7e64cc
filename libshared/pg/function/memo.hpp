// Remembers the results of functions from bytes to bytes, in bounded memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/bytes.hpp"

namespace ddb::pg {

/// Forgets everything when it is full. The caller numbers the functions. Not thread-safe.
class Memo {
 public:
  /// `bytes_max`: of the entries, below 4 GB. Their index takes at most about as much again.
  explicit Memo(size_t bytes_max) : bytes_max_{bytes_max} {}

  /// The result is valid until the next add().
  std::optional<BytesView> find(uint64_t function, BytesView input) const;
  /// Ignores an entry that would take more than a quarter of the memory.
  void add(uint64_t function, BytesView input, BytesView result);

 private:
  struct Header {
    uint64_t function;
    uint32_t input_bytes;
    uint32_t result_bytes;
  };
  struct Slot {
    uint32_t hash = 0;
    uint32_t input = 0;  // its offset in `entries_`; 0: the slot is free
  };

  void place(Slot slot);

  size_t bytes_max_;
  Bytes entries_;            // each is a Header, the input and the result
  std::vector<Slot> slots_;  // linear probing; a power of two, and at most half full
  size_t count_ = 0;
};

}  // namespace ddb::pg
