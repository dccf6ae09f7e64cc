#include "base/size_text.hpp"

#include <fmt/format.h>

#include <cctype>
#include <charconv>
#include <cmath>

#include "base/memory_budget.hpp"

namespace ddb {

Result<size_t> parse_size(std::string_view text) {
  double number = 0;
  const auto [rest, error] = std::from_chars(text.begin(), text.end(), number, std::chars_format::fixed);
  std::string unit{rest, text.end()};
  for (char& letter : unit) letter = static_cast<char>(std::toupper(static_cast<unsigned char>(letter)));
  int shift = 0;
  for (const std::string prefix : {"", "K", "M", "G", "T"}) {
    const bool matches = unit == prefix + "B" || (shift > 0 && (unit == prefix || unit == prefix + "IB"));
    const double bytes = std::ldexp(number, shift);
    if (matches && error == std::errc{} && bytes >= 0 && bytes <= MemoryBudget::unlimited) return static_cast<size_t>(bytes);
    shift += 10;
  }
  return fail(Code::usage, fmt::format("\"{}\" is not a size", text), "write 600MB or 4GB");
}

std::string size_text(size_t bytes) {
  const char* unit = "B";
  for (const char* next : {"kB", "MB", "GB", "TB"}) {
    if (bytes == 0 || bytes % 1024 != 0) break;
    bytes /= 1024;
    unit = next;
  }
  return std::to_string(bytes) + unit;
}

}  // namespace ddb
