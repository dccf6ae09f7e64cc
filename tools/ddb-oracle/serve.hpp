// ddb-oracle serve: runs one member of the oracle until a signal ends it.
#pragma once

#include <string>

#include "cli/memory_option.hpp"
#include "cli/tool.hpp"
#include "net/spinning.hpp"
#include "server/oracle_server.hpp"

namespace ddb::oracle {

struct ServeOptions {
  server::OracleServerOptions server;
  std::string log;  // file; empty: stderr
  Duration spin = net::default_spin;
  cli::MemoryOption memory;
};

Result<void> serve(const ServeOptions& options);

}  // namespace ddb::oracle
