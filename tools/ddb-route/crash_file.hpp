// How the crash of a gateway, which has no directory, reaches ddb-status: by a file that its successor finds.
#pragma once

#include <string>

#include "client/oracle_client.hpp"

namespace ddb::route {

/// Moves the crash of the last gateway at `address` from its file into the metadata, in the background, and has a crash of this
/// process recorded there. `oracle` knows its cluster.
void take_over_crash_file(client::OracleClient& oracle, const std::string& address);

}  // namespace ddb::route
