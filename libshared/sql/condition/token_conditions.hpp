// Token indexes on ordinary tables, for queries. A condition that one can help with gets another beside it:
//
//   WHERE name LIKE ?1      WHERE (name LIKE ?1 AND "$narrow"("$x7", 'L' || ?1))
//
// The new one is always true. It tells xBestIndex of the index, by its hidden column (index_expressions.hpp), and the cursor of the
// pattern. The cursor then leaves out rows that lack the tokens, and the user's own condition decides about the others.
#pragma once

#include "sql/parse/schema.hpp"
#include "sql/tree/replacements.hpp"

namespace ddb::sql {

/// The letter before the pattern.
enum class TokenCondition : char {
  like = 'L',
  glob = 'G',
  tsquery = 'T',
  contains_json = 'J',
  has_key = 'K',
  has_all = 'A',  // elements of an array, or keys of jsonb, that the pattern lists
  has_any = 'O',
  within = 'W',  // an array has no other elements
  has_network = 'N',
  meets_network = 'M',  // it overlaps, is within or equals the pattern
  has_range = 'R',      // or the value
  meets_range = 'V',
  similar = 'S',  // the pattern begins with the threshold and a space
};

/// Finds E LIKE Q, E GLOB Q, and the functions for PostgreSQL's LIKE, ILIKE, @@, @>, <@, &&, ?, ?|, ?&, <<, >>, % and <%,
/// where E is what an index is on.
/// The statement's parameters are numbered then. False: there is nothing to add.
bool name_token_conditions(const ParsedStatement& s, const Schema& schema, Replacements& changes);

}  // namespace ddb::sql
