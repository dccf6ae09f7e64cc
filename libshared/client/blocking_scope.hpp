// Lets an ordinary thread call code that is written for fibers: it blocks where a fiber would be suspended.
#pragma once

#include <utility>

#include "client/scheduler.hpp"

namespace ddb::client {

/// While it exists, this thread blocks on `scheduler` where a fiber would be suspended. The thread needs exclusive use of the
/// loop.
class BlockingScope {
 public:
  explicit BlockingScope(Scheduler* scheduler) : before_{std::exchange(now, scheduler)} {}
  ~BlockingScope() { now = before_; }
  BlockingScope(const BlockingScope&) = delete;
  BlockingScope& operator=(const BlockingScope&) = delete;

  static Scheduler* scheduler() { return now; }  // nullptr: this thread is in no such scope

 private:
  static inline thread_local Scheduler* now = nullptr;
  Scheduler* const before_;
};

}  // namespace ddb::client
