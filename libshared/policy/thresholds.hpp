// The thresholds of upkeep, stored as text settings in the metadata (ddb-oracle(1)).
#pragma once

#include <string>
#include <vector>

#include "env/clock.hpp"
#include "env/meta.hpp"

namespace ddb::policy {

struct Thresholds {
  uint64_t split_bytes = uint64_t{256} << 20;        // U5
  uint64_t split_requests = 10'000;                  // a second (U6)
  uint64_t split_cpu = 80;                           // percent of a core (U6)
  uint64_t split_network = 1'000'000'000;            // bytes a second, in and out (U6)
  Duration repair_after = std::chrono::minutes{5};   // U13
  Duration balance_after = std::chrono::minutes{5};  // U9
  uint32_t replicas = 3;                             // U21
  uint64_t copy_rate = 100'000'000;                  // bytes a second that a node sends and receives (U23)

  bool operator==(const Thresholds&) const = default;
};

/// Of what stands under proto::config_prefix. What is no sensible number there is left at its default, with a line in `complaints`.
Thresholds read_thresholds(const env::MetaRange& settings, std::vector<std::string>& complaints);

}  // namespace ddb::policy
