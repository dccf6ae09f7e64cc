// ddb-split why: explains upkeep's decisions about one range.
#pragma once

#include "session.hpp"

namespace ddb::split {

/// A row per job (U12). not_found: there is no such range.
Result<void> why(Session& session, uint64_t range);

}  // namespace ddb::split
