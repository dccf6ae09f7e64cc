// Renders the plot as two SVG charts with a common time axis.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "bench/timeline.hpp"

namespace ddb::bench {

struct Event {
  uint64_t millis = 0;  // Unix time
  std::string text;
};

/// The lines that have a time in UTC among their words, from `from` to `to`; sorted.
std::vector<Event> find_events(std::string_view lines, uint64_t from, uint64_t to);

/// SVG. `start_millis`: Unix time at which the timeline begins.
std::string draw_run(const Timeline& run, const std::string& title, uint64_t start_millis, const std::vector<Event>& events);

}  // namespace ddb::bench
