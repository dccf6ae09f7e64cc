// A read cursor asks a token index which rows may fulfil a condition, and reads only those.
#pragma once

#include <sqlite3.h>

#include <optional>
#include <vector>

#include "base/result.hpp"
#include "sql/read/cursor_source.hpp"
#include "sql/text/text_query.hpp"

namespace ddb::sql {

/// The pieces that it is given ascend.
class TokenSearch {
 public:
  /// Begins with find_matches(). The pieces stay as they are where the index cannot help: it is younger than what is read, or too
  /// many rows have the tokens.
  Result<void> narrow(const CursorSource& source, sqlite3_value* condition, std::vector<KeyPiece>& pieces);
  /// Replaces the beginning of the pieces by its matches. A LIMIT may make the rest needless.
  Result<void> find_matches(const CursorSource& source, std::vector<KeyPiece>& pieces);
  /// True while the pieces that are no points have yet to be searched.
  bool is_open() const { return tokens_.has_value(); }
  void close() { tokens_.reset(); }

 private:
  std::optional<TextQuery> tokens_;  // that rows must have
  size_t matches_max_ = 0;           // of the next search
};

}  // namespace ddb::sql
