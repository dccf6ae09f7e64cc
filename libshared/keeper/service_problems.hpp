// Judges a cluster by what the clients of its gateways get (DG22).
#pragma once

#include <vector>

#include "keeper/health.hpp"

namespace ddb::keeper {

/// Missing gateways, refused logins, and failed statements. `is_explained`: a critical problem says already why statements fail.
std::vector<Problem> service_problems(const ClusterHealth& health, const HealthLimits& limits, bool is_explained);

}  // namespace ddb::keeper
