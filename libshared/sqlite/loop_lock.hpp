// The lock by which the threads of a program share one event loop: each works on its own stack, one at a time.
//
// The holder may use the loop and its objects. A thread that waits for a reply runs the loop meanwhile, unless another thread is
// ready. So a single-threaded program never waits for a second thread to wake up.
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>
#include <vector>

#include "client/blocking_scope.hpp"
#include "client/scheduler.hpp"
#include "env/clock.hpp"
#include "sqlite/reentrancy_guard.hpp"

namespace ddb::sqlite {

class LoopLock final : public client::Scheduler {
 public:
  explicit LoopLock(net::Loop& loop) : loop_{loop} {}

  /// Blocks until the lock is free. Not recursive.
  void take();
  void give();
  /// The caller must hold the lock. Returns false after stop().
  bool park(const std::shared_ptr<Parking>& parking) override;

  /// The same. Sends the messages that are ready, which otherwise leave at the next wait, or when the background thread takes over.
  void flush();

  /// The body of a background thread: runs the loop whenever no other thread has done so for a while, until stop().
  void look_after();
  /// Ends all present and future waits. The caller must hold the lock.
  void stop();

 private:
  struct Waiter {
    std::condition_variable changed;
    bool has_turn = false;
  };
  void pass();
  void wait_for_turn(std::unique_lock<std::mutex>& lock, Waiter& waiter);
  void run_one(std::unique_lock<std::mutex>& lock);

  net::Loop& loop_;
  std::mutex mutex_;  // guards the members below
  bool taken_ = false;
  bool sleeps_ = false;  // the holder may be blocked in the loop
  bool stopped_ = false;
  Instant used_{};               // when a thread of the program last had the lock
  std::deque<Waiter*> ready_;    // threads with work to do
  std::vector<Waiter*> parked_;  // threads that wait for a reply; any of them can run the loop
  std::condition_variable stopping_;
};

/// Holds the lock for a scope, in which calls of SQLite are not intercepted.
class LoopGuard {
 public:
  explicit LoopGuard(LoopLock& loop_lock) : loop_lock_{loop_lock} { loop_lock_.take(); }
  ~LoopGuard() { loop_lock_.give(); }
  LoopGuard(const LoopGuard&) = delete;
  LoopGuard& operator=(const LoopGuard&) = delete;

 private:
  LoopLock& loop_lock_;
  const client::BlockingScope visitor_{&loop_lock_};
  const ReentrancyGuard inside_;
};

/// Releases the lock for a scope, to call a function of the program.
class LoopUnlock {
 public:
  explicit LoopUnlock(LoopLock& loop_lock) : loop_lock_{loop_lock} { loop_lock_.give(); }
  ~LoopUnlock() { loop_lock_.take(); }
  LoopUnlock(const LoopUnlock&) = delete;
  LoopUnlock& operator=(const LoopUnlock&) = delete;

 private:
  LoopLock& loop_lock_;
  const client::BlockingScope none_{nullptr};
  const ReentrancyGuard outside_{false};
};

}  // namespace ddb::sqlite
