// How a long computation lets other fibers run, and learns that its statement was cancelled.
//
// A session opens an env::YieldScope for each statement, and each SQL function a LongCall. A loop that may run for long reports its
// work, without knowing who has called it:
//
//   for (const Element& one : array) {
//     sql::spend(one.size());  // may suspend the fiber, or throw Interrupted
//     ...
//
// Outside of these two scopes spend() does nothing. Code within them that is changing or referring to state of the thread, such as
// a cache, opens an UndividedCall.
#pragma once

#include <cstddef>
#include <exception>

#include "env/yield.hpp"

namespace ddb::sql {

/// Whoever opens a LongCall catches it.
struct Interrupted : std::exception {
  const char* what() const noexcept override { return "interrupted"; }
};

template <int64_t work>
class WorkScope {
 public:
  WorkScope() : outer_{std::exchange(env::yield_state.work_left, work)} {}
  ~WorkScope() { env::yield_state.work_left = outer_; }
  WorkScope(const WorkScope&) = delete;
  WorkScope& operator=(const WorkScope&) = delete;

 private:
  const int64_t outer_;
};
/// Turns spend() on. A call that does little work never reaches the Yielder, and so reads no clock.
using LongCall = WorkScope<env::YieldState::work_per_offer>;
/// Turns spend() off, also around C code that calls back, which no exception may cross.
using UndividedCall = WorkScope<env::YieldState::unlimited>;

[[gnu::cold, gnu::noinline]] inline void yield_or_throw() {
  env::yield_state.work_left = env::YieldState::work_per_offer;
  if (!env::offer_yield()) throw Interrupted{};
}

/// Counts work, in units of one byte or comparison. The count only decides how often the clock is read, so it may be rough.
inline void spend(size_t work = 1) {
  env::yield_state.work_left -= static_cast<int64_t>(work);
  if (env::yield_state.work_left < 0) yield_or_throw();
}

}  // namespace ddb::sql
