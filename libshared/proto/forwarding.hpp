// Which connections a node or an oracle forwards (FW2).
#pragma once

#include <cstddef>

#include "proto/peer_role.hpp"

namespace ddb::proto {

constexpr size_t forwarded_connections_max = 1024;  // for each store

/// What a forwarder knows of a client and its target.
struct ForwardingFacts {
  PeerRole client = PeerRole::user;
  bool is_second_hop = false;    // the client is a forwarder itself
  bool is_target_peer = false;   // a registered node, at a node; a member, at an oracle
  bool adds_encryption = false;  // the target would see a certificate, though the client has shown none
  size_t others = 0;             // connections that are forwarded already
};

bool may_forward(const ForwardingFacts& facts);

}  // namespace ddb::proto
