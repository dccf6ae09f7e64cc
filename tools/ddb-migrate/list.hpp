// ddb-migrate list: prints the recorded migrations.
#pragma once

#include <string>
#include <vector>

#include "cli/tool.hpp"
#include "server/cluster.hpp"

namespace ddb::migration {

/// `names`: of migrations; none: all. not_found: there is none of that name in the one database.
/// `pattern`: as in FleetOptions.
Result<void> list(cli::Context& context, server::Cluster& cluster, const std::string& database, const std::string& pattern,
                  const std::vector<std::string>& names);

}  // namespace ddb::migration
