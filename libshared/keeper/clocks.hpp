// What ddb-status says about regional clocks.
#pragma once

#include <string>
#include <vector>

#include "keeper/health.hpp"

namespace ddb::keeper {

/// False: regional clocks are off, no error is known, and the oracle is too near for them to gain anything.
bool matter_here(const proto::ClocksStatus& status);
/// One line: the state, the largest error, and what regional clocks gain or would gain.
std::string clocks_fact(const proto::ClocksStatus& status);
/// Why timestamps come from the oracle although regional clocks are turned on.
std::vector<Problem> clock_problems(const proto::ClocksStatus& status);

}  // namespace ddb::keeper
