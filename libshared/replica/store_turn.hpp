// The context that a store's components share while it handles one input: the time, and the store's own output.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "env/clock.hpp"

namespace ddb::replica {

struct StoreTurn {
  Instant now{};                      // when the input came; never goes back
  bool unflushed = false;             // there is something that the last flush does not have
  bool wants_flush = false;           // and somebody waits for it: now, rather than in its time
  std::vector<std::string> warnings;  // one line each, for people
  std::optional<Error> failed;        // the store cannot go on: the process must end
};

}  // namespace ddb::replica
