// Marks the ranges whose rows gateways may cache (E5).
#pragma once

#include <cstdint>

namespace ddb::proto {

/// A range with exactly this `ahead_ms` grants its read leases to gateways instead of replicas. It is the longest lease, and
/// below the time after which a gateway repeats a write. Earlier releases take it for an ordinary length, and so keep E3.
constexpr uint32_t cached_ahead_ms = 1200;

}  // namespace ddb::proto
