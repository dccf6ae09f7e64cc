// Finds when the certificates that a cluster's servers present expire. A renewed file counts once it is in use.
#pragma once

#include <string>
#include <vector>

#include "keeper/health.hpp"

namespace ddb::status {

struct Server {
  std::string name;
  std::string address;
};

/// Returns the expiry of this program's certificate, the authority's, and those of servers that complete a handshake within two
/// seconds. Empty if this program has no keys.
std::vector<keeper::KeyEnd> key_ends(const std::vector<Server>& servers);

/// Whether this program has a member's key, or runs without keys.
bool has_all_rights();

}  // namespace ddb::status
