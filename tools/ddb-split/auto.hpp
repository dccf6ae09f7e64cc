// ddb-split auto: splits, merges, moves and repairs ranges automatically.
#pragma once

#include <chrono>

#include "cli/log.hpp"
#include "session.hpp"

namespace ddb::split {

struct AutoOptions {
  std::chrono::microseconds every = std::chrono::seconds{10};
  bool dry_run = false;  // tell what would be done
  bool once = false;

  bool is_daemon() const { return !once && !dry_run; }
};

/// Until SIGTERM. A row per decision; all else that a daemon has to tell goes to `log`.
Result<void> look_after(Session& session, const AutoOptions& options, cli::Log& log);

}  // namespace ddb::split
