// ddb-status can-stop.
#pragma once

#include <string>
#include <vector>

#include "net/address.hpp"

namespace ddb::status {

/// `list` has HOST or HOST:PORT, between commas. It takes a second or more. Errors: usage; as keeper::check_stop.
Result<void> can_stop(const std::vector<net::Address>& oracles, const std::string& list);

}  // namespace ddb::status
