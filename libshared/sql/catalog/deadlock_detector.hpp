// Finds deadlocks in which a session waits for an advisory lock, LOCK TABLE or TRUNCATE. These waits are in the metadata store and row locks
// are at the leaders of ranges, so neither place sees a cycle through both.
//
//   metadata key                    value
//   lock_wait/<gateway>/<session>   the sessions that it waits for, from its first check to the end of its wait
//
// TL4. A session that holds a lock and has waited for half a second publishes its blockers. Twice a second it reads these entries
//      and the waits for rows. It aborts if two checks show the same cycle and its entry is the newest in it. One check is not
//      enough, because its parts are read at different times.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "env/clock.hpp"
#include "env/meta.hpp"
#include "proto/range.hpp"

namespace ddb::sql {

/// What a gateway provides for it.
struct WaitContext {
  env::Meta* meta = nullptr;
  std::function<std::string()> gateway;  // its name
  /// The row locks of the cluster; `awaited`: only of rows that somebody waits for. May be empty.
  std::function<Result<std::vector<proto::RowLock>>(bool awaited)> row_locks = {};

  /// The gateway's. unavailable: the oracle does not know the gateway just now.
  Result<LeaseId> lease() const;
};

/// Serves a single wait. Its methods and its destructor may suspend the caller.
class DeadlockDetector {
 public:
  DeadlockDetector(WaitContext room, uint32_t owner) : room_{std::move(room)}, owner_{owner} {}
  ~DeadlockDetector();
  DeadlockDetector(const DeadlockDetector&) = delete;
  DeadlockDetector& operator=(const DeadlockDetector&) = delete;

  /// Whether is_deadlock() should be called now. `waited` is the total time of the wait.
  bool is_due(Duration waited);
  /// `blockers`: the sessions that it waits for now. Errors: of env::Meta.
  Result<bool> is_deadlock(const std::vector<uint32_t>& blockers);

 private:
  const WaitContext room_;
  const uint32_t owner_;
  Duration looked_{};
  std::string key_;  // of its entry; empty: there is none
  Bytes published_;
  std::set<std::string> seen_;  // the cycle's waits at the last check
};

/// Those of `all`, which is in the order of the leaders' lists, that keep `waiter` from its row.
std::vector<const proto::RowLock*> holders_against(const std::vector<proto::RowLock>& all, const proto::RowLock& waiter);

/// Sessions of upkeep, and of programs up to release 0.5.0, have numbers from here on. No list of sessions has them, so people see zero.
constexpr uint32_t first_unlisted_session = uint32_t{1} << 31;
constexpr uint32_t shown_session(uint64_t session) {
  return session < first_unlisted_session ? static_cast<uint32_t>(session) : 0;
}

/// The session that a key or value names as "<gateway>/<session>"; zero: none.
uint32_t session_named(std::string_view text);

}  // namespace ddb::sql
