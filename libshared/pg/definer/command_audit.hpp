// Audits the commands on databases and on the settings of roles, which no SQL session sees (SE12).
#pragma once

#include <functional>
#include <string>

#include "pg/define/command.hpp"
#include "pg/session/state.hpp"

namespace ddb::pg {

/// Both return the tag of `run`, and pass on the refusal that it throws.
std::string run_audited(const SessionState& state, const DatabaseCommand& command, const std::function<std::string()>& run);
std::string run_audited(const SessionState& state, const DefaultsCommand& command, const std::function<std::string()>& run);

}  // namespace ddb::pg
