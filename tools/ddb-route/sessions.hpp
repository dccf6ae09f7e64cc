// ddb-route sessions, end and top: what the clients of all gateways do.
#pragma once

#include <cstdint>
#include <string>

#include "cli/tool.hpp"
#include "server/cluster.hpp"

namespace ddb::route {

/// These print what they have heard, and then fail with unavailable if a gateway did not answer.
Result<void> sessions(cli::Context& context, server::Cluster& cluster);

struct TopOptions {
  uint64_t count = 20;  // zero: all
  std::string by = "total";
  bool reset = false;
};
Result<void> top(cli::Context& context, server::Cluster& cluster, const TopOptions& options);

struct EndOptions {
  uint32_t session = 0;
  std::string gateway;  // empty: any
  bool cancel = false;  // only its statement
};
/// Returns when the session or its statement is over. not_found: there is no such session; try_again: it is not over within the
/// cluster's timeout.
Result<void> end_session(server::Cluster& cluster, const EndOptions& options);

}  // namespace ddb::route
