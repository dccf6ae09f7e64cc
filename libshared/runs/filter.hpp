// The Bloom filter of a run's stems. It is stored in parts of equal size, and a lookup needs one line of 64 bytes in one part
// (Putze, Sanders, Singler: Cache-, Hash- and Space-Efficient Bloom Filters, 2007). The hash and the choice of bits are on disk.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/bytes.hpp"

namespace ddb::runs {

uint64_t hash_stem(BytesView stem);

/// One part of a filter. Immutable.
class Filter {
 public:
  /// The payloads of all parts; `hashes` is not empty. About one absent stem in 400 passes them.
  static std::vector<Bytes> build(std::span<const uint64_t> hashes);
  /// Which of `parts` parts to ask.
  static uint32_t part_of(uint64_t hash, uint32_t parts) { return static_cast<uint32_t>((hash >> 32) * parts >> 32); }
  /// nullopt: the payload is malformed.
  static std::optional<Filter> decode(Bytes payload);

  bool may_hold(uint64_t hash) const;
  size_t memory_bytes() const { return bits_.capacity(); }

 private:
  explicit Filter(Bytes bits) : bits_{std::move(bits)} {}

  Bytes bits_;
};

}  // namespace ddb::runs
