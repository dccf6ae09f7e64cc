// Reads a statement from the left. Only this room's parsers use it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "pg/parse/layout.hpp"
#include "pg/parse/source_text.hpp"

namespace ddb::pg {

/// A place in a text, which it refers to. At the end it matches no word, and takes empty parts.
class SourceCursor {
 public:
  explicit SourceCursor(const SourceText& source, size_t begin = 0)
      : source_{source}, tokens_{source.tokens()}, at_{source.token_at(begin)} {}

  size_t token() const { return at_; }
  size_t offset() const { return tokens_[at_].offset; }
  bool more() const { return at_ < tokens_.last(); }
  bool is(Tokens::Words words, size_t ahead = 0) const { return tokens_.is_any(at_ + ahead, words); }
  /// Takes one of the words.
  bool accept(Tokens::Words words) { return is(words) && ++at_ > 0; }
  /// Takes all of the words in their order, or none.
  bool accept_all(Tokens::Words words) {
    size_t next = at_;
    for (const std::string_view word : words)
      if (!tokens_.is(next++, word)) return false;
    at_ = next;
    return true;
  }

  /// Takes a token, parentheses with their contents, or a dot with its name, which may be any keyword.
  Extent take() {
    const size_t first = at_;
    at_ = is({"."}) && tokens_.is_name(at_ + 1) ? at_ + 2 : tokens_.next_outside(at_);
    return since(first);
  }
  /// Takes an expression or a clause. `followers`: the symbols and reserved words that the grammar has behind it.
  Extent take_until(Tokens::Words followers) {
    const size_t first = at_;
    while (more() && !is(followers)) take();
    return since(first);
  }
  PlacedName take_name() {
    const size_t first = at_, last = source_.last_of_name(first);
    at_ = last + 1;
    return {since(first), tokens_.is(last - 1, ".") ? source_.name_at(last - 2) : "", source_.name_at(last)};
  }

 private:
  Extent since(size_t first) const { return {tokens_[first].offset, at_ > first ? tokens_[at_ - 1].end() : offset()}; }

  const SourceText& source_;
  const Tokens& tokens_;
  size_t at_;
};

}  // namespace ddb::pg
