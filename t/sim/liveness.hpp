// The liveness mode, after TigerBeetle's simulator. Faults that heal can hide a cluster that only serves once they have healed. So after
// a time of ordinary faults, this mode inflicts a random set of gray faults for good. It spares only what ddb's promise needs:
//
//   1. A majority of the oracle, and of each range, is healthy and connected.
//   2. Each gateway reaches one member of each of these majorities.
//   3. One member of each range's majority reaches one member of the oracle's.
//
// Then each gateway must keep committing on each range, and leaders must stay. In some runs all disks are slow instead.
#pragma once

#include "run.hpp"

namespace sim {

RunResult run_liveness(const RunOptions& options);

}  // namespace sim
