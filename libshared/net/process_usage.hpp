// What this process uses of its machine, by the kernel's statistics.
#pragma once

#include <cstdint>

#include "env/clock.hpp"

namespace ddb::net {

/// What the kernel does not tell is zero.
struct ProcessUsage {
  uint64_t resident_bytes = 0;
  uint64_t anonymous_bytes = 0;  // of these: not files, so the kernel cannot drop them
  uint64_t memory_limit = 0;     // of the MemoryBudget; zero: none
  // Since the start, of all threads:
  Duration processor{};
  uint64_t read_bytes = 0;  // from disks, not from the kernel's cache
  uint64_t written_bytes = 0;
};

/// From any thread.
ProcessUsage process_usage();

}  // namespace ddb::net
