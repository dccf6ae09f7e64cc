// Times, sizes and lists in few characters, for logs and screens.
#pragma once

#include <fmt/format.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>

namespace ddb {

/// "250ms", "12s", "3m12s", "20h05m", "12d": one word, rounded down. Below zero: "0ms".
inline std::string brief_time(std::chrono::microseconds time) {
  const int64_t millis = time.count() < 0 ? 0 : time.count() / 1000;
  const int64_t seconds = millis / 1000;
  if (seconds < 2) return fmt::format("{}ms", millis);
  if (seconds < 60) return fmt::format("{}s", seconds);
  if (seconds < 3600) return fmt::format("{}m{:02}s", seconds / 60, seconds % 60);
  if (seconds < int64_t{48} * 3600) return fmt::format("{}h{:02}m", seconds / 3600, seconds % 3600 / 60);
  return fmt::format("{}d", seconds / 86'400);
}

/// "812B", "58MB", "8.4GB": one word, in powers of 1000.
inline std::string brief_size(uint64_t bytes) {
  auto number = static_cast<double>(bytes);
  const char* unit = "B";
  for (const char* next : {"kB", "MB", "GB", "TB", "PB"}) {
    if (number < 999.5) break;
    number /= 1000;
    unit = next;
  }
  return fmt::format("{:.{}f}{}", number, bytes >= 1000 && number < 9.95 ? 1 : 0, unit);
}

/// "1,4,5", or "1,4,5,..." if there are more than `most`. Of ids, or of strings.
template <class Items>
std::string brief_list(const Items& items, const char* separator = ",", size_t most = 6) {
  std::string text;
  size_t count = 0;
  for (const auto& item : items) {
    if (count > 0) text += separator;
    if (++count > most) return text + "...";
    if constexpr (requires { item.value; }) text += std::to_string(item.value);
    else text += item;
  }
  return text;
}

}  // namespace ddb
