// Lets the nodes aggregate a table below the joins and functions that only the gateway can run (RP5).
//
//   sum(line.price) by product.category    the nodes sum by line.product; the gateway joins these groups, and sums their sums
//   count(*) by soundex(city)              the nodes count by city; the gateway calls soundex() for each, and sums the counts
#pragma once

#include "sql/report/cardinality.hpp"

namespace ddb::sql::report {

/// Does so wherever a group is expected to have at least `rows_min` rows. The right side of EXISTS likewise loses its duplicates.
void aggregate_early(Operator& tree, Cardinality& cardinality, double rows_min, bool has_policies);

}  // namespace ddb::sql::report
