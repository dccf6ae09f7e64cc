// The role and identity of a connection's peer, as its certificate states them (SE3).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ddb::proto {

/// Each may do what those before it may. Numbers are compared, and neither sent nor stored.
enum class PeerRole : uint8_t {
  user,       // speaks SQL at a gateway, with the rights of the role that has its name
  gateway,    // reads and writes rows, takes timestamps, keeps the schema
  operator_,  // changes members, ranges and settings as well
  member,     // an oracle or a node: everything
};

/// As certificates and ddb-keys say it.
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
