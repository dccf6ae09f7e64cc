// The time of day that SQL sees, as now() or CURRENT_TIMESTAMP (CK6). There is one for the process; any thread may use it.
#pragma once

#include <chrono>
#include <optional>

namespace ddb::sql {

/// Unix time by this machine's clock, unless that disagrees with the reference: then by the reference.
std::chrono::microseconds time_of_day();

/// Sets the reference, which runs on by the monotonic clock. Nullopt: to this machine's clock.
void set_reference_time(std::optional<std::chrono::microseconds> unix_time);

/// True if there is no reference, or this machine's clock disagrees with it.
bool wants_reference_time();

}  // namespace ddb::sql
