// Gives SQL's clock the time that most servers have (CK6).
#pragma once

#include "client/oracle_client.hpp"

namespace ddb::gateway {

/// Asks the oracle, and does not wait for the answer. Sends nothing while this machine's clock agrees with the last one.
void refresh_reference_time(client::OracleClient& oracle);

}  // namespace ddb::gateway
