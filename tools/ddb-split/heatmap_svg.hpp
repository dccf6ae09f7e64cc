// Renders a heatmap as SVG.
#pragma once

#include <string>

#include "status/heatmap_grid.hpp"

namespace ddb::split {

/// `what`: the column that the heat is from, as "requests/s".
std::string draw_svg(const status::HeatGrid& grid, const std::string& what);

}  // namespace ddb::split
