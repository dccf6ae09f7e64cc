#include "serve.hpp"

#include "cli/daemon.hpp"

namespace ddb::oracle {

Result<void> serve(const ServeOptions& options) {
  if (auto limited = options.memory.apply(); !limited) return limited;
  server::OracleServerOptions server = options.server;
  server.metrics.program = "ddb-oracle";
  server.metrics.version = cli::version;
  return cli::Daemon{options.log, options.spin, server.directory}.run<server::OracleServer>(server, "stopping");
}

}  // namespace ddb::oracle
