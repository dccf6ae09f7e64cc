// Trimming of text, and encoding of characters.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace ddb {

/// Sets of characters for trimmed(). The second suits lines that may have ended with CR LF.
inline constexpr std::string_view space_or_tab = " \t", space_tab_or_cr = " \t\r";

/// Returns the part of `text` without any of `characters` at either end. The default is ASCII's white space.
std::string_view trimmed(std::string_view text, std::string_view characters = " \t\n\v\f\r");

/// Appends the one to four bytes of a code point. It does not refuse surrogates or values above U+10FFFF.
void append_utf8(std::string& out, uint32_t code_point);

}  // namespace ddb
