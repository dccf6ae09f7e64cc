// Cuts a text into the tokens of PostgreSQL's default parser (PostgreSQL 15 documentation, section 12.5).
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "base/result.hpp"

namespace ddb::sql::tsearch {

/// PostgreSQL's token types, where those that both configurations and ts_headline() treat alike are one.
enum class PieceKind : uint8_t {
  word,              // of letters alone; may be a part of a compound
  word_with_digits,  // beta1
  compound,          // up-to-date; its parts follow
  compound_with_digits,
  number,    // 12, -1.5, 1e6, 8.3.0
  url,       // its host and its path follow
  address,   // a host, the path of a URL, an e-mail address, or a file's path
  protocol,  // http://
  tag,       // <a href="x">, or a comment
  entity,    // &amp;
  blank,     // all else
};

struct Piece {
  PieceKind kind;
  std::string_view text;  // within the whole

  /// The pieces that follow have its text again.
  bool has_parts() const {
    return kind == PieceKind::compound || kind == PieceKind::compound_with_digits || kind == PieceKind::url;
  }
};

/// Calls `take` with each piece in order, until it returns an error.
/// Fails with too_long for texts such as a@a@a@..., which would take far more than linear time.
Result<void> cut(std::string_view text, const std::function<Result<void>(const Piece&)>& take);

}  // namespace ddb::sql::tsearch
