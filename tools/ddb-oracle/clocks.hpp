// ddb-oracle clocks.
#pragma once

#include <string>

#include "session.hpp"

namespace ddb::oracle {

/// `setting` is "on" or "off": writes it, and waits until it has taken effect. Empty: only prints the state.
/// refused: the cluster's level is too low, and nothing is written. unavailable: it is written, but has not taken effect in time.
Result<void> clocks(cli::Context& context, const ClientOptions& client, const std::string& setting);

}  // namespace ddb::oracle
