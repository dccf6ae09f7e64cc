// Finds deadlocks in which a session waits for an advisory lock or for LOCK TABLE. These locks are in the metadata store and row locks are at the
// leaders of ranges, so neither place sees a cycle through both.
//
//   metadata key                    value
//   lock_wait/<gateway>/<session>   the sessions that it waits for, from its first look to the end of its wait
//
// TL4. A session that holds a lock and has waited for half a second publishes for whom, and reads these entries and the rows that are waited
//      for, twice a second. It ends if two looks show the same cycle and its entry is the newest in it. One look is not enough, because its
//      parts are read at different times.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "pg/catalog/lock_context.hpp"

namespace ddb::pg {

/// Of one wait. Calls, and the destructor, may suspend the caller.
class DeadlockDetector {
 public:
  DeadlockDetector(const LockContext& room, uint32_t owner) : room_{room}, owner_{owner} {}
  ~DeadlockDetector();
  DeadlockDetector(const DeadlockDetector&) = delete;
  DeadlockDetector& operator=(const DeadlockDetector&) = delete;

  /// Whether it is time for is_deadlock(), after a wait of this length in all.
  bool is_due(Duration waited);
  /// `blockers`: the sessions that it waits for now. Errors: of env::Meta.
  Result<bool> is_deadlock(const std::vector<uint32_t>& blockers);

 private:
  const LockContext& room_;
  const uint32_t owner_;
  Duration looked_{};
  std::string key_;  // of its entry; empty: there is none
  Bytes published_;
  std::set<std::string> seen_;  // the waits of the cycle at the last look
};

/// The session that a key or value names as "<gateway>/<session>"; zero: none.
uint32_t session_named(std::string_view text);

}  // namespace ddb::pg
