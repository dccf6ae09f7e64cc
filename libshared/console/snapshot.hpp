// All that the console's page shows, as plain data.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "backup/history_rows.hpp"
#include "gateway/traffic.hpp"
#include "keeper/health.hpp"
#include "sql/parse/access.hpp"
#include "status/events.hpp"
#include "status/heatmap_grid.hpp"
#include "status/sessions.hpp"
#include "status/space.hpp"

namespace ddb::console {

struct Snapshot {
  keeper::ClusterHealth health{};
  std::vector<keeper::Problem> problems{};      // the worst first
  std::vector<gateway::TrafficStep> traffic{};  // sums of all gateways, oldest first
  status::HeatGrid heat{};                      // requests a second
  Result<status::SessionList> sessions{};
  Result<std::vector<gateway::StatementTotals>> statements{};  // most total time first
  Result<status::SpaceReport> space{};
  status::Chronicle chronicle{};
  std::string backups{};  // their directory; empty: none was named
  Result<backup::HistoryRows> history{};
  std::shared_ptr<const sql::Access> access{};  // the roles as last read; null: there are none
};

}  // namespace ddb::console
