// ddb-split heatmap: draws the recorded load by key and time.
#pragma once

#include <string>

#include "cli/tool.hpp"

namespace ddb::split {

struct HeatmapOptions {
  std::string file;  // -: the standard input
  std::string of = "requests/s";
};

/// Draws what ddb-split hot --all --every has written: an SVG on the standard output.
Result<void> heatmap(cli::Context& context, const HeatmapOptions& options);

}  // namespace ddb::split
