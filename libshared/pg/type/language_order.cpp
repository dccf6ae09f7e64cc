#include "pg/type/language_order.hpp"

#include <unicode/ucol.h>
#include <unicode/uloc.h>
#include <unicode/ustring.h>

#include <algorithm>
#include <array>

#include "pg/type/letters.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/tsearch/on_demand.hpp"

namespace ddb::pg {

namespace {

int32_t icu_size(const auto& text) { return static_cast<int32_t>(text.size()); }
bool is_ascii_byte(char c) { return static_cast<unsigned char>(c) < 0x80; }
bool is_ascii_alphanumeric(char c) { return sql::is_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }

/// `write` returns the size that it needs, and is called again if that is more than the guess.
template <class Text>
Text written_by_icu(size_t guess, const auto& write) {
  for (Text out(guess, 0);;) {
    UErrorCode status = U_ZERO_ERROR;
    const auto needed = static_cast<size_t>(write(out.data(), icu_size(out), &status));
    const bool fits = needed <= out.size();
    out.resize(needed);
    if (fits) return out;
  }
}

/// Malformed bytes become U+FFFD, as ICU compares them.
std::u16string in_utf16(std::string_view text) {
  if (std::ranges::all_of(text, is_ascii_byte)) return {text.begin(), text.end()};
  return written_by_icu<std::u16string>(text.size(), [&](UChar* to, int32_t size, UErrorCode* status) {
    DDB_ICU(u_strFromUTF8WithSub)(to, size, &size, text.data(), icu_size(text), 0xfffd, nullptr, status);
    return size;
  });
}

/// The C library's last level: ASCII's punctuation comes in its own order, before all letters. No weight is zero.
Bytes punctuation_weights(std::string_view text) {
  Bytes out{text};
  for (char& c : out) c = is_ascii_byte(c) && !is_ascii_alphanumeric(c) && c != '$' ? static_cast<char>(c + 2) : '\xfe';
  return out;
}

bool has_dotless_i(std::string_view tag) {
  const std::string_view language = tag.substr(0, tag.find('-'));
  return language == "tr" || language == "az";
}

std::string in_ascii_case(std::string text, LetterCase wanted) {
  for (bool inside = false; char& c : text) {
    const bool raises = wanted == LetterCase::upper || (wanted == LetterCase::capitals && !inside);
    inside = is_ascii_alphanumeric(c);
    if (inside && !sql::is_digit(c)) c = static_cast<char>(raises ? c & ~0x20 : c | 0x20);
  }
  return text;
}

}  // namespace

void LanguageOrder::Close::operator()(UCollator* order) const { DDB_ICU(ucol_close)(order); }

std::unique_ptr<LanguageOrder> LanguageOrder::open(std::string_view name) {
  const auto language = sql::LanguageName::parse(name);
  if (!language) return nullptr;
  auto out = std::make_unique<LanguageOrder>();
  out->is_libc_ = language->is_libc, out->is_loose_ = language->is_loose, out->folds_case_ = language->folds_case;
  if (language->tag == sql::LanguageName::of_bytes) return out;
  const std::string tag = std::string{language->tag}.append(language->is_libc ? "-u-ka-shifted-kv-symbol" : "");
  std::array<char, ULOC_FULLNAME_CAPACITY + 1> locale{};
  UErrorCode status = U_ZERO_ERROR;
  int32_t read = 0;
  DDB_ICU(uloc_forLanguageTag)(tag.c_str(), locale.data(), ULOC_FULLNAME_CAPACITY, &read, &status);
  if (U_FAILURE(status) || read != icu_size(tag)) return nullptr;
  out->order_.reset(DDB_ICU(ucol_open)(locale.data(), &status));
  out->is_tailored_ = status != U_USING_DEFAULT_WARNING;
  return U_SUCCESS(status) ? std::move(out) : nullptr;
}

std::string LanguageOrder::tag_of(const std::string& locale) {
  std::array<char, ULOC_FULLNAME_CAPACITY + 1> tag{};
  UErrorCode status = U_ZERO_ERROR;
  DDB_ICU(uloc_toLanguageTag)(locale.c_str(), tag.data(), ULOC_FULLNAME_CAPACITY, 0, &status);
  return U_SUCCESS(status) ? tag.data() : "";
}

std::strong_ordering LanguageOrder::compare(std::string_view a, std::string_view b) const {
  return folds_case_ ? compare_as_given(lower_letters(a), lower_letters(b)) : compare_as_given(a, b);
}

std::strong_ordering LanguageOrder::compare_as_given(std::string_view a, std::string_view b) const {
  if (!order_ || a == b) return a <=> b;
  UErrorCode status = U_ZERO_ERROR;
  const int order = DDB_ICU(ucol_strcollUTF8)(order_.get(), a.data(), icu_size(a), b.data(), icu_size(b), &status);
  if (order != 0 || is_loose_) return order <=> 0;
  const auto last_level = is_libc_ ? punctuation_weights(a) <=> punctuation_weights(b) : std::strong_ordering::equal;
  return last_level != 0 ? last_level : a <=> b;
}

Bytes LanguageOrder::key(std::string_view text) const {
  const std::string folded = folds_case_ ? lower_letters(text) : "";
  if (folds_case_) text = folded;
  if (!order_) return Bytes(1, '\0').append(text);
  const std::u16string units = in_utf16(text);
  auto out = written_by_icu<Bytes>(4 * text.size() + 16, [&](char* to, int32_t size, UErrorCode*) {
    return std::max(DDB_ICU(ucol_getSortKey)(order_.get(), units.data(), icu_size(units), reinterpret_cast<uint8_t*>(to), size),
                    1);
  });
  out.pop_back();                                                       // its only zero
  if (is_libc_) out.append(1, '\1').append(punctuation_weights(text));  // as ICU separates its levels
  if (!is_loose_) out.append(1, '\0').append(text);
  return out;
}

std::string LanguageOrder::text(BytesView key) {
  const size_t zero = key.find('\0');
  return zero == key.npos ? to_hex(key) : std::string{key.substr(zero + 1)};
}

bool has_own_case(const sql::LanguageName& language) {
  return !language.is_libc || language.has_ascii_case || has_dotless_i(language.tag);
}

std::string in_case(std::string_view text, LetterCase wanted, const sql::LanguageName& language) {
  const bool is_plain =
      wanted != LetterCase::capitals && !has_dotless_i(language.tag) && std::ranges::all_of(text, is_ascii_byte);
  if (is_plain || language.has_ascii_case) return in_ascii_case(std::string{text}, wanted);
  const std::u16string given = in_utf16(text);
  const std::string locale{language.tag};
  const auto mapped = written_by_icu<std::u16string>(given.size(), [&](UChar* to, int32_t size, UErrorCode* status) {
    if (wanted == LetterCase::capitals)
      return DDB_ICU(u_strToTitle)(to, size, given.data(), icu_size(given), nullptr, locale.c_str(), status);
    const auto map = wanted == LetterCase::lower ? DDB_ICU(u_strToLower) : DDB_ICU(u_strToUpper);
    return map(to, size, given.data(), icu_size(given), locale.c_str(), status);
  });
  return written_by_icu<std::string>(text.size(), [&](char* to, int32_t size, UErrorCode* status) {
    DDB_ICU(u_strToUTF8)(to, size, &size, mapped.data(), icu_size(mapped), status);
    return size;
  });
}

}  // namespace ddb::pg
