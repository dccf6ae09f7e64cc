// Extra timeout for large requests, in proportion to their size.
#pragma once

#include <cstddef>

#include "env/clock.hpp"

namespace ddb::client {

/// The time to add to the base timeout for sending `bytes` and processing them on a busy node.
constexpr Duration time_for(size_t bytes) {
  constexpr size_t bytes_per_second = 1 << 20;
  return std::chrono::milliseconds{bytes * 1000 / bytes_per_second};
}

}  // namespace ddb::client
