// Has all processes of a cluster test themselves at the same time (keeper/probe.hpp).
#pragma once

#include <string_view>
#include <vector>

#include "gateway/activity_port.hpp"
#include "keeper/health.hpp"

namespace ddb::status {

/// Whether a program of this version knows proto::ProbeRequest. An earlier one would log it as a refused request.
bool knows_probes(std::string_view version);

/// Fills in the probes of `health`, within five seconds. A gateway whose port is silent is left out: a firewall may hide it.
void run_probes(net::Loop& loop, const std::vector<gateway::GatewayPort>& gateways, keeper::ClusterHealth& health);

}  // namespace ddb::status
