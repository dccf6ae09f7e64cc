// A full-text table that gateways change and search while the cluster suffers.
#pragma once

#include "sim/guest.hpp"
#include "sql/session.hpp"

namespace sim {

/// One statement. A search that finds other rows than a look at all documents ends the run, and so does a failed integrity_check.
void work_on_texts(World& world, ddb::sql::Session& session);

}  // namespace sim
