// What the extension unaccent does, by ICU's data, from which PostgreSQL's rules are made.
#include <unicode/unorm2.h>
#include <unicode/utrans.h>

#include <algorithm>
#include <array>
#include <map>
#include <memory>

#include "base/text.hpp"
#include "pg/type/letters.hpp"
#include "pg/type/utf8.hpp"
#include "sql/parse/long_call.hpp"
#include "sql/tsearch/on_demand.hpp"

namespace ddb::pg {

namespace {

/// Where PostgreSQL 15 differs from ICU: it leaves these alone, and replaces the others.
constexpr std::u32string_view kept_characters =
    U"\u01e2\u01e3\u01fc\u01fd\u01fe\u01ff\u0374\u037e\u1e9b\u1f71\u1f73\u1f75\u1f77\u1f79\u1f7b\u1f7d\u1fbb\u1fc9\u1fcb\u1fd3"
    U"\u1fdb\u1fe3\u1feb\u1ff9\u1ffb\u212a\u212b\u2190\u2192\u2194\u2329\u232a";
constexpr auto other_replacements =
    std::to_array<std::pair<char32_t, std::string_view>>({{U'Ё', "Е"}, {U'ё', "е"}, {U'℃', "°C"}, {U'℉', "°F"}});

bool is_lone_accent(char32_t c) { return (c >= 0x300 && c <= 0x362) || (c >= 0x20dd && c <= 0x20e4 && c != 0x20e1); }

/// Empty: it is no Greek letter with accents.
std::string plain_greek(char32_t c) {
  std::array<UChar, 8> parts{};
  UErrorCode status = U_ZERO_ERROR;
  const UNormalizer2* const decomposer = DDB_ICU(unorm2_getNFDInstance)(&status);
  const int32_t size = DDB_ICU(unorm2_getDecomposition)(decomposer, static_cast<UChar32>(c), parts.data(), parts.size(), &status);
  std::string out;
  if (size > 1 && parts[0] >= u'Α' && parts[0] <= u'ω') append_utf8(out, parts[0]);
  return out;
}

struct TransliteratorCloser {
  void operator()(UTransliterator* open) const { DDB_ICU(utrans_close)(open); }
};

/// Empty: it has no spelling in ASCII.
std::string in_ascii(char32_t c) {
  UErrorCode status = U_ZERO_ERROR;
  thread_local const std::unique_ptr<UTransliterator, TransliteratorCloser> rules{
      DDB_ICU(utrans_openU)(u"Latin-ASCII", -1, UTRANS_FORWARD, nullptr, 0, nullptr, &status)};
  std::array<UChar, 32> text{};
  int32_t size = 0;
  U16_APPEND_UNSAFE(text, size, c);
  int32_t end = size;
  DDB_ICU(utrans_transUChars)(rules.get(), text.data(), &size, text.size(), 0, &end, &status);
  const std::u16string_view spelled{text.data(), U_FAILURE(status) ? 0 : static_cast<size_t>(size)};
  if (std::ranges::any_of(spelled, [](UChar unit) { return unit >= 0x80; })) return {};
  std::string out{spelled.begin(), spelled.end()};
  return out.erase(0, out.find_first_not_of(' '));
}

/// Empty: it stays.
std::string replacement_of(char32_t c) {
  if (kept_characters.contains(c)) return {};
  for (const auto& [character, replacement] : other_replacements)
    if (character == c) return std::string{replacement};
  const std::string greek = plain_greek(c);
  return greek.empty() ? in_ascii(c) : greek;
}

}  // namespace

std::string without_accents(std::string_view text) {
  constexpr size_t remembered_max = 10'000;
  thread_local std::map<char32_t, std::string> remembered;  // ICU takes microseconds for each
  std::string out;
  while (!text.empty()) {
    sql::spend();
    const std::string_view rest = text;
    const char32_t c = take_utf8(text);
    const std::string_view itself = rest.substr(0, rest.size() - text.size());
    if (itself.size() == 1) out += itself;
    if (itself.size() == 1 || is_lone_accent(c)) continue;
    if (remembered.size() > remembered_max) remembered.clear();
    const auto [known, added] = remembered.try_emplace(c);
    if (added) known->second = replacement_of(c);
    out += known->second.empty() ? itself : known->second;
  }
  return out;
}

}  // namespace ddb::pg
