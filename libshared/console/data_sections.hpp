// The parts of the page that say what is stored, and what can be brought back.
#pragma once

#include "console/html.hpp"
#include "console/snapshot.hpp"

namespace ddb::console {

Html space_section(const Snapshot& snapshot);
Html restore_section(const Snapshot& snapshot);

}  // namespace ddb::console
