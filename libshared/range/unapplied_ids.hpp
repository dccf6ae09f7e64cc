// Finds the ids in log entries that are not applied yet, for an oracle that asks which ids are in use (N5).
#pragma once

#include "base/bytes.hpp"
#include "replica/machine.hpp"

namespace ddb::range {

/// Returns no ids if the command cannot be decoded.
replica::UnappliedIds unapplied_ids(BytesView command);

}  // namespace ddb::range
