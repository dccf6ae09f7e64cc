// Through whom the running fiber yields while it computes. sql/parse/long_call.hpp has an example.
#pragma once

#include <cstdint>
#include <utility>

namespace ddb::env {

class Yielder {
 public:
  virtual ~Yielder() = default;
  /// Suspends the caller if its time slice is over. Returns false if the computation must stop.
  virtual bool offer() = 0;
  /// Begins a new time slice.
  virtual void restart() = 0;
};

/// Belongs to the running fiber: a scheduler exchanges it at each switch.
struct YieldState {
  static constexpr int64_t work_per_offer = 16 << 10;
  static constexpr int64_t unlimited = INT64_MAX;

  Yielder* yielder = nullptr;
  int64_t work_left = unlimited;  // until the next offer
};
inline constinit thread_local YieldState yield_state;

/// While it exists, computations yield through `yielder`, or not at all if that is nullptr.
class YieldScope {
 public:
  explicit YieldScope(Yielder* yielder) : outer_{std::exchange(yield_state, {yielder})} {
    if (yielder != nullptr && yielder != outer_.yielder) yielder->restart();
  }
  ~YieldScope() { yield_state = outer_; }
  YieldScope(const YieldScope&) = delete;
  YieldScope& operator=(const YieldScope&) = delete;

 private:
  const YieldState outer_;
};

/// As Yielder::offer(), of the current YieldScope.
inline bool offer_yield() { return yield_state.yielder == nullptr || yield_state.yielder->offer(); }

}  // namespace ddb::env
