#include "own_node.hpp"

#include <unistd.h>

#include <string>
#include <utility>

#include "cli/daemon.hpp"
#include "cli/exit_code.hpp"
#include "wal/private_files.hpp"

namespace ddb::route {

OwnNode::OwnNode(net::Loop& loop, server::NodeServerOptions options, cli::Log& log)
    : loop_{loop}, options_{std::move(options)}, log_{log} {}

/// After a failed write the store must not have another turn (W4), so a failure does not wait for one.
server::Events OwnNode::events() {
  return cli::events_in(log_, [](const Error& error) { throw server::Failure{error}; });
}

Result<void> OwnNode::start() {
  if (const auto warning = wal::open_directory_warning(options_.directory)) events().warning(*warning);
  for (;;) {
    auto opened = server::NodeServer::open(loop_, options_, events());
    if (opened) {
      server_ = *std::move(opened);
      return {};
    }
    const auto mended = opened.error().code == Code::bad_data ? server::NodeServer::mend(options_, events()) : false;
    if (!mended || !*mended) return std::unexpected(mended ? opened.error() : mended.error());
  }
}

void OwnNode::stop() {
  bool stopped = false;
  server_->stop([&] { stopped = true; });
  loop_.run_until([&] { return stopped; });
  server_.reset();
}

void OwnNode::end_process(const Error& why) {
  log_.error(cli::as_event("failed", to_string(why)));
  server_.reset();
  const auto mended = why.code == Code::bad_data ? server::NodeServer::mend(options_, events()) : false;
  if (!mended) log_.error(cli::as_event("failed", to_string(mended.error())));
  if (!mended || !*mended) ::_exit(static_cast<int>(cli::exit_code(why.code)));
  log_.error(cli::as_event("failed", "the node's state was damaged, and has been mended: start the program again"));
  ::_exit(static_cast<int>(cli::exit_code(Code::try_again)));
}

}  // namespace ddb::route
