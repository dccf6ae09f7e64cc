// Charges what a session keeps for its next statements to the memory budget, and says when that is too much.
#pragma once

#include <cstddef>

#include "base/memory_budget.hpp"

namespace ddb::sql {

/// Estimates bytes from counts, because SQLite measures only by a walk over everything. One for each session; not thread-safe.
class PlanMemory {
 public:
  struct Counts {
    size_t tables = 0;
    size_t views = 0;
    size_t stages = 0;
    size_t plans = 0;
  };

  PlanMemory();
  ~PlanMemory();
  PlanMemory(const PlanMemory&) = delete;
  PlanMemory& operator=(const PlanMemory&) = delete;

  /// Returns false if the session should discard it all: it has used hundreds of tables, or has more than its share while all sessions
  /// together have more than theirs.
  bool charge(const Counts& counts);

 private:
  MemoryReservation reserved_{MemoryUse::plan};
};

}  // namespace ddb::sql
