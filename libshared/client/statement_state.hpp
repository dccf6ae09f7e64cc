// What a session's running statement and its requests tell each other.
#pragma once

#include "env/clock.hpp"

namespace ddb::client {

struct StatementState {
  Instant deadline = Instant::max();  // nodes may drop its reads from then on (OV4)
  bool was_blocked = false;           // by a lock, a range without a leader, a sleep or a slow client; so not by load (OV1)
};

}  // namespace ddb::client
