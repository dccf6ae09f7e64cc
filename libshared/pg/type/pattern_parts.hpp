// What the patterns of to_char() and its like consist of (PostgreSQL 15, section 9.8): words with a meaning, and text between them.
#pragma once

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "pg/type/utf8.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

/// Whether it has the word, or the word in lower case, and how: "Month" stands for itself alone, and "Hh24" is text.
inline bool begins_with_word(std::string_view text, std::string_view word) {
  if (word.empty() || !sql::equal_nocase(text.substr(0, word.size()), word)) return false;
  return text.starts_with(word) ||
         (std::ranges::none_of(word, [](char c) { return c >= 'a'; }) && text.starts_with(sql::to_lower(word)));
}

/// Takes what is no word from the left: a quoted text's characters, else one. Each is a string of its own, of UTF-8.
inline std::vector<std::string> take_pattern_text(std::string_view& format) {
  if (!format.starts_with('"')) {
    if (format.starts_with("\\\"")) format.remove_prefix(1);
    return {std::string{take_characters(format, 1)}};
  }
  std::vector<std::string> out;
  format.remove_prefix(1);
  while (!format.empty() && !format.starts_with('"')) {
    if (format.starts_with('\\') && format.size() > 1) format.remove_prefix(1);
    out.emplace_back(take_characters(format, 1));
  }
  if (!format.empty()) format.remove_prefix(1);
  return out;
}

/// Of a number from 1 to 3999.
inline std::string roman_numeral(int64_t number) {
  static constexpr std::array<std::string_view, 10> ones{"", "I", "II", "III", "IV", "V", "VI", "VII", "VIII", "IX"};
  constexpr std::string_view letters = "IVXLCDM";
  std::string out = number < 10 ? "" : roman_numeral(number / 10);
  for (char& letter : out) letter = letters[letters.find(letter) + 2];  // ten times as much
  return out += ones.at(number % 10);
}

/// "ST", "ND", "RD" or "TH", which a number has behind it.
inline std::string_view ordinal_ending(std::string_view digits) {
  const bool teen = digits.size() > 1 && digits[digits.size() - 2] == '1';
  const char last = teen || digits.empty() ? '0' : digits.back();
  return last == '1' ? "ST" : last == '2' ? "ND" : last == '3' ? "RD" : "TH";
}

}  // namespace ddb::pg
