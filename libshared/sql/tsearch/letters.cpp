#include "sql/tsearch/letters.hpp"

#include <unicode/uchar.h>
#include <unicode/utf8.h>

#include <algorithm>

#include "sql/tsearch/on_demand.hpp"

namespace ddb::sql::tsearch {

namespace {

constexpr char32_t first_beyond_ascii = 0x80;

bool is_of_category(char32_t c, uint32_t mask) { return (U_MASK(DDB_ICU(u_charType)(static_cast<UChar32>(c))) & mask) != 0; }

void append_character(std::string& text, UChar32 code) {
  char bytes[U8_MAX_LENGTH];
  size_t size = 0;
  U8_APPEND_UNSAFE(bytes, size, code);
  text.append(bytes, size);
}

}  // namespace

Character character_at(std::string_view text, size_t at) {
  if (at >= text.size()) return {};
  const auto lead = static_cast<uint8_t>(text[at]);
  if (lead < first_beyond_ascii) return {lead, 1};
  const char* const bytes = &text[at];
  const auto length = static_cast<int32_t>(std::min<size_t>(text.size() - at, U8_MAX_LENGTH));
  int32_t size = 0;
  UChar32 code = 0;
  U8_NEXT_OR_FFFD(bytes, size, length, code);
  return {static_cast<char32_t>(code), static_cast<size_t>(size)};
}

bool is_alphabetic(char32_t c) {
  if (c < first_beyond_ascii) return is_ascii_letter(c);
  return DDB_ICU(u_isUAlphabetic)(static_cast<UChar32>(c)) != 0 || is_of_category(c, U_GC_ND_MASK);
}

bool is_mark(char32_t c) { return c >= first_beyond_ascii && is_of_category(c, U_GC_M_MASK); }

bool is_white(char32_t c) {
  if (c < first_beyond_ascii) return c == ' ' || (c >= '\t' && c <= '\r');
  // Unicode's, without those that do not break a line. Stored vectors are parsed where no library may be missing, so ICU is not asked.
  return c == 0x1680 || (c >= 0x2000 && c <= 0x200a && c != 0x2007) || c == 0x2028 || c == 0x2029 || c == 0x205f || c == 0x3000;
}

std::string lower_case(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (size_t at = 0; at < text.size();) {
    const auto [code, size] = character_at(text, at);
    if (code < first_beyond_ascii) out += static_cast<char>(is_ascii_letter(code) ? code | 32 : code);
    else append_character(out, DDB_ICU(u_tolower)(static_cast<UChar32>(code)));
    at += size;
  }
  return out;
}

}  // namespace ddb::sql::tsearch
