// Finds the rows that match a query, in the order of their keys, from a token index alone (FT4).
//
// Every node of the query's tree goes on to its next row at or after a given one. So the children of an AND leap over each other, and a
// common word is read only where a rare one leads.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "base/result.hpp"
#include "sql/text/postings.hpp"
#include "sql/text/text_query.hpp"

namespace ddb::sql {

/// What ranking needs to know of one row.
struct Occurrences {
  uint32_t length = 0;  // of the row, in tokens
  Bytes counts;         // varints, in threes: a phrase's number, a column's, and how often the phrase is there
};

/// Borrows index, query and memory. Errors: as of Postings. Not thread-safe.
class Matcher {
 public:
  Matcher(const TokenIndex& index, const TextQuery& query, SearchMemory& memory);
  ~Matcher();

  /// Goes on to the first match whose key parts are not below these; empty: to the first of all. False: there is none.
  Result<bool> seek(BytesView row_parts);
  Result<bool> next() { return seek(row() + '\0'); }

  /// Of the match that it stands at. Branches of an OR that do not match there count for nothing.
  const Bytes& row() const;
  Occurrences occurrences() const;

 private:
  class Node;
  std::unique_ptr<Node> root_;
};

/// Each phrase as a query of its own, by the numbers that Occurrences uses.
std::vector<TextQuery> phrases_of(const TextQuery& query);

}  // namespace ddb::sql
