// Finds out what the clients of a cluster get (DG22). It writes nothing, so gateways whose ports cannot be reached are left out.
#pragma once

#include "client/cluster.hpp"
#include "client/scheduler.hpp"
#include "env/meta.hpp"
#include "keeper/health.hpp"

namespace ddb::status {

/// Sets `lost_gateways`, `service` and `long_wait`, as far as they can be found out. `lock_wait`: as in keeper::HealthLimits.
void read_service(client::ClusterClient& cluster, client::Scheduler& scheduler, env::Meta& meta, Duration lock_wait,
                  keeper::ClusterHealth& health);

}  // namespace ddb::status
