// The entries of runs, and the parts of their keys.
#pragma once

#include <cstdint>

#include "base/bytes.hpp"
#include "env/state.hpp"

namespace ddb::runs {

/// A row, or a *tombstone*: the deletion of its key from all older layers. Borrows its bytes.
struct Entry {
  BytesView key{};
  BytesView value{};
  bool is_tombstone = false;

  size_t bytes() const { return key.size() + value.size(); }
};

/// What all versions of a row's key begin with. A key that is too short to have a version is its own stem.
inline BytesView stem_of(BytesView key) {
  return key.size() < env::version_bytes ? key : key.substr(0, key.size() - env::version_bytes);
}

/// The timestamp that follows the stem, inverted and big-endian.
inline uint64_t timestamp_of(BytesView key) {
  uint64_t inverted = 0;
  for (const char byte : key.substr(stem_of(key).size())) inverted = inverted << 8 | static_cast<uint8_t>(byte);
  return ~inverted;
}

}  // namespace ddb::runs
