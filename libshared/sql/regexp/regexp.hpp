// Regular expressions, as the REGEXP of sqlite3's shell has them or as PostgreSQL does. A match takes time by the length of the text times
// that of the pattern, also with lookahead and lookbehind. Only back references make it try one way after another; it can be cancelled.
//
// PCRE2 cannot stand in. For (a|ab)(c?) in "abc" it finds the first match, "a", where PostgreSQL has the longest, and its matcher for longest
// matches has neither groups nor back references.
#pragma once

#include <cstddef>
#include <expected>
#include <functional>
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
    bool expanded = false;      // white space and # comments do not count

    /// Sets them by one of PostgreSQL's flags. False: it is none of c i m n p q s t w x.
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
  /// The same of one match after another, as long as `take` returns true.
  void find_each(std::string_view text, size_t from, const std::function<bool(const std::vector<Span>&)>& take) const;

 private:
  std::shared_ptr<const regexps::Program> program_;
};

}  // namespace ddb::sql
