// The parts of the page that say whether the cluster is well.
#pragma once

#include "console/html.hpp"
#include "console/snapshot.hpp"

namespace ddb::console {

/// Each problem with its remedy.
Html verdict(const Snapshot& snapshot);
/// A few large figures.
Html key_figures(const Snapshot& snapshot);
/// By region, with the oracles and the facts of ddb-status summary.
Html nodes_section(const Snapshot& snapshot);
/// The work under way, and the latest events; `all`: every one.
Html events_section(const Snapshot& snapshot, bool all);

}  // namespace ddb::console
