// How well a document fits a query (PostgreSQL 15 documentation, section 12.3.3).
#pragma once

#include <array>

#include "sql/tsearch/query.hpp"
#include "sql/tsearch/vector.hpp"

namespace ddb::sql::tsearch {

struct Ranking {
  std::array<float, 4> weights = {0.1F, 0.2F, 0.4F, 1.0F};  // by Weight, from 0 to 1
  int64_t normalization = 0;                                // PostgreSQL's bit mask
};

/// ts_rank(): by how often the query's lexemes occur, or, if all of them are asked for, by how near they are to each other.
/// Errors: too_long, where that would take many seconds.
Result<float> rank(const Vector& vector, const Query& query, const Ranking& ranking);
/// ts_rank_cd(): by the density of covers, the shortest stretches that match (Clarke, Cormack and Tudhope, 1999). Errors: the same.
Result<float> cover_density(const Vector& vector, const Query& query, const Ranking& ranking);

}  // namespace ddb::sql::tsearch
