// Finds the recent crashes of servers: in the events of nodes and oracles, and for gateways in the metadata.
#pragma once

#include <string>
#include <vector>

#include "keeper/cluster.hpp"
#include "keeper/crashes.hpp"
#include "keeper/health.hpp"
#include "proto/stub_event.hpp"

namespace ddb::status {

/// What a gateway at `address` reports of the event=crashed that its predecessor has left.
proto::StubEvent gateway_crash_event(const std::string& address, const proto::Event& crashed);

/// Asks the servers that have answered in `health`. One that does not answer now is left out.
std::vector<keeper::Crash> read_crashes(keeper::Cluster& cluster, const keeper::ClusterHealth& health);

}  // namespace ddb::status
