// Collects the state of a cluster, without changing it.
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

/// All that diagnose() goes by. What may be only an election under way is looked at a second time.
keeper::ClusterHealth look_closely(const std::vector<net::Address>& oracles, const keeper::HealthLimits& limits);

}  // namespace ddb::status
