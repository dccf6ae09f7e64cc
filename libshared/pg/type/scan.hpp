// Pieces of the texts of values: taking them from the left, and putting them together.
#pragma once

#include <algorithm>
#include <charconv>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/lexer.hpp"
#include "sql/parse/long_call.hpp"

namespace ddb::pg {

/// As text.find(part), which may take quadratic time.
inline size_t find_part(std::string_view text, std::string_view part) {
  if (part.size() < 2 || text.empty()) return text.find(part);
  const void* const found = ::memmem(text.data(), text.size(), part.data(), part.size());
  return found == nullptr ? text.npos : static_cast<size_t>(static_cast<const char*>(found) - text.data());
}

constexpr bool is_blank(char c) { return c == ' ' || (c >= '\t' && c <= '\r'); }
constexpr bool is_ascii_letter(char c) { return sql::lower(c) >= 'a' && sql::lower(c) <= 'z'; }

/// Of all of the text, as std::from_chars() reads it.
template <class Number>
std::optional<Number> number_in(std::string_view text, auto... base) {
  Number out{};
  const auto [end, failed] = std::from_chars(text.begin(), text.end(), out, base...);
  return failed == std::errc{} && end == text.end() ? std::optional{out} : std::nullopt;
}

constexpr bool take_prefix(std::string_view& text, std::string_view prefix) {
  return text.starts_with(prefix) && (text.remove_prefix(prefix.size()), true);
}
constexpr bool take_one_of(std::string_view& text, std::string_view signs) {
  return !text.empty() && signs.contains(text.front()) && (text.remove_prefix(1), true);
}
constexpr std::string_view take_while(std::string_view& text, const auto& belongs) {
  const std::string_view taken{text.begin(), std::ranges::find_if_not(text, belongs)};
  return text.remove_prefix(taken.size()), taken;
}

/// Without these bytes at the start, the end or both.
constexpr std::string_view trimmed_of(std::string_view text, std::string_view gone, bool start, bool end) {
  if (start) text.remove_prefix(std::min(text.find_first_not_of(gone), text.size()));
  return end ? text.substr(0, text.find_last_not_of(gone) + 1) : text;
}

/// At least one part. An empty separator parts nothing.
inline std::vector<std::string_view> split_at(std::string_view text, std::string_view separator) {
  std::vector<std::string_view> out;
  for (size_t at = 0; !separator.empty() && (at = find_part(text, separator)) != text.npos;
       text.remove_prefix(at + separator.size()))
    sql::spend(), out.push_back(text.substr(0, at));
  out.push_back(text);
  return out;
}

/// Appends the text in double quotes. Within them, a quote or a backslash is written twice, or behind a backslash.
inline void put_quoted(std::string& out, std::string_view text, bool twice) {
  out += '"';
  for (const char c : text) {
    if (c == '"' || c == '\\') out += twice ? c : '\\';
    out += c;
  }
  out += '"';
}
/// The same only if it is empty, or has white space, a quote, a backslash or one of the `special` characters.
inline void put_item(std::string& out, std::string_view text, std::string_view special, bool twice) {
  const auto is_special = [&](char c) { return is_blank(c) || c == '"' || c == '\\' || special.contains(c); };
  text.empty() || std::ranges::any_of(text, is_special) ? put_quoted(out, text, twice) : void(out += text);
}

/// Takes a field of a record or a bound of a range, up to one of the `ends` outside quotes. nullopt: nothing is written; "" is a text.
/// If a quote has no end, it takes nothing.
inline std::optional<std::string> take_item(std::string_view& text, std::string_view ends) {
  std::string out;
  size_t at = 0;
  bool quoted = false;
  for (; at < text.size() && (quoted || !ends.contains(text[at])); ++at) {
    const bool escapes = at + 1 < text.size() && (text[at] == '\\' || (quoted && text.substr(at, 2) == "\"\""));
    if (escapes || text[at] != '"') out += text[escapes ? ++at : at];
    else quoted = !quoted;
  }
  if (at == 0 || quoted) return std::nullopt;
  return text.remove_prefix(at), out;
}

}  // namespace ddb::pg
