// Serves the console's page until SIGTERM or SIGINT.
#pragma once

#include "cli/log.hpp"
#include "console/observer.hpp"

namespace ddb::console {

struct ServerOptions {
  ObserverOptions observed{};
  net::Address listen{};
  Duration every{};  // between two snapshots, while somebody watches
};

/// All visitors share one snapshot, so their number adds no load to the cluster. While nobody watches, it takes one a minute, for the
/// last hour's charts. Errors: refused (SE15); as net::Listener::open.
Result<void> serve(const ServerOptions& options, cli::Log& log);

}  // namespace ddb::console
