// Random numbers and strings for the rows of benchmarks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "env/random.hpp"

namespace ddb::bench {

/// In [low, high].
inline uint32_t uniform(Random& random, uint32_t low, uint32_t high) {
  return low + static_cast<uint32_t>(random.below(uint64_t{high} - low + 1));
}

/// Letters and digits, which need no escape in COPY.
inline std::string random_text(Random& random, size_t size) {
  constexpr std::string_view characters = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  std::string text(size, '\0');
  uint64_t bits = 0;
  for (size_t i = 0; i < size; ++i, bits /= characters.size()) {
    if (i % 10 == 0) bits = random.next();  // 62^10 < 2^64
    text[i] = characters[bits % characters.size()];
  }
  return text;
}

/// Of a size in [low, high].
inline std::string random_text(Random& random, uint32_t low, uint32_t high) {
  return random_text(random, uniform(random, low, high));
}

}  // namespace ddb::bench
