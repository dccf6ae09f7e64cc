// The lock by which the threads of a program share one event loop: each works on its own stack, one at a time.
//
// Who holds the lock may use all that belongs to the loop. A thread that waits for an answer runs the loop meanwhile, unless another one
// has something to do; so a program with one thread never waits for a second one to wake up.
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

  /// Waits until nobody else has it. Any thread that has not got it.
  void take();
  void give();
  /// Of the thread that has it. False after stop().
  bool park(const std::shared_ptr<Parking>& parking) override;

  /// Runs the loop whenever no thread has done so for a while, until stop(): for a thread that has nothing else to do.
  void look_after();
  /// Nobody waits from now on. Of a thread that has the lock.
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
  std::mutex mutex_;  // of what follows
  bool taken_ = false;
  bool sleeps_ = false;  // who has the lock may be asleep in the loop
  bool stopped_ = false;
  Instant used_{};               // when a thread of the program last had the lock
  std::deque<Waiter*> ready_;    // have something to do
  std::vector<Waiter*> parked_;  // wait for an answer: each would run the loop
  std::condition_variable stopping_;
};

/// Has the lock until the end of a scope, and works with SQLite's databases alone.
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

/// Gives it to others until the end of a scope, in which a function of the program is called.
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
