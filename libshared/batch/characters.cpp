#include "batch/characters.hpp"

#include <array>
#include <bit>

#include "batch/cell.hpp"

namespace ddb::batch {

bool is_plain_text(std::string_view text) {
  if (is_ascii(text)) return true;
  constexpr std::array<uint32_t, 5> least_code{1, UINT32_MAX, 0x80, 0x800, 0x10000};  // by the leading ones of the first byte
  for (size_t at = 0; at < text.size();) {
    const auto first = static_cast<uint8_t>(text[at++]);
    const size_t ones = std::countl_one(first);
    if (ones >= least_code.size()) return false;
    uint32_t code = first & (0x7f >> ones);
    for (size_t i = 1; i < ones; ++i) {
      if (at == text.size() || starts_character(text[at])) return false;
      code = code << 6 | (text[at++] & 0x3f);
    }
    if (code < least_code[ones] || code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff) || (code | 1) == 0xffff) return false;
  }
  return true;
}

}  // namespace ddb::batch
