// Chooses the side that each join builds, and the scans that its keys filter.
#pragma once

#include "sql/report/cardinality.hpp"

namespace ddb::sql::report {

/// Works from the root down, because a filter from above may make the larger side of a lower join the smaller one.
void choose_join_sides(Operator& tree, const Cardinality& cardinality);

}  // namespace ddb::sql::report
