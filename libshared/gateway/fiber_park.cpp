#include "gateway/fiber_park.hpp"

namespace ddb::gateway {

sql::Park park_in(client::Scheduler& fibers) {
  return [&fibers](std::function<void()>& wake, sql::Interruptible interruptible) -> Result<void> {
    const auto parking = std::make_shared<client::Scheduler::Parking>();
    wake = [parking] {
      if (!parking->woken) parking->wake();
    };
    client::StatementState none;
    client::StatementState& statement = fibers.statement && interruptible == sql::Interruptible::yes ? *fibers.statement : none;
    statement.was_blocked = true;
    statement.wake = wake;
    const bool is_woken = !statement.is_interrupted && fibers.park(parking);
    statement.wake = nullptr;
    if (statement.is_interrupted) return interruption();
    return is_woken ? Result<void>{} : fail(Code::unknown_outcome, "the program is stopping");
  };
}

}  // namespace ddb::gateway
