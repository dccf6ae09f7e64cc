// A task is blocked when it has met the stored lock of another attempt. It waits for a bounded time, without latches (K1).
//
// This class decides how long, and finds the tasks whose locks have gone. A lock that an entry removes counts only once that
// entry is visible in the state, because the task would meet the lock again.
#pragma once

#include <vector>

#include "base/bytes.hpp"
#include "env/clock.hpp"
#include "proto/range.hpp"
#include "range/data_command.hpp"
#include "range/data_options.hpp"
#include "range/lock_waits.hpp"
#include "range/task.hpp"

namespace ddb::range {

class BlockedTasks {
 public:
  explicit BlockedTasks(const DataOptions& options) : options_{options} {}

  /// Blocks the task at the first of the locked keys. The first lock that a task meets sets its deadline.
  void add(TaskId id, Task& task, const proto::Locked& locked, Instant now);
  bool is_awaited(BytesView key) const { return waits_.is_awaited(key); }
  /// Forgets all tasks when leadership is lost.
  void clear();

  /// Notes the keys whose locks an applied command has removed.
  void note_unlocked(const CommandBody& command);
  /// T1: notes that the lock of any key may have gone.
  void note_all_unlocked() { all_unlocked_ = true; }
  /// Removes and returns the tasks that the two calls above have freed. Call it when those entries are visible.
  std::vector<TaskId> take_unlocked();
  /// Removes and returns the tasks that wait at these keys.
  std::vector<TaskId> take_at(const std::vector<Bytes>& keys);
  /// Removes and returns the tasks whose deadline has passed.
  std::vector<TaskId> take_expired(Instant now);

  /// P21: notes how long `waiter` has waited for the outcome that the request `outcome` has brought.
  void note_wait(const Task& waiter, const proto::RangeRequestBody& outcome, Instant now);
  /// P21: returns true if such a wait was long a short while ago.
  bool is_contended(Instant now) const { return now < contended_until_; }

 private:
  const DataOptions& options_;
  LockWaits waits_;
  std::vector<Bytes> unlocked_;  // keys whose locks went since the last take_unlocked()
  bool all_unlocked_ = false;
  Instant contended_until_{};
};

}  // namespace ddb::range
