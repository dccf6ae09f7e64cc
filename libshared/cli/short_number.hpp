// Formats numbers in few characters.
#pragma once

#include <fmt/format.h>

#include <string>

namespace ddb::cli {

/// "0", "7.5", "812", "1.2K", "64M": for people, who want to compare.
inline std::string short_number(double number) {
  const char* unit = "";
  for (const char* next : {"K", "M", "G", "T", "P"}) {
    if (number < 999.5) break;
    number /= 1000;
    unit = next;
  }
  const bool has_tenths = number < 9.95 && number * 10 - static_cast<double>(static_cast<int>(number)) * 10 >= 0.5;
  return fmt::format("{:.{}f}{}", number, has_tenths ? 1 : 0, unit);
}

}  // namespace ddb::cli
