// What a certificate lets its owner ask of oracles and nodes (SE3).
#pragma once

#include "base/result.hpp"
#include "proto/peer_role.hpp"
#include "proto/wire.hpp"

namespace ddb::proto {

enum class Asked : uint8_t { oracle, node };

/// The least rank that a request takes. What cannot be read takes the highest.
PeerRole rank_for(Asked whom, const ClientRequest& request);

/// refused: names the rank that is missing.
Result<void> may_ask(PeerRole rank, Asked whom, const ClientRequest& request);

}  // namespace ddb::proto
