// Remembers that a process was told to stop, even if its server fails before it has acted on that.
#pragma once

#include "net/loop.hpp"

namespace ddb::cli {

/// Catches SIGTERM and SIGINT while it lives, beside any other loop that does. Not thread-safe.
class StopSignals {
 public:
  StopSignals();

  /// Since its construction. Does not wait.
  bool have_come();

 private:
  net::Loop loop_;
  bool have_come_ = false;
};

}  // namespace ddb::cli
