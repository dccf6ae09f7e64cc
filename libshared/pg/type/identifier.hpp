// Names and texts as PostgreSQL writes them into a statement.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace ddb::pg {

/// A row of pg_get_keywords().
struct Keyword {
  std::string_view word;
  char category = 'U';  // U: a name anywhere; C: not of a function or a type; T: only of these; R: reserved
  bool bare = true;     // it can name a result column without AS
};
/// Sorted. Made once; any thread.
const std::vector<Keyword>& keywords();

/// In quotes where PostgreSQL would read it otherwise: quote_ident().
std::string shown_identifier(std::string_view name);
/// The bytes of the name in double quotes that a value begins with, these included; zero: it begins with none.
size_t quoted_size(std::string_view value);
/// 'it''s', and E'a\\b' of a\b: quote_literal().
std::string shown_literal(std::string_view text);

}  // namespace ddb::pg
