#include "range/blocked_tasks.hpp"

#include <chrono>
#include <utility>
#include <variant>

#include "base/assert.hpp"
#include "base/overloaded.hpp"

namespace ddb::range {

namespace {

/// P21: this is longer than an outcome takes that is sent at once.
constexpr Duration contended_wait_min = std::chrono::milliseconds{4};
constexpr Duration contention_lasts = std::chrono::seconds{1};

/// The attempt that a request is for; id zero: none, a mere reader.
proto::Attempt attempt_of(const proto::RangeRequestBody& body) {
  return std::visit(
      Overloaded{
          [](const proto::ReadRequest& r) {
            const Timestamp id = r.update_id ? r.update_id : r.read_ts;
            return proto::Attempt{id, id};
          },
          [](const proto::SplitRequest&) { return proto::Attempt{}; },
          [](const proto::LeaveRequest&) { return proto::Attempt{}; }, [](const proto::KeepRequest&) { return proto::Attempt{}; },
          [](const proto::ListLocksRequest&) { return proto::Attempt{}; },
          [](const proto::ChangeReplicasRequest&) { return proto::Attempt{}; },
          [](const proto::LeadRequest&) { return proto::Attempt{}; }, [](const proto::MergeRequest&) { return proto::Attempt{}; },
          [](const proto::AheadRequest&) { return proto::Attempt{}; }, [](const auto& r) { return r.attempt; }},
      body);
}

/// K1.
Duration lock_patience(const DataOptions& options, const proto::RangeRequestBody& waiter, const proto::Attempt& holder) {
  return attempt_of(waiter).id <= holder.id ? options.lock_patience_older : options.lock_patience_younger;
}

}  // namespace

void BlockedTasks::add(TaskId id, Task& task, const proto::Locked& locked, Instant now) {
  DDB_ASSERT(!task.latched);  // K1
  DDB_ASSERT(!locked.keys.empty());
  if (!task.waits_until) {
    task.waits_until = now + lock_patience(options_, task.request.body, locked.attempt);
  }
  waits_.add(id, locked.keys.front(), *task.waits_until);
}

void BlockedTasks::clear() {
  waits_.clear();
  unlocked_.clear();
}

void BlockedTasks::note_unlocked(const CommandBody& command) {
  if (const auto* decide = std::get_if<DecideCommand>(&command)) unlocked_.append_range(decide->keys);
  if (const auto* resolve = std::get_if<ResolveCommand>(&command)) unlocked_.append_range(resolve->keys);
}

std::vector<TaskId> BlockedTasks::take_unlocked() {
  std::vector<TaskId> waiters = take_at(std::exchange(unlocked_, {}));
  if (std::exchange(all_unlocked_, false)) waits_.expire(Instant::max(), waiters);
  return waiters;
}

std::vector<TaskId> BlockedTasks::take_at(const std::vector<Bytes>& keys) {
  std::vector<TaskId> waiters;
  for (const Bytes& key : keys) waits_.opened(key, waiters);
  return waiters;
}

std::vector<TaskId> BlockedTasks::take_expired(Instant now) {
  std::vector<TaskId> waiters;
  waits_.expire(now, waiters);
  return waiters;
}

void BlockedTasks::note_wait(const Task& waiter, const proto::RangeRequestBody& outcome, Instant now) {
  DDB_ASSERT(waiter.waits_until.has_value());
  const Instant since = *waiter.waits_until - lock_patience(options_, waiter.request.body, attempt_of(outcome));
  if (now - since >= contended_wait_min) contended_until_ = now + contention_lasts;
}

}  // namespace ddb::range
