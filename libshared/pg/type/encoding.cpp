#include "pg/type/encoding.hpp"

#include <iconv.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <utility>

#include "pg/type/scan.hpp"
#include "pg/type/utf8.hpp"

namespace ddb::pg {

namespace {

struct Known {
  std::string_view name;         // PostgreSQL's
  std::string_view system_name;  // iconv's
  std::string_view alias = {};   // in small letters and digits
};
constexpr std::array encodings{
    Known{"UTF8", "", "unicode"},
    Known{"SQL_ASCII", ""},
    Known{"LATIN1", "ISO-8859-1", "iso88591"},
    Known{"LATIN2", "ISO-8859-2", "iso88592"},
    Known{"LATIN3", "ISO-8859-3", "iso88593"},
    Known{"LATIN4", "ISO-8859-4", "iso88594"},
    Known{"LATIN5", "ISO-8859-9", "iso88599"},
    Known{"LATIN6", "ISO-8859-10", "iso885910"},
    Known{"LATIN7", "ISO-8859-13", "iso885913"},
    Known{"LATIN8", "ISO-8859-14", "iso885914"},
    Known{"LATIN9", "ISO-8859-15", "iso885915"},
    Known{"LATIN10", "ISO-8859-16", "iso885916"},
    Known{"ISO_8859_5", "ISO-8859-5"},
    Known{"ISO_8859_6", "ISO-8859-6"},
    Known{"ISO_8859_7", "ISO-8859-7"},
    Known{"ISO_8859_8", "ISO-8859-8"},
    Known{"WIN866", "CP866", "alt"},
    Known{"WIN874", "CP874"},
    Known{"WIN1250", "CP1250", "windows1250"},
    Known{"WIN1251", "CP1251", "windows1251"},
    Known{"WIN1252", "CP1252", "windows1252"},
    Known{"WIN1253", "CP1253", "windows1253"},
    Known{"WIN1254", "CP1254", "windows1254"},
    Known{"WIN1255", "CP1255", "windows1255"},
    Known{"WIN1256", "CP1256", "windows1256"},
    Known{"WIN1257", "CP1257", "windows1257"},
    Known{"WIN1258", "CP1258", "windows1258"},
    Known{"KOI8R", "KOI8-R", "koi8"},
    Known{"KOI8U", "KOI8-U"},
    Known{"EUC_JP", "EUC-JP"},
    Known{"EUC_KR", "EUC-KR"},
    Known{"EUC_CN", "EUC-CN"},
    Known{"EUC_TW", "EUC-TW"},
    Known{"SJIS", "SHIFT_JIS", "shiftjis"},
    Known{"BIG5", "BIG5"},
    Known{"GBK", "GBK"},
    Known{"GB18030", "GB18030"},
    Known{"UHC", "CP949"},
    Known{"JOHAB", "JOHAB"},
};

/// In small letters and digits alone.
std::string bare(std::string_view name) {
  std::string out;
  for (const char c : name)
    if (sql::is_digit(c) || is_ascii_letter(c)) out += sql::lower(c);
  return out;
}

bool is_ascii(std::string_view text) {
  return std::ranges::none_of(text, [](char c) { return static_cast<unsigned char>(c) >= 0x80; });
}

/// What is converted, and how many bytes have been; less than all: what follows has no equivalent.
std::pair<std::string, size_t> converted(std::string_view text, const std::string& from, const std::string& to) {
  const iconv_t conversion = iconv_open(to.c_str(), from.c_str());
  if (std::bit_cast<intptr_t>(conversion) == -1) return {{}, 0};
  std::string out(text.size() * 4, '\0');  // the most that a byte makes
  char* in = const_cast<char*>(text.data());
  char* next = out.data();
  size_t left = text.size();
  size_t room = out.size();
  (void)iconv(conversion, &in, &left, &next, &room);
  iconv_close(conversion);
  out.resize(out.size() - room);
  return {std::move(out), text.size() - left};
}

std::string in_hex(std::string_view bytes) {
  std::string out;
  for (const char c : bytes) out += " 0x" + to_hex(std::string_view{&c, 1});
  return out;
}

}  // namespace

std::optional<Encoding> Encoding::named(std::string_view name) {
  const std::string wanted = bare(name);
  const auto found = std::ranges::find_if(
      encodings, [&](const Known& one) { return bare(one.name) == wanted || (!wanted.empty() && one.alias == wanted); });
  return found == encodings.end() ? std::nullopt : std::optional{Encoding{found->name, found->system_name}};
}

SqlResult<std::string> Encoding::to_utf8(std::string_view text) const {
  if (is_utf8() || is_ascii(text)) return std::string{text};
  auto [out, done] = converted(text, std::string{system_name_}, "UTF-8");
  if (done == text.size()) return std::move(out);
  return refuse("22021", "invalid byte sequence for encoding \"" + std::string{name_} + "\":" + in_hex(text.substr(done, 1)));
}

SqlResult<std::string> Encoding::from_utf8(std::string_view text) const {
  if (is_utf8() || is_ascii(text)) return std::string{text};
  auto [out, done] = converted(text, "UTF-8", std::string{system_name_});
  if (done == text.size()) return std::move(out);
  std::string_view rest = text.substr(done);
  return refuse("22P05", "character with byte sequence" + in_hex(take_characters(rest, 1)) +
                             " in encoding \"UTF8\" has no equivalent in encoding \"" + std::string{name_} + "\"");
}

std::string Encoding::shown(std::string_view text) const {
  if (is_utf8() || is_ascii(text)) return std::string{text};
  std::string out;
  for (;;) {
    const auto [part, done] = converted(text, "UTF-8", std::string{system_name_});
    out += part;
    text.remove_prefix(done);
    if (text.empty()) return out;
    out += '?';
    (void)take_utf8(text);
  }
}

}  // namespace ddb::pg
