// Detects a file's encoding from its first bytes: a byte order mark, UTF-16, or binary data.
#pragma once

#include <string>
#include <string_view>

#include "base/result.hpp"

namespace ddb::shell {

/// Makes UTF-8 of a text that comes in pieces. Bytes that are not UTF-8 without saying so pass as they are: only who reads them
/// knows what that means. Memory: a piece.
class TextDecoder {
 public:
  /// `name`: of the file, for messages.
  explicit TextDecoder(std::string name) : name_{std::move(name)} {}

  /// `bytes`: the next piece; empty: the end. Its text, without a mark, valid until the next call; may be empty before the end.
  /// Errors: bad_data, with what the file is and how to make text of it.
  Result<std::string_view> decode(std::string_view bytes);

 private:
  enum class Encoding : uint8_t { unknown, utf8, utf16_little, utf16_big };
  Result<std::string_view> decode_first(std::string_view bytes);
  Result<std::string_view> decode_utf16(std::string_view bytes);

  std::string name_;
  Encoding encoding_ = Encoding::unknown;
  std::string held_;  // bytes that do not tell yet, or half a character
  std::string text_;
};

/// Hears a text pass by and remembers where it first was no UTF-8.
class Utf8Watch {
 public:
  void feed(std::string_view text);
  /// The line, from 1; zero: all was well so far.
  size_t first_bad_line() const { return bad_line_; }

 private:
  size_t line_ = 1;
  size_t bad_line_ = 0;
  std::string held_;  // half a character
};

}  // namespace ddb::shell
