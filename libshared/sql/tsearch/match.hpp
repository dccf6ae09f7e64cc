// The operator @@: whether a query matches a document (PostgreSQL 15 documentation, section 12.1.2).
#pragma once

#include <functional>
#include <vector>

#include "sql/tsearch/query.hpp"
#include "sql/tsearch/vector.hpp"

namespace ddb::sql::tsearch {

/// Where a lexeme of a query occurs.
struct Hits {
  std::vector<int> positions = {};  // ascending, each once
  bool unplaced = false;            // it also occurs where no position is known; no phrase matches by it
};

/// `hits_of` is asked about each lexeme, by its index in query.nodes.
bool matches(const Query& query, const std::function<Hits(size_t node)>& hits_of);
bool matches(const Query& query, const Vector& vector);

/// Finds stretches of a document that match a query. The caller numbers its places, and adds the occurrences of the query's lexemes.
class Stretch {
 public:
  /// `query` must outlive it.
  explicit Stretch(const Query& query) : query_{query}, positions_(query.nodes.size()) {}

  /// Makes it empty.
  void clear();
  void add(size_t node, int position);
  /// Errors: too_long, once all calls together have taken some seconds.
  Result<bool> matches();

 private:
  const Query& query_;
  std::vector<std::vector<int>> positions_;  // by node
  size_t size_ = 0;                          // how many there are
  size_t steps_ = 0;
};

}  // namespace ddb::sql::tsearch
