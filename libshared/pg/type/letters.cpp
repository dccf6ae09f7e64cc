#include "pg/type/letters.hpp"

#include <unicode/uchar.h>

#include <clocale>
#include <cwctype>
#include <utility>

#include "pg/type/utf8.hpp"
#include "sql/tsearch/on_demand.hpp"

namespace ddb::pg {

namespace {

constexpr uint32_t beyond_ascii = 0x80;

/// nullptr: it is not installed.
locale_t unicode_locale() {
  static const locale_t locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  return locale;
}

uint32_t lower_letter(uint32_t c) {
  if (c < beyond_ascii) return c >= 'A' && c <= 'Z' ? c + 32 : c;
  return unicode_locale() != nullptr ? towlower_l(c, unicode_locale())
                                     : static_cast<uint32_t>(DDB_ICU(u_tolower)(static_cast<UChar32>(c)));
}

uint32_t upper_letter(uint32_t c) {
  if (c < beyond_ascii) return c >= 'a' && c <= 'z' ? c - 32 : c;
  return unicode_locale() != nullptr ? towupper_l(c, unicode_locale())
                                     : static_cast<uint32_t>(DDB_ICU(u_toupper)(static_cast<UChar32>(c)));
}

bool is_part_of_word(uint32_t c) {
  if ((c >= '0' && c <= '9') || lower_letter(c) != upper_letter(c)) return true;
  if (c < beyond_ascii) return false;
  return (unicode_locale() != nullptr ? iswalnum_l(c, unicode_locale()) : DDB_ICU(u_isalnum)(static_cast<UChar32>(c))) != 0;
}

template <typename Change>
std::string with_letters_changed(std::string_view text, const Change& change) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) append_utf8(out, change(take_utf8(text)));
  return out;
}

}  // namespace

std::string lower_letters(std::string_view text) { return with_letters_changed(text, lower_letter); }
std::string upper_letters(std::string_view text) { return with_letters_changed(text, upper_letter); }

std::string capital_letters(std::string_view text) {
  bool inside = false;
  return with_letters_changed(
      text, [&](uint32_t c) { return std::exchange(inside, is_part_of_word(c)) ? lower_letter(c) : upper_letter(c); });
}

}  // namespace ddb::pg
