// The one request of chronyd's command protocol (version 6) that tells a clock's error: "tracking". Anybody on its machine may send it.
#pragma once

#include <cstdint>
#include <optional>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "env/clock.hpp"

namespace ddb::net {

constexpr uint16_t chrony_port = 323;  // chrony.conf(5), cmdport

Bytes chrony_request(uint32_t sequence);

/// RC5: the most by which the system clock differs from true time, rounded up. Nullopt: chronyd is not synchronized, or only to its own
/// clock, or a leap second is due. bad_data: the datagram is not a good answer to that request.
Result<std::optional<Duration>> chrony_error(BytesView reply, uint32_t sequence);

}  // namespace ddb::net
