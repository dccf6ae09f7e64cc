#include "move/turn.hpp"

#include <fmt/format.h>

#include <thread>

namespace ddb::move {

using namespace std::chrono_literals;

/// It polls, because a statement that waits holds back vacuum, and outlives its client.
Turn::Turn(const std::string& postgres, bool urgent, const Note& note) : connection_{postgres} {
  constexpr int patient_polls = 150;
  if (urgent) call("advisory_lock_shared", Lock::wanted);
  for (int polls = 0; !urgent && !call("try_advisory_lock", Lock::follow); ++polls) {
    if (polls == patient_polls) stop(Code::busy, "another ddb-move follows this database", "stop it first");
    std::this_thread::sleep_for(20ms);
  }
  for (int polls = 0; !call("try_advisory_lock", Lock::turn); ++polls) {
    if (polls == patient_polls) note("waiting for another ddb-move of this database");
    std::this_thread::sleep_for(20ms);
  }
}

bool Turn::is_wanted() { return !call("try_advisory_xact_lock", Lock::wanted); }

void Turn::give_way() {
  call("advisory_unlock", Lock::turn);
  while (is_wanted() || !call("try_advisory_lock", Lock::turn)) std::this_thread::sleep_for(100ms);
}

bool Turn::call(const char* function, Lock lock) {
  constexpr int key = 0x6464626d;  // "ddbm"
  return connection_.value(fmt::format("SELECT pg_catalog.pg_{}({}, {})", function, key, static_cast<int>(lock))) == "t";
}

}  // namespace ddb::move
