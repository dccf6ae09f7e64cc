#include "sql/tsearch/letters.hpp"

#include <unicode/uchar.h>
#include <unicode/utf8.h>

#include <algorithm>

#include "sql/tsearch/on_demand.hpp"

namespace ddb::sql::tsearch {

namespace {

constexpr char32_t first_beyond_ascii = 0x80;

bool is_of_category(char32_t c, uint32_t mask) { return (U_MASK(DDB_ICU(u_charType)(static_cast<UChar32>(c))) & mask) != 0; }

/// A later character is treated as Unicode 15.0 treats any unassigned one.
bool is_in_unicode_15(char32_t c) {
  UVersionInfo age{};
  DDB_ICU(u_charAge)(static_cast<UChar32>(c), age);
  return age[0] < 15 || (age[0] == 15 && age[1] == 0);
}

bool is_letter_in_15(char32_t c) {
  const bool is_alphabetic_since_16 = (c >= 0x363 && c <= 0x36f) || (c >= 0x1dd3 && c <= 0x1de6);
  return (DDB_ICU(u_isUAlphabetic)(static_cast<UChar32>(c)) != 0 || is_of_category(c, U_GC_ND_MASK)) && !is_alphabetic_since_16 &&
         is_in_unicode_15(c);
}

bool is_mark_in_15(char32_t c) { return is_of_category(c, U_GC_M_MASK) && is_in_unicode_15(c); }

UChar32 lower_in_15(char32_t c) {
  const auto code = static_cast<UChar32>(c);
  const UChar32 lower = DDB_ICU(u_tolower)(code);
  return lower == code || (is_in_unicode_15(c) && is_in_unicode_15(lower)) ? lower : code;
}

/// Throws a MissingLibrary if ICU differs from Unicode 15.0 in a way that the functions above do not undo.
void require_unicode_15() {
  static const bool agrees = std::string_view{U_UNICODE_VERSION} == "15.0" || letters_checksum() == letters_checksum_of_15;
  if (!agrees)
    throw MissingLibrary{"text search needs the letters of Unicode 15.0, and those of ICU " U_ICU_VERSION
                         " differ: use a ddb that is built with ICU 72 to 78"};
}

void append_character(std::string& text, UChar32 code) {
  char bytes[U8_MAX_LENGTH];
  size_t size = 0;
  U8_APPEND_UNSAFE(bytes, size, code);
  text.append(bytes, size);
}

}  // namespace

uint64_t letters_checksum() {
  constexpr char32_t ideographs_begin = 0x20000;  // the planes from here on only grow
  uint64_t sum = 0;
  for (char32_t c = first_beyond_ascii; c < ideographs_begin; ++c)
    sum = sum * 1'000'003 + 4 * static_cast<uint64_t>(lower_in_15(c)) + (is_letter_in_15(c) ? 2 : 0) + (is_mark_in_15(c) ? 1 : 0);
  return sum;
}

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
  require_unicode_15();
  return is_letter_in_15(c);
}

bool is_mark(char32_t c) {
  if (c < first_beyond_ascii) return false;
  require_unicode_15();
  return is_mark_in_15(c);
}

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
    else require_unicode_15(), append_character(out, lower_in_15(code));
    at += size;
  }
  return out;
}

}  // namespace ddb::sql::tsearch
