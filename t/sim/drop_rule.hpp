// Runs a test program without one rule (base/rule.hpp).
#pragma once

#include <atomic>
#include <cstdint>
#include <cstring>

#include "base/rule.hpp"

namespace ddb {

inline std::atomic<uint64_t> dropped_rule_reached;  // how often the code has asked for the dropped rule

/// Makes DDB_KEEPS false for `name`, which must outlive the run; null drops nothing. Call it before any thread starts.
inline void drop_rule(const char* name) {
  static const char* dropped = nullptr;
  if (name == nullptr) return;
  dropped = name;
  dropped_rule_hook = [](const char* rule) noexcept {
    if (std::strcmp(rule, dropped) != 0) return false;
    ++dropped_rule_reached;
    return true;
  };
}

}  // namespace ddb
