// Lets an ordinary thread call code that is written for fibers: it blocks where a fiber would be suspended.
#pragma once

#include <utility>

#include "client/scheduler.hpp"

namespace ddb::client {

/// Until the end of a scope this thread waits by `scheduler` wherever a fiber would be suspended. It has the loop to itself.
class BlockingScope {
 public:
  explicit BlockingScope(Scheduler* scheduler) : before_{std::exchange(now, scheduler)} {}
  ~BlockingScope() { now = before_; }
  BlockingScope(const BlockingScope&) = delete;
  BlockingScope& operator=(const BlockingScope&) = delete;

  static Scheduler* scheduler() { return now; }  // nullptr: the thread is none

 private:
  static inline thread_local Scheduler* now = nullptr;
  Scheduler* const before_;
};

}  // namespace ddb::client
