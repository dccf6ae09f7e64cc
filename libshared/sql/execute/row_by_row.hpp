// Runs a change one row at a time (../write/row_change.hpp), so that triggers and functions can run statements between the rows.
#pragma once

#include <cstdint>

#include "sql/execute/trigger_bodies.hpp"

namespace ddb::sql {

/// Returns the number of changed rows, and appends those of RETURNING to `returned`.
SqlResult<int64_t> change_row_by_row(const TriggerContext& context, const BoundPlan& bound, const RowChange& change,
                                     OwnedRows& returned);

}  // namespace ddb::sql
