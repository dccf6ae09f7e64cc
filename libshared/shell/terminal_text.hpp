// Escapes control characters, so that stored text cannot move a terminal's cursor or inject input.
#pragma once

#include <string>
#include <string_view>

namespace ddb::shell {

class TerminalText {
 public:
  /// The next piece, with control characters as \x1b, but for newlines and tabs. Valid until the next call. A character that the
  /// piece ends in the middle of comes with the next one.
  std::string_view next(std::string_view piece);
  /// What is left of it when nothing follows.
  std::string rest();

 private:
  std::string held_;
  std::string text_;
};

}  // namespace ddb::shell
