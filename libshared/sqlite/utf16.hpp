// Converts native-endian UTF-16 for SQLite's functions that end in 16. Invalid sequences become U+FFFD.
#pragma once

#include <string>
#include <string_view>

namespace ddb::sqlite {

/// `bytes` of it, or up to its NUL if that comes first, or if `bytes` is negative.
std::string from_utf16(const void* text, int bytes);
std::u16string to_utf16(std::string_view utf8);

}  // namespace ddb::sqlite
