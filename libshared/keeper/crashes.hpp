// The problem that ddb-status(1) reports after a server has crashed.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "env/clock.hpp"

namespace ddb::keeper {

struct Problem;

/// A crash is a problem for so long. Its event stays.
constexpr Duration crash_warning_lasts = std::chrono::hours{1};

struct Crash {
  int64_t millis = 0;  // since 1970
  std::string text{};  // "node 2 crashed with SIGSEGV"
};

/// Returns at most one warning. `now`: Unix seconds.
std::vector<Problem> crash_problems(std::vector<Crash> crashes, int64_t now);

}  // namespace ddb::keeper
