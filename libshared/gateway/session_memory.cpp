#include "gateway/session_memory.hpp"

#include <fmt/format.h>

namespace ddb::gateway {

namespace {

/// Without its stack, its plans and SQLite's pages. With these, and the connection that checks its rights, a session takes up to 1 MB.
constexpr size_t session_bytes = 256 << 10;
constexpr size_t superuser_sessions = 5;

}  // namespace

Result<MemoryReservation> reserve_session(bool is_superuser, MemoryBudget& budget) {
  const size_t sessions_max = budget.capacity() / 2 / session_bytes;
  MemoryReservation reserved{MemoryUse::session, budget};
  reserved.resize(session_bytes);  // first, so that two threads cannot both take the last place
  if (budget.used(MemoryUse::session) / session_bytes <= sessions_max + (is_superuser ? superuser_sessions : 0)) return reserved;
  return fail(Code::try_again,
              fmt::format("too many sessions: the gateway's memory of {}MB holds {}", budget.limit() >> 20, sessions_max),
              "close idle ones, use another gateway, or raise its --memory");
}

}  // namespace ddb::gateway
