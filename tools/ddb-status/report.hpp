// A cluster's problems for people and for monitors. Both set the exit status: 0, 1 or 2 as keeper::Severity, or 3 for "unknown".
#pragma once

#include <vector>

#include "cli/tool.hpp"
#include "keeper/health.hpp"

namespace ddb::status {

/// One screen: of the terminal's size, or else of 24 lines and 100 columns.
void print_summary(cli::Context& context, const keeper::ClusterHealth& health, const std::vector<keeper::Problem>& problems);

/// A line for each problem, or one that says OK, unless `quiet`; rows if a format was chosen.
void print_check(cli::Context& context, const keeper::ClusterHealth& health, const std::vector<keeper::Problem>& problems,
                 bool quiet);

/// A row for each oracle, node and gateway; without a version for those that are silent.
void print_versions(cli::Context& context, const keeper::ClusterHealth& health);

/// A row for each node, with what it uses of its machine; without figures for those that do not tell.
void print_resources(cli::Context& context, const keeper::ClusterHealth& health);

}  // namespace ddb::status
