// Chooses the address that a server tells others to connect to.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "net/address.hpp"

namespace ddb::net {

/// 0.0.0.0 or ::, in any spelling. A client that connects there reaches its own machine.
bool is_wildcard(const Address& address);

/// `given` (HOST:PORT), or `listening` if that is empty. A wildcard is replaced by the address from which this machine reaches
/// `peers`. If all of them are on loopback, or there are none, so is the result, and `warn` is told.
///
/// Sends nothing to the peers, but blocks while their names are resolved.
/// Errors: usage, if `given` is no address or has no port, or if a wildcard needs a route to a peer and there is none.
Result<Address> advertised_address(const Address& listening, const std::string& given, const std::vector<Address>& peers,
                                   const std::function<void(const std::string&)>& warn = {});

}  // namespace ddb::net
