// How many bytes a scan asks a node for at a time (J16).
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "env/clock.hpp"

namespace ddb::backup {

/// A node serves nobody else while it fills a page, so pages are small, unless the node is so far away that even the quickest are waited for.
class PageSize {
 public:
  static constexpr uint32_t bytes_min = 128 << 10;
  static constexpr uint32_t bytes_max = 1 << 20;
  static constexpr int pages_a_step = 16;

  uint32_t bytes() const { return bytes_; }

  /// For one page.
  void waited(Duration time) {
    shortest_ = std::min(shortest_, time);
    if (++pages_ < pages_a_step) return;
    if (shortest_ > long_wait) bytes_ = std::min(2 * bytes_, bytes_max);
    if (shortest_ < long_wait / 4) bytes_ = std::max(bytes_ / 2, bytes_min);
    pages_ = 0;
    shortest_ = Duration::max();
  }

 private:
  static constexpr Duration long_wait = std::chrono::milliseconds{1};  // about what bytes_min may take at 100 MB/s

  uint32_t bytes_ = bytes_min;
  int pages_ = 0;
  Duration shortest_ = Duration::max();
};

}  // namespace ddb::backup
