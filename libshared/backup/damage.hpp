// Tells a cluster that `verify` or `rehearse` has found damage in the chain that it continues (J42).
#pragma once

#include <vector>

#include "backup/archive.hpp"
#include "backup/connection.hpp"

namespace ddb::backup {

/// The newest full backup of a timeline and the increments after it, of which one is damaged or missing.
struct DamagedChain {
  Timeline timeline = Timeline::first;
  Timestamp base;  // the moment of that full backup
  Error why;
};

/// Reads the newest chain of each timeline of a directory or bucket, and returns those that are damaged. Older chains are left out,
/// because no new backup would mend them. Errors: of Storage.
Result<std::vector<DamagedChain>> find_damaged_chains(Archive& archive);

/// The newest chain of the timeline that the archive has in use, for a caller that has met damage there. `listed` are the files
/// from before it began to read, so that a full backup that has appeared since is not blamed.
std::vector<DamagedChain> chain_in_use(const Archive& archive, const Parts& listed, const Error& why);

/// Has the cluster warn, and begin a new chain, if it continues one of these in `storage`. False: it does not. Errors: of the cluster.
Result<bool> report_damage(Connection& connection, Storage& storage, const std::vector<DamagedChain>& chains);

}  // namespace ddb::backup
