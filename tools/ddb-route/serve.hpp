// The gateway as a daemon.
#pragma once

#include <string>

#include "cli/log.hpp"
#include "hrana/server.hpp"
#include "server/cluster.hpp"
#include "server/node_server.hpp"
#include "net/address.hpp"
#include "net/spinning.hpp"

namespace ddb::route {

struct ServeOptions {
  net::Address listen;  // MessagePack-RPC; without a host: not served
  net::Address pg;      // PostgreSQL's protocol; likewise
  std::string isolation;  // of its sessions; empty: serializable
  net::Address http;      // Hrana; likewise
  Duration http_idle = hrana::default_idle_timeout;  // after which its streams are closed
  uint32_t threads = 1;   // that serve `pg` and `http`
  std::string log;
  bool insecure = false;
  std::string auth;   // trust, password or certificate; empty: trust on loopback, else password
  std::string audit;  // file; empty: none
  net::Address metrics;  // without a host: not served
  uint16_t activity_port = 0;  // of the first thread, and the next ones of the others; zero: any
  Duration slow{};       // statements that take so long are logged; zero: none
  Duration drain = std::chrono::seconds{5};  // for transactions to finish, once it is to stop
  Duration spin = net::default_spin;
  bool runs_jobs = false;  // the database has no other upkeep
  server::NodeServerOptions node;  // of one in this process; without a directory: none. Its oracles are the cluster's
};

/// Until SIGTERM or SIGINT. `log` is directed to `options.log`.
Result<void> serve(server::Cluster& cluster, const ServeOptions& options, cli::Log& log);

}  // namespace ddb::route
