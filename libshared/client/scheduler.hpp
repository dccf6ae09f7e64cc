// How a call that looks synchronous waits for an asynchronous one: by running the loop, or by suspending its fiber.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "client/channel.hpp"
#include "client/statement_state.hpp"

namespace ddb::client {

class Scheduler {
 public:
  /// Where one call waits. Woken once, by what it waits for; maybe before it parks.
  struct Parking {
    bool woken = false;
    std::function<void()> resume;  // set while parked
    void wake() {
      woken = true;
      if (resume) resume();
    }
  };

  virtual ~Scheduler() = default;
  /// Returns when `parking` is woken; false: the program is stopping, do not wait.
  virtual bool park(const std::shared_ptr<Parking>& parking) = 0;

  /// Of the running fiber; null: it runs no statement of a client. Only for schedulers that save it while they park.
  std::shared_ptr<StatementState> statement;
};

/// Runs the loop meanwhile: for programs that do one thing at a time. Not to be used within the loop's own callbacks.
class LoopScheduler : public Scheduler {
 public:
  explicit LoopScheduler(net::Loop& loop) : loop_{loop} {}
  bool park(const std::shared_ptr<Parking>& parking) override {
    loop_.run_until([&] { return parking->woken; });
    return parking->woken;
  }

 private:
  net::Loop& loop_;
};

/// Starts it; what is returned waits for the answer, once.
template <class T, class Start>
auto begin_wait(Scheduler& scheduler, Start start) {
  struct Slot {
    std::optional<Result<T>> result;
    Scheduler::Parking parking;
  };
  auto slot = std::make_shared<Slot>();
  start(Done<T>{[slot](Result<T>&& result) {
    slot->result.emplace(std::move(result));
    slot->parking.wake();
  }});
  return [slot = std::move(slot), &scheduler]() -> Result<T> {
    if (!slot->result && !scheduler.park({slot, &slot->parking})) return fail(Code::unknown_outcome, "the program is stopping");
    return std::move(*slot->result);
  };
}

/// await<Timestamp>(scheduler, [&](Done<Timestamp> done) { oracle.timestamp(std::move(done)); })
/// unknown_outcome: the program is stopping, and did not wait for the answer.
template <class T, class Start>
Result<T> await(Scheduler& scheduler, Start start) {
  return begin_wait<T>(scheduler, std::move(start))();
}

}  // namespace ddb::client
