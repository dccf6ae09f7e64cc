#include "sqlite/loop_lock.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "net/loop.hpp"

namespace ddb::sqlite {

namespace {

/// The background thread stays off the loop this long after a call, or a busy program's next call would have to wake it.
constexpr Duration quiet = std::chrono::milliseconds{10};

}  // namespace

/// Passes the lock to the next waiter. The caller holds the mutex.
void LoopLock::pass() {
  Waiter* next = nullptr;
  if (!ready_.empty()) {
    next = ready_.front();
    ready_.pop_front();
  } else if (!parked_.empty()) {
    next = parked_.back();
    parked_.pop_back();
  }
  taken_ = next != nullptr;
  if (next == nullptr) return;
  next->has_turn = true;
  next->changed.notify_one();
}

void LoopLock::wait_for_turn(std::unique_lock<std::mutex>& lock, Waiter& waiter) {
  waiter.changed.wait(lock, [&] { return waiter.has_turn; });
}

void LoopLock::run_one(std::unique_lock<std::mutex>& lock) {
  sleeps_ = true;
  lock.unlock();
  bool once = false;
  loop_.run_until([&] { return std::exchange(once, true); });
  lock.lock();
  sleeps_ = false;
}

void LoopLock::take() {
  std::unique_lock lock{mutex_};
  used_ = net::Loop::now();
  if (!taken_) {
    taken_ = true;
    return;
  }
  Waiter self;
  ready_.push_back(&self);
  if (sleeps_) loop_.post([] {});
  wait_for_turn(lock, self);
}

void LoopLock::give() {
  const std::lock_guard lock{mutex_};
  DDB_ASSERT(taken_);
  pass();
}

bool LoopLock::park(const std::shared_ptr<Parking>& parking) {
  std::unique_lock lock{mutex_};
  while (!parking->woken) {
    if (stopped_) return false;
    if (ready_.empty()) {
      run_one(lock);
      continue;
    }
    Waiter self;
    parking->resume = [&] {  // called by the lock's holder
      const std::lock_guard again{mutex_};
      if (const auto at = std::ranges::find(parked_, &self); at != parked_.end()) {
        parked_.erase(at);
        ready_.push_back(&self);
      }
    };
    parked_.push_back(&self);
    pass();
    wait_for_turn(lock, self);
    parking->resume = nullptr;
  }
  return true;
}

/// Tasks run in order. One that is posted already may post the flush of a socket.
void LoopLock::flush() {
  const auto parking = std::make_shared<Parking>();
  loop_.post([this, parking] { loop_.post([parking] { parking->wake(); }); });
  (void)park(parking);
}

void LoopLock::look_after() {
  const ReentrancyGuard inside;
  std::unique_lock lock{mutex_};
  while (!stopped_) {
    if (taken_ || net::Loop::now() - used_ < quiet) {
      stopping_.wait_for(lock, quiet);
      continue;
    }
    taken_ = true;
    while (ready_.empty() && !stopped_) run_one(lock);
    pass();
  }
}

void LoopLock::stop() {
  const std::lock_guard lock{mutex_};
  stopped_ = true;
  stopping_.notify_all();
}

}  // namespace ddb::sqlite
