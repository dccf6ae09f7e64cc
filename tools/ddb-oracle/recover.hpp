// ddb-oracle recover: restores service after the permanent loss of most members.
#pragma once

#include <string>

#include "cli/tool.hpp"

namespace ddb::oracle {

/// A row per member, as the one in `directory` knows them. With `yes` that one goes on without the others, as a cluster's oracle that takes
/// its nodes over. refused: another member answers, so it is not lost; or the directory is in use.
Result<void> recover(cli::Context& context, const std::string& directory, bool yes);

}  // namespace ddb::oracle
