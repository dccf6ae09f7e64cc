// The part of the memory budget that the sessions of all threads and protocols share.
#pragma once

#include "base/memory_budget.hpp"

namespace ddb::gateway {

/// Reserves the fixed memory of one session. Only other sessions can leave no room, never a large statement; and superusers get a few more.
/// Any thread. Errors: try_again, which clients get as 53300.
Result<MemoryReservation> reserve_session(bool is_superuser, MemoryBudget& budget = MemoryBudget::of_process());

}  // namespace ddb::gateway
