// ddb-split top: a live view of the nodes and the busiest ranges.
#pragma once

#include "session.hpp"

namespace ddb::split {

/// Nodes, and the hottest ranges: live on a terminal until q is pressed, elsewhere once, as a table of the ranges.
Result<void> top(Session& session, std::chrono::microseconds every);

}  // namespace ddb::split
