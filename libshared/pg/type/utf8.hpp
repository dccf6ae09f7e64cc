// Characters of UTF-8.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

namespace ddb::pg {

/// Takes the first character of a text that has one. A byte that begins none is one by itself.
inline uint32_t take_utf8(std::string_view& text) {
  const auto byte = [&](size_t i) { return static_cast<uint32_t>(static_cast<unsigned char>(text[i])); };
  const uint32_t lead = byte(0);
  const size_t size = lead < 0xc0 ? 1 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
  uint32_t code = size == 1 || size > text.size() ? lead : lead & (0x7fu >> size);
  const size_t taken = size > text.size() ? 1 : size;
  for (size_t i = 1; i < taken; ++i) code = code << 6 | (byte(i) & 0x3f);
  text.remove_prefix(taken);
  return code;
}

constexpr bool begins_character(char byte) { return (byte & 0xc0) != 0x80; }
inline int64_t characters_in(std::string_view text) { return std::ranges::count_if(text, begins_character); }

/// The place behind so many characters from byte `at` on; beyond the end if there are fewer.
inline size_t behind_characters(std::string_view text, size_t at, int64_t count) {
  for (; count > 0 && at <= text.size(); --count)
    for (++at; at < text.size() && !begins_character(text[at]);) ++at;
  return at;
}

/// Takes so many from the left, as far as there are any.
inline std::string_view take_characters(std::string_view& text, int64_t count) {
  const std::string_view taken = text.substr(0, behind_characters(text, 0, count));
  return text.remove_prefix(taken.size()), taken;
}

}  // namespace ddb::pg
