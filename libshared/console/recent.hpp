// Collects the last hour of load from what nodes and gateways tell at each look. It does no I/O.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "gateway/traffic.hpp"
#include "sql/row/key_literal.hpp"
#include "status/heatmap_grid.hpp"
#include "status/hot_ranges.hpp"

namespace ddb::console {

/// Times are Unix seconds. Memory does not grow with the number of ranges.
class Recent {
 public:
  static constexpr int64_t seconds_kept = 3600;

  /// `steps`: of all gateways that have answered. Those of one that has gone since are kept.
  void add_traffic(const std::vector<gateway::TrafficStep>& steps, int64_t now);
  /// `ranges`: all, by key. Their nodes remember five minutes.
  void add_load(const std::vector<status::MeasuredRange>& ranges, int64_t now,
                const std::function<sql::KeyName(const proto::RangeFigures&)>& name_of);

  /// Oldest first.
  std::vector<gateway::TrafficStep> traffic() const;
  /// Requests a second; where ranges share a band, those of the busiest. A band has the name that it had when it was last near its peak.
  status::HeatGrid heat() const;

 private:
  std::map<int64_t, gateway::TrafficStep> traffic_;         // by their ends
  std::map<int64_t, std::vector<status::HeatPoint>> load_;  // by the start of their ten seconds
};

}  // namespace ddb::console
