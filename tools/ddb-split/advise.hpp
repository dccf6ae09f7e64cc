// ddb-split advise: proposes table groups, from the schema and the commits that nodes have sampled.
#pragma once

#include "session.hpp"

namespace ddb::split {

/// Prints a row for each proposed group of the selected database, the best first. Changes nothing.
Result<void> advise(Session& session);

}  // namespace ddb::split
