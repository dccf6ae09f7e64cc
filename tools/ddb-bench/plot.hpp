// --plot: charts a run's throughput and latency over time, with events.
#pragma once

#include <cstdint>
#include <fstream>
#include <memory>
#include <string>

#include "base/result.hpp"
#include "bench/timeline.hpp"

namespace ddb::bench {

struct PlotOptions {
  std::string file;    // SVG; empty: none
  std::string events;  // lines with a time in UTC, as ddb-split auto writes them; empty: none
};

class Plot {
 public:
  /// Opens the files: a long run must not find out at its end that it cannot. Errors: usage, cannot_create.
  static Result<Plot> open(const PlotOptions& options);

  /// From now on (`start_ns`) it is measured. Null if no drawing is wanted.
  Timeline* begin(int64_t start_ns);
  /// `title`: what ran. Errors: failed, io.
  Result<void> draw(const std::string& title, int64_t end_ns);

 private:
  PlotOptions options_;
  std::ofstream out_;
  std::unique_ptr<Timeline> timeline_;
  uint64_t start_millis_ = 0;  // Unix time
};

}  // namespace ddb::bench
