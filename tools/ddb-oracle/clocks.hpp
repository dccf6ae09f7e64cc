// ddb-oracle clocks and leap.
#pragma once

#include <string>

#include "session.hpp"

namespace ddb::oracle {

/// `setting` is "on" or "off": writes it, and waits until it has taken effect. Empty: only prints the state.
/// refused: the cluster's level is too low, and nothing is written. unavailable: it is written, but has not taken effect in time.
Result<void> clocks(cli::Context& context, const ClientOptions& client, const std::string& setting);

/// CK3: advances the cluster's time to this machine's clock; without `yes`, only says what it would do.
/// refused: the cluster's time is ahead, or no server's clock agrees.
Result<void> leap(cli::Context& context, const ClientOptions& client, bool yes);

}  // namespace ddb::oracle
