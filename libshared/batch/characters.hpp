// Counts characters of UTF-8.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace ddb::batch {

/// True for well-formed UTF-8 without NUL, U+FFFE and U+FFFF. SQLite's functions and PostgreSQL's disagree about other texts.
bool is_plain_text(std::string_view text);

constexpr bool starts_character(char byte) { return (byte & 0xc0) != 0x80; }

inline int64_t count_characters(std::string_view text) { return std::ranges::count_if(text, starts_character); }

/// The length in bytes of the first `count` characters, or of all if there are fewer.
inline size_t character_bytes(std::string_view text, int64_t count) {
  for (size_t at = 0; at < text.size(); ++at)
    if (starts_character(text[at]) && count-- == 0) return at;
  return text.size();
}

}  // namespace ddb::batch
