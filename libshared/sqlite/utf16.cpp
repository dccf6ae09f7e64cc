#include "sqlite/utf16.hpp"

#include <cstdint>
#include <cstring>

#include "base/text.hpp"

namespace ddb::sqlite {

namespace {

constexpr char32_t replacement = 0xFFFD;

bool is_high(char32_t unit) { return unit >= 0xD800 && unit < 0xDC00; }
bool is_low(char32_t unit) { return unit >= 0xDC00 && unit < 0xE000; }

/// The character that begins at `at`, which moves behind it.
char32_t take(std::string_view utf8, size_t& at) {
  const auto first = static_cast<unsigned char>(utf8[at++]);
  if (first < 0x80) return first;
  const int more = first >= 0xF0 ? 3 : first >= 0xE0 ? 2 : first >= 0xC0 ? 1 : 0;
  if (more == 0) return replacement;
  char32_t c = first & (0x3F >> more);
  for (int i = 0; i < more; ++i, ++at) {
    if (at >= utf8.size() || (utf8[at] & 0xC0) != 0x80) return replacement;
    c = c << 6 | (utf8[at] & 0x3F);
  }
  return c > 0x10FFFF || is_high(c) || is_low(c) ? replacement : c;
}

}  // namespace

std::string from_utf16(const void* text, int bytes) {
  std::string utf8;
  if (text == nullptr) return utf8;
  const size_t most = bytes < 0 ? SIZE_MAX : static_cast<size_t>(bytes) / sizeof(char16_t);
  const auto unit_at = [&](size_t i) -> char32_t {
    if (i >= most) return 0;
    char16_t unit = 0;
    std::memcpy(&unit, static_cast<const char*>(text) + i * sizeof unit, sizeof unit);
    return unit;
  };
  for (size_t i = 0; unit_at(i) != 0; ++i) {
    const char32_t unit = unit_at(i);
    if (is_high(unit) && is_low(unit_at(i + 1))) {
      append_utf8(utf8, 0x10000 + ((unit - 0xD800) << 10) + (unit_at(i + 1) - 0xDC00));
      ++i;
    } else {
      append_utf8(utf8, is_high(unit) || is_low(unit) ? replacement : unit);
    }
  }
  return utf8;
}

std::u16string to_utf16(std::string_view utf8) {
  std::u16string text;
  for (size_t at = 0; at < utf8.size();) {
    const char32_t c = take(utf8, at);
    if (c < 0x10000) {
      text += static_cast<char16_t>(c);
    } else {
      text += static_cast<char16_t>(0xD800 + ((c - 0x10000) >> 10));
      text += static_cast<char16_t>(0xDC00 + ((c - 0x10000) & 0x3FF));
    }
  }
  return text;
}

}  // namespace ddb::sqlite
