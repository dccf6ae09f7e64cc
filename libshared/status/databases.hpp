// The size, limit and load of each database: the figures of `ddb-status databases`. It reads no schema, and writes nothing.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/cluster.hpp"
#include "client/scheduler.hpp"
#include "gateway/database_loads.hpp"

namespace ddb::status {

struct DatabaseUse {
  uint64_t number = 0;
  std::string name{};              // empty: the main one
  std::optional<uint64_t> size{};  // as gateway::SizeMeter has it
  uint64_t limit = 0;              // zero: none
  gateway::StatementLoad rate{};

  /// Sizes are estimates, and the last rows rarely fit exactly: so from 95 percent on.
  bool is_full() const { return limit != 0 && size.value_or(0) >= limit - limit / 20; }
};

struct DatabaseReport {
  std::vector<DatabaseUse> databases{};  // full ones first, then by size
  std::vector<std::string> silent{};     // addresses of gateways whose load is missing
};

/// Errors: of env::Meta.
Result<DatabaseReport> gather_databases(client::ClusterClient& cluster, client::Scheduler& scheduler);

/// The names of databases that have refused a write within a day and are still full. It measures those with the latest refusals, in one
/// request to their nodes. Errors: of env::Meta.
Result<std::vector<std::string>> full_databases(client::ClusterClient& cluster, client::Scheduler& scheduler,
                                                uint64_t now_millis);

}  // namespace ddb::status
