// Runs a query by its CallPlan, so that a function can change the schema for each row.
#pragma once

#include "pg/execute/steps.hpp"

namespace ddb::pg {

/// Returns the number of rows. Throws a Refusal.
uint64_t run_row_calls(const queries::Written& statement, std::span<const sql::Parameter> parameters, Receiver& rows,
                       const RunStep& run);

}  // namespace ddb::pg
