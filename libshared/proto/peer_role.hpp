// The role and identity of a connection's peer, as its certificate states them (SE3).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ddb::proto {

/// Each role includes the permissions of those before it. The values are compared, but never sent or stored.
enum class PeerRole : uint8_t {
  user,       // runs SQL at a gateway, as the SQL role of the same name
  gateway,    // reads and writes rows, gets timestamps, changes the schema
  operator_,  // changes members, ranges and settings as well
  member,     // an oracle or a node: everything
};

/// The name used in certificates and by ddb-keys.
constexpr std::string_view to_string(PeerRole rank) {
  switch (rank) {
    case PeerRole::user: return "user";
    case PeerRole::gateway: return "gateway";
    case PeerRole::operator_: return "operator";
    case PeerRole::member: break;
  }
  return "member";
}

struct PeerIdentity {
  PeerRole rank = PeerRole::user;
  std::string name;  // its common name

  bool operator==(const PeerIdentity&) const = default;
};

}  // namespace ddb::proto
