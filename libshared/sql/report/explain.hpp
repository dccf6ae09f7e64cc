// A report as EXPLAIN shows it.
#pragma once

#include <cstdint>
#include <map>

#include "sql/read/route.hpp"
#include "sql/report/plan.hpp"

namespace ddb::sql::report {

/// The rows that each operator has returned. Never iterated.
using RowCounts = std::map<const Operator*, uint64_t>;

/// Replaces what the log says about batches. `counts` is empty if the report has not run.
void explain(const Report& report, const RowCounts& counts, RouteLog& log);

}  // namespace ddb::sql::report
