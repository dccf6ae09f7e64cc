// The metrics of a regional clock, which nodes and gateways have in common; see ddb-metrics(7).
#pragma once

#include "net/metrics.hpp"
#include "regional/clock.hpp"

namespace ddb::client {

/// Has no sample if the error is unknown.
void add_clock_error(net::Exposition& out, std::optional<uint64_t> error_us);
void add_clock_metrics(net::Exposition& out, const regional::Clock& clock, Instant now);

}  // namespace ddb::client
