// Extra timeout for large requests, in proportion to their size.
#pragma once

#include <cstddef>

#include "env/clock.hpp"

namespace ddb::client {

/// What so many bytes may take on their way and at a busy node, beside what anything may.
constexpr Duration time_for(size_t bytes) {
  constexpr size_t bytes_per_second = 1 << 20;
  return std::chrono::milliseconds{bytes * 1000 / bytes_per_second};
}

}  // namespace ddb::client
