// The commands that run jobs without upkeep: expire and finish.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/tool.hpp"
#include "server/cluster.hpp"

namespace ddb::route {

struct ExpireOptions {
  std::vector<std::string> tables;  // none: all that have a rule
  std::string database;             // empty: all; with `tables`, the main one
  std::optional<uint64_t> rate;     // rows a second; nullopt: config/expire_rate
  uint32_t batch = 200;
  bool dry_run = false;
  bool quiet = false;
};

/// Goes on after a table has failed, and then fails. not_found: a table or database that was named has no rule.
Result<void> expire(cli::Context& context, server::Cluster& cluster, const ExpireOptions& options);

/// Finishes the schema changes that no gateway runs. Goes on after one has failed, and then fails.
Result<void> finish(cli::Context& context, server::Cluster& cluster);

}  // namespace ddb::route
