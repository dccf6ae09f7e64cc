// Transactions that decide by batched joins (R7, R8) and check their constraints together (K18), while the cluster suffers.
#pragma once

#include "sim/guest.hpp"
#include "sql/session.hpp"

namespace sim {

/// One transaction on teams and their members. The run ends if points are lost, nobody is on call, or a member has no team.
void work_on_joins(World& world, ddb::sql::Session& session);

}  // namespace sim
