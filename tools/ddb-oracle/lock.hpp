// ddb-oracle lock: runs a command under a cluster-wide lock.
#pragma once

#include <string>
#include <vector>

#include "session.hpp"

namespace ddb::oracle {

struct LockOptions {
  std::string key;
  std::vector<std::string> command;
  std::chrono::microseconds ttl = std::chrono::seconds{30};  // of the lease
  bool no_wait = false;                                      // for who holds the lock
};

/// The exit status is the command's. unavailable: the oracle was not reached for so long that somebody else may get the lock: the
/// command has been ended before that.
Result<void> lock(cli::Context& context, const ClientOptions& client, const LockOptions& options);

}  // namespace ddb::oracle
