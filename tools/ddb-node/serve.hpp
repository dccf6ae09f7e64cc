// ddb-node serve: runs stores until a signal ends them.
#pragma once

#include <string>

#include "cli/memory_option.hpp"
#include "cli/tool.hpp"
#include "net/spinning.hpp"
#include "server/node_stores.hpp"

namespace ddb::node {

struct ServeOptions {
  server::NodeStoresOptions server;  // oracles are the context's
  std::string log;                   // file; empty: stderr
  Duration spin = net::default_spin;
  cli::MemoryOption memory;
};

Result<void> serve(cli::Context& context, const ServeOptions& options);

}  // namespace ddb::node
