// Implements sqlite3_interrupt() for one connection. SQLite would fail the outer SELECT with SQLITE_INTERRUPT even after the
// session has committed its change. So an interrupt is passed to SQLite only while the change can still be undone.
#pragma once

#include <atomic>
#include <thread>

#include "base/assert.hpp"
#include "sqlite/calls.hpp"

namespace ddb::sqlite {

/// Under SQLite's mutex of the connection, but for ask().
class Interrupts {
 public:
  explicit Interrupts(sqlite3* outer) : outer_{outer} {}

  /// From any thread. Takes no lock: programs call it in signal handlers.
  void ask() {
    asked_ = pending_ = true;
    ++forwarding_;
    forward();
    --forwarding_;
  }
  /// The progress handler wants the running statement to end.
  void stop() { asked_ = true; }
  /// Since forget().
  const std::atomic<bool>& asked() const { return asked_; }
  void forget() { asked_ = false; }

  /// SQLite hears of none from the return of defer() until resume(). These nest.
  void defer() {
    ++deferred_;
    while (forwarding_ > 0) std::this_thread::yield();
  }
  void resume() {
    DDB_ASSERT(deferred_ > 0);
    --deferred_;
    forward();
  }

 private:
  void forward() {
    if (deferred_ == 0 && pending_.exchange(false)) own.sqlite3_interrupt(outer_);
  }

  sqlite3* const outer_;
  std::atomic<bool> asked_ = false;
  std::atomic<bool> pending_ = false;  // SQLite has not heard of it
  std::atomic<int> deferred_ = 0;
  std::atomic<int> forwarding_ = 0;  // threads in ask()
};

}  // namespace ddb::sqlite
