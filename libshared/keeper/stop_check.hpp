// Decides whether the cluster can do without some oracles and nodes, as for a restart (DG20).
#pragma once

#include <string>
#include <vector>

#include "keeper/health.hpp"

namespace ddb::keeper {

/// Succeeds if the oracle and each range keep a healthy majority without the servers at these places, each HOST or HOST:PORT.
/// A group with a single voter, or one without a majority in both looks, has nothing to wait for and is left out.
/// `earlier` is a look from about a second before: a replica lags if it has not applied what another had then.
/// Errors: try_again, which names a voter that does not count; not_found: no server is at one of the places;
/// unavailable: most of the oracle is down; refused: the cluster denies access.
Result<void> check_stop(const ClusterHealth& earlier, const ClusterHealth& now, const std::vector<std::string>& places);

}  // namespace ddb::keeper
