// FTS5's rank of a row: Okapi BM25, negated, so that the best row sorts first.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "base/result.hpp"
#include "sql/text/matcher.hpp"

namespace ddb::sql {

class Bm25 {
 public:
  /// Reads the table's totals, and counts the rows of each phrase. `matches`: all rows that the query has, if that is known; it spares
  /// the count of a single phrase. Errors: as of Matcher.
  static Result<Bm25> of(const TokenIndex& index, const TextQuery& query, std::optional<int64_t> matches);

  /// `weights`: by column; 1 for those beyond.
  double rank(const Occurrences& row, std::span<const double> weights) const;

 private:
  std::vector<double> idf_;  // by phrase
  double average_length_ = 0;
};

}  // namespace ddb::sql
