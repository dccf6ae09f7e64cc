#include "serve.hpp"

#include "cli/daemon.hpp"

namespace ddb::node {

Result<void> serve(cli::Context& context, const ServeOptions& options) {
  if (auto limited = options.memory.apply(); !limited) return limited;
  server::NodeStoresOptions server = options.server;
  auto oracles = context.oracles();
  if (!oracles) return std::unexpected(oracles.error());
  options.memory.warn_if_short(context, server.directories.size());
  server.oracles = *std::move(oracles);
  server.metrics.program = context.tool_name();
  server.metrics.version = cli::version;
  server.spin = options.spin;
  cli::Daemon daemon{options.log, options.spin, server.directories.empty() ? "" : server.directories.front()};
  return daemon.run<server::NodeStores>(server, "stopping: handing over leaderships");
}

}  // namespace ddb::node
