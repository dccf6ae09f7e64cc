// Puts faults into words, with their remedies.
#pragma once

#include <vector>

#include "keeper/health.hpp"

namespace ddb::keeper {

/// One warning for each cause but Cause::down, whose consequences diagnose() tells.
std::vector<Problem> fault_problems(const std::vector<Fault>& faults);

}  // namespace ddb::keeper
