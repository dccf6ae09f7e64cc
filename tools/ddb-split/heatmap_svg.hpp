// Renders a heatmap as SVG.
#pragma once

#include <string>

#include "heatmap_grid.hpp"

namespace ddb::split {

/// `what`: the column that the heat is from, as "requests/s".
std::string draw_svg(const HeatGrid& grid, const std::string& what);

}  // namespace ddb::split
