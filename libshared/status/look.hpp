// Collects the state of a cluster, without changing its data.
#pragma once

#include <vector>

#include "keeper/health.hpp"
#include "net/address.hpp"
#include "proto/oracle.hpp"

namespace ddb::status {

struct Look {
  keeper::ClusterHealth health;
  std::vector<proto::OracleStatusReply> oracles;  // what each of health.oracles said, unless it is silent
};

/// Oracles, nodes, ranges and upkeep. Whoever does not answer within two seconds is silent.
Look look(const std::vector<net::Address>& oracles);

/// Also settings, gateways, disks, jobs, backups and keys.
keeper::ClusterHealth look_without_probes(const std::vector<net::Address>& oracles);

/// All that diagnose() goes by. What may be only an election or a short stall is looked at a second time.
keeper::ClusterHealth look_closely(const std::vector<net::Address>& oracles, const keeper::HealthLimits& limits);

}  // namespace ddb::status
