// Hints to the processor's cache. They change no result.
#pragma once

#include <cstddef>

namespace ddb {

/// Starts to load the memory, so that its cache misses overlap. The address need not be valid.
inline void prefetch_memory(const void* start, size_t bytes = 1) {
  constexpr size_t cache_line = 64;
  for (size_t at = 0; at < bytes; at += cache_line) __builtin_prefetch(static_cast<const char*>(start) + at, 0, 2);
  asm volatile("");  // or gcc takes the function for pure, and removes its calls
}

}  // namespace ddb
