// Remembers which gateways are meant to serve, so that ddb-status can tell one that has died from one that was stopped.
//
//   metadata key                 value
//   activity/serving/<address>   nothing; it has no lease, and stays until the gateway is told to stop, or another one starts after its end
#pragma once

#include <string>
#include <vector>

#include "client/oracle_client.hpp"
#include "env/meta.hpp"

namespace ddb::gateway {

inline constexpr const char* serving_prefix = "activity/serving/";

/// The gateway at `address` has its lease, and serves. Those that have died are forgotten, since it may replace them. Errors: of env::Meta.
Result<void> record_serving(env::Meta& meta, const std::string& address);
/// It has been told to stop. Does not wait.
void record_stopping(client::OracleClient& oracle, const std::string& address);

/// The addresses of those that have ended without being stopped. Errors: of env::Meta.
Result<std::vector<std::string>> find_lost_gateways(env::Meta& meta);

}  // namespace ddb::gateway
