// How soon a gateway and its client give up on each other when a machine acknowledges nothing, as after a loss of power.
#pragma once

#include "net/connection.hpp"

namespace ddb::gateway {

/// The same as in the connection string of ddb-setup.
constexpr Duration lost_gateway_timeout = std::chrono::seconds{10};
/// The client's transaction keeps its locks for so long, and up to a quarter more.
constexpr Duration lost_client_timeout = std::chrono::seconds{20};

/// Options for a plain stream that ends after this time. A peer that is merely busy, or does not read, is kept.
inline net::ConnectionOptions stream_with_timeout(Duration timeout) {
  return {.framed = false, .silence_max = timeout, .unanswered_max = timeout};
}

}  // namespace ddb::gateway
