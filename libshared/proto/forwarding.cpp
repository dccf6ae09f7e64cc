#include "proto/forwarding.hpp"

#include "base/rule.hpp"

namespace ddb::proto {

bool may_forward(const ForwardingFacts& facts) {
  if (!facts.is_target_peer && DDB_KEEPS("FW2.target")) return false;
  if (facts.is_second_hop && DDB_KEEPS("FW2.hop")) return false;
  if ((facts.client < PeerRole::gateway || facts.adds_encryption) && DDB_KEEPS("FW2.rights")) return false;
  return facts.others < forwarded_connections_max;
}

}  // namespace ddb::proto
