// Characters as PostgreSQL's text search classifies them in a database whose locale is C.UTF-8.
// Stored vectors and token indexes depend on the answers, so they are those of Unicode 15.0 with any ICU.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace ddb::sql::tsearch {

/// Of the classes and lower cases of all characters. If it is not the constant, the functions below throw a MissingLibrary
/// for characters beyond ASCII.
uint64_t letters_checksum();
constexpr uint64_t letters_checksum_of_15 = 0xf003b137ca184ba6;

struct Character {
  char32_t code = 0;
  size_t size = 0;  // in bytes; zero: the text has ended
};

/// The one that begins at byte `at`. Bytes that are not UTF-8 count as U+FFFD.
Character character_at(std::string_view text, size_t at);

constexpr bool is_ascii_letter(char32_t c) { return (c | 32) >= 'a' && (c | 32) <= 'z'; }
constexpr bool is_ascii_digit(char32_t c) { return c >= '0' && c <= '9'; }
constexpr bool is_ascii_alnum(char32_t c) { return is_ascii_letter(c) || is_ascii_digit(c); }
/// The digits of other scripts count as letters.
bool is_alphabetic(char32_t c);
inline bool is_alphanumeric(char32_t c) { return is_ascii_digit(c) || is_alphabetic(c); }
/// A combining mark, which continues a word but does not begin one.
bool is_mark(char32_t c);
bool is_white(char32_t c);

/// The position behind the characters from `at` on that have the property.
template <class Property>
size_t skip(std::string_view text, size_t at, Property has) {
  for (Character c = character_at(text, at); c.size > 0 && has(c.code); c = character_at(text, at)) at += c.size;
  return at;
}

/// Character by character, without rules of any language.
std::string lower_case(std::string_view text);

}  // namespace ddb::sql::tsearch
