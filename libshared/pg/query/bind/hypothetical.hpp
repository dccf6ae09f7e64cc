// rank(x) WITHIN GROUP (ORDER BY k) and its like, as counts of the rows that come before x:
//
//   1 + count(*) FILTER (WHERE k < x)
#pragma once

#include "pg/query/bind/binder.hpp"

namespace ddb::pg::queries {

/// True for rank, dense_rank, percent_rank and cume_dist.
bool is_hypothetical(std::string_view function);
/// `given`: one value for each key of `clauses`. 42883, 42804.
Value hypothetical_rank(Binder& binder, std::string_view function, const std::vector<Value>& given, const Clauses& clauses,
                        size_t offset);

}  // namespace ddb::pg::queries
