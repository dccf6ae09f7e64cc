// The parts of the page that say what clients do.
#pragma once

#include "console/html.hpp"
#include "console/snapshot.hpp"

namespace ddb::console {

/// Throughput and latency.
Html traffic_sections(const Snapshot& snapshot);
/// Those that are not idle, as a tree of who blocks whom.
Html sessions_section(const Snapshot& snapshot);
Html statements_section(const Snapshot& snapshot);
Html heat_section(const Snapshot& snapshot);

}  // namespace ddb::console
