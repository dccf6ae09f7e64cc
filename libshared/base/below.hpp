// Fast key comparison, for loops that compare each row of a scan with a bound.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>

#include "base/bytes.hpp"

namespace ddb {

/// key < bound. Most keys differ from a bound in their first bytes, and then no memcmp is called.
inline bool is_below(BytesView key, BytesView bound) {
  if (key.size() < sizeof(uint64_t) || bound.size() < sizeof(uint64_t)) {
    size_t at = 0;
    while (at < key.size() && at < bound.size() && key[at] == bound[at]) ++at;
    return at < bound.size() && (at == key.size() || static_cast<uint8_t>(key[at]) < static_cast<uint8_t>(bound[at]));
  }
  uint64_t a = 0;
  uint64_t b = 0;
  std::memcpy(&a, key.data(), sizeof a);
  std::memcpy(&b, bound.data(), sizeof b);
  if (a == b) return key < bound;
  return std::endian::native == std::endian::little ? std::byteswap(a) < std::byteswap(b) : a < b;
}

}  // namespace ddb
