// A node in the gateway's process and on its loop (--node): requests for the ranges that it leads need no system call.
#pragma once

#include <memory>

#include "cli/log.hpp"
#include "net/loop.hpp"
#include "server/node_server.hpp"

namespace ddb::route {

/// Belongs to the loop's thread. When the node fails, server::Failure is thrown out of whatever runs the loop: catch it while
/// the gateway still exists, and call end_process().
class OwnNode {
 public:
  /// `log` must outlive it.
  OwnNode(net::Loop& loop, server::NodeServerOptions options, cli::Log& log);

  /// Mends a state that it finds damaged. Errors: as server::NodeServer::open.
  Result<void> start();
  /// Hands over leaderships and flushes. Runs the loop meanwhile.
  void stop();
  /// Sessions are in the middle of their work, and the loop cannot go on. Damaged data are mended for the next start.
  [[noreturn]] void end_process(const Error& why);

 private:
  server::Events events();

  net::Loop& loop_;
  const server::NodeServerOptions options_;
  cli::Log& log_;
  std::unique_ptr<server::NodeServer> server_;
};

}  // namespace ddb::route
