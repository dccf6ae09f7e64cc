// Appends to a byte string without calls, for loops that write a few bytes for each row.
#pragma once

#include <cstddef>
#include <cstring>

#include "base/bytes.hpp"

namespace ddb {

/// Copies `bytes` to `out`, and returns their end there. Two moves that may overlap are quicker than memcpy for up to 16 bytes.
inline char* copy_to(char* out, BytesView bytes) {
  const size_t size = bytes.size();
  const auto both_ends = [&](size_t width) {
    std::memcpy(out, bytes.data(), width);
    std::memcpy(out + size - width, bytes.data() + size - width, width);
  };
  if (size > 16) std::memcpy(out, bytes.data(), size);
  else if (size >= 8) both_ends(8);
  else if (size >= 4) both_ends(4);
  else if (size >= 2) both_ends(2);
  else if (size == 1) *out = bytes.front();
  return out + size;
}

/// `write` gets room for `most` bytes behind `out`, and returns the end of what it has written. It must not read from `out` itself,
/// which may have moved.
template <class Write>
void append_with(Bytes& out, size_t most, const Write& write) {
  const size_t before = out.size();
  out.resize_and_overwrite(before + most, [&](char* data, size_t) { return static_cast<size_t>(write(data + before) - data); });
}

}  // namespace ddb
