// Draws the page's charts. They stretch to any width, so their labels are HTML beside the SVG.
#pragma once

#include <cstdint>
#include <vector>

#include "console/html.hpp"
#include "gateway/traffic.hpp"
#include "keeper/health.hpp"
#include "status/heatmap_grid.hpp"

namespace ddb::console {

/// `steps`: oldest first, at least one. `now`: Unix seconds. They span the last 5, 15 or 60 minutes, as the steps need.
Html throughput_chart(const std::vector<gateway::TrafficStep>& steps, int64_t now);
Html latency_chart(const std::vector<gateway::TrafficStep>& steps, int64_t now);

/// The grid must have a band.
Html heat_chart(const status::HeatGrid& grid, int64_t now);

/// All ranges in the order of their keys, coloured by their state. One in trouble is visible among any number.
Html range_strip(const keeper::ClusterHealth& health);

}  // namespace ddb::console
