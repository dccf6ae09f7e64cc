// Lets one session do the work that many need at the same moment, such as taking a lease, while the others wait.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "base/result.hpp"

namespace ddb::sql {

/// Whether a wait ends when the caller's statement is cancelled or times out.
enum class Interruptible : uint8_t { no, yes };

/// Sets `wake`, and suspends the calling fiber until that is called. After an error a call of `wake` does nothing.
/// Errors: failed, "interrupted"; unknown_outcome, the program is stopping.
using Park = std::function<Result<void>(std::function<void()>& wake, Interruptible)>;

/// For fibers of one thread. Without `park` it has no state, and every caller runs its own job.
class SingleFlight {
 public:
  explicit SingleFlight(Park park, Interruptible interruptible = Interruptible::no)
      : park_{std::move(park)}, interruptible_{interruptible} {}

  /// Returns the result of a job with this key that began after the call: the caller's, or another's. An earlier job may have read
  /// something stale, or have used up its timeout, so it is only waited for. Any number of simultaneous callers thus cause two jobs
  /// that suspend, and one if a job first checks that it is still needed. A job must not run its own key. Further errors: of Park.
  Result<void> run(const std::function<Result<void>()>& job, uint64_t key = 0);

 private:
  struct Flight;

  const Park park_;
  const Interruptible interruptible_;
  std::map<uint64_t, std::shared_ptr<Flight>> running_;
};

}  // namespace ddb::sql
