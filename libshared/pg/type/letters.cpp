#include "pg/type/letters.hpp"

#include <unicode/uchar.h>

#include <algorithm>
#include <clocale>
#include <cwctype>
#include <utility>

#include "base/text.hpp"
#include "pg/type/lower_case.hpp"
#include "pg/type/utf8.hpp"
#include "sql/parse/long_call.hpp"
#include "sql/tsearch/on_demand.hpp"

namespace ddb::pg {

namespace {

constexpr uint32_t beyond_ascii = 0x80;

/// nullptr: it is not installed.
locale_t unicode_locale() {
  static const locale_t locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  return locale;
}

/// Letters that got their other case in Unicode 16 or 17. They stay as they are, so that an index on upper() has the same
/// entries whichever C library computes them.
bool has_late_case(uint32_t c) {
  constexpr std::pair<uint32_t, uint32_t> ranges[] = {{0x19b, 0x19b},   {0x264, 0x264},   {0x1c89, 0x1c8a},   {0xa7cb, 0xa7cf},
                                                      {0xa7d2, 0xa7d5}, {0xa7da, 0xa7dc}, {0x10d50, 0x10d85}, {0x16ea0, 0x16ed3}};
  return std::ranges::any_of(ranges, [c](const auto& range) { return c >= range.first && c <= range.second; });
}

uint32_t upper_letter(uint32_t c) {
  if (c < beyond_ascii) return c >= 'a' && c <= 'z' ? c - 32 : c;
  if (has_late_case(c)) return c;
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
  while (!text.empty()) sql::spend(), append_utf8(out, change(take_utf8(text)));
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
