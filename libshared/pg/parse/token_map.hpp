// Respells the tokens of a text one by one, for changes that need no grammar.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "sql/parse/lexer.hpp"

namespace ddb::pg {

/// Whether a word or a quoted token that ends in `last` would take in one that begins with `next`.
inline bool tokens_would_join(char last, char next) {
  const auto is_in_word = [](char c) {
    return (sql::lower(c) >= 'a' && sql::lower(c) <= 'z') || sql::is_digit(c) || c == '_' || c == '$' || (c & 0x80) != 0;
  };
  return (is_in_word(last) && is_in_word(next)) || (last == next && (last == '"' || last == '\''));
}

/// What takes the place of a token; nullopt: it stays.
using Respelled = std::optional<std::string>;

/// The text with `respell(token, spelling)` in place of each of these tokens, which are in the order of the text.
/// A space is added where a new token would join its neighbour.
std::string map_tokens(std::string_view text, const auto& tokens, const auto& respell) {
  std::string out;
  const auto add = [&](std::string_view part) {
    if (!out.empty() && !part.empty() && tokens_would_join(out.back(), part.front())) out += ' ';
    out += part;
  };
  size_t done = 0;
  for (const auto& token : tokens) {
    const Respelled other = respell(token, text.substr(token.offset, token.size));
    if (!other) continue;
    add(text.substr(done, token.offset - done)), add(*other);
    done = token.end();
  }
  add(text.substr(done));
  return out;
}

}  // namespace ddb::pg
