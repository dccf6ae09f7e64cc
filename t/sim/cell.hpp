// One cell of t/gray-failures.txt: a healthy cluster gets one fault for good. Service must return, leaders must come to rest,
// time must not leap, and the diagnosis must name the fault and nothing else.
#pragma once

#include "run.hpp"

namespace sim {

/// Runs the cell named `options.cell`. The table is found from the top of the source tree.
RunResult run_cell(const RunOptions& options);

}  // namespace sim
