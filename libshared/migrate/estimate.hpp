// Estimates the time of a table's backfill from its read speed.
#pragma once

#include <cstdint>

#include "env/clock.hpp"
#include "migrate/difference.hpp"

namespace ddb::migrate {

/// So many rows took so long to read, one page after the other.
struct ReadPace {
  uint64_t rows = 0;
  Duration took{};
};

/// Of work on so many rows, while nobody else keeps the cluster busy. Zero where nothing was read.
Duration estimate(Work work, uint64_t rows, const ReadPace& pace);

}  // namespace ddb::migrate
