// Upkeep's part in an upgrade: it binds the names in the definitions of earlier releases (JB7).
#pragma once

#include <string>

#include "gateway/gateway.hpp"

namespace ddb::jobs {

/// Whether bind_definitions() has work to do.
bool has_unbound_definitions(sql::Schema stored);

/// Binds them in one transaction, and returns their number. `database`: empty for the main one. Call it in a fiber of the open gateway.
/// conflict: a client has changed one of them meanwhile.
Result<size_t> bind_definitions(gateway::Gateway& gateway, const std::string& database);

}  // namespace ddb::jobs
