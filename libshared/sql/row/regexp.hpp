// Regular expressions, as the REGEXP of sqlite3's shell has them or as PostgreSQL does. There is nothing that would need to go back, neither
// back references nor lookahead, so that a match takes time by the length of the text times that of the pattern.
#pragma once

#include <cstddef>
#include <expected>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace ddb::sql {

namespace regexps {
struct Program;
}

/// Texts and patterns are UTF-8. Any thread may use one.
class RegExp {
 public:
  struct Options {
    /// Its syntax, and letters of all of Unicode. Otherwise . * + ? {m,n} | () ^ $ [a-z] \d \w \s \b and their like, and ASCII letters.
    bool postgres = false;
    bool fold = false;          // letters match without case
    bool within_lines = false;  // . and [^a] take no newline
    bool line_anchors = false;  // ^ and $ hold at newlines, too
    bool literal = false;       // no character has a meaning

    /// Sets them by one of PostgreSQL's flags. False: it is none of c i m n p q s t w.
    bool set(char flag);
  };
  /// In bytes; both npos: the parentheses took no part in the match.
  struct Span {
    size_t begin = std::string_view::npos;
    size_t end = std::string_view::npos;
  };

  /// The error says what is wrong with the pattern.
  static Result<RegExp> compile(std::string_view pattern, Options options);

  /// Anywhere in the text.
  bool matches(std::string_view text) const;
  /// The first match from byte `from` on, and then what each pair of parentheses holds, by PostgreSQL's rules (its documentation, 9.7.3.5).
  /// Empty: there is none.
  std::vector<Span> find(std::string_view text, size_t from = 0) const;

 private:
  std::shared_ptr<const regexps::Program> program_;
};

}  // namespace ddb::sql
