// What a session's running statement and its requests tell each other.
#pragma once

#include <functional>

#include "env/clock.hpp"

namespace ddb::client {

struct StatementState {
  Instant deadline = Instant::max();  // nodes may drop its reads from then on (OV4)
  bool was_blocked = false;           // by a lock, a range without a leader, a sleep or a slow client; so not by load (OV1)
  bool is_interrupted = false;        // it was cancelled, or has timed out
  std::function<void()> wake{};       // ends its wait for another session's work; empty: it is in none
};

}  // namespace ddb::client
