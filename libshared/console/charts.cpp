#include "console/charts.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <string>

#include "cli/short_number.hpp"
#include "status/facts.hpp"

namespace ddb::console {

namespace {

using gateway::TrafficStep;

constexpr double plot_width = 1000;  // in the units of its SVG
constexpr double plot_height = 100;
constexpr int heat_levels = 8;
constexpr double heat_labels_max = 18;

struct Line {
  std::string_view style;
  std::string_view name;
  std::function<double(const TrafficStep&)> value;  // negative: there is none
};

/// The least of 1, 2, 4, 6, 8, 10, 20 and so on that is at least `number`.
double axis_end(double number) {
  const double unit = std::pow(10, std::floor(std::log10(std::max(number, 1.0))));
  const double factor = std::ceil(std::max(number, 1.0) / unit);
  return unit * (factor == 1 ? 1 : 2 * std::ceil(factor / 2));
}

Html svg_plot(const Html& shapes) {
  return Html{R"(<svg viewBox="0 0 {} {}" preserveAspectRatio="none" aria-hidden="true">{}</svg>)", plot_width, plot_height,
              shapes};
}

Html time_axis(int64_t from, int64_t to, int64_t now) {
  Html labels;
  for (const int64_t time : {from, (from + to) / 2, to})
    labels.add("<span>{}</span>", moment(static_cast<uint64_t>(time) * 1000, now));
  return Html{R"(<div class="x">{}</div>)", labels};
}

/// A step is a level stretch, so that a single one shows. A missing one leaves a gap.
Html line_chart(const std::vector<TrafficStep>& steps, int64_t now, const std::vector<Line>& lines,
                const std::function<std::string(double)>& label) {
  const int64_t to = std::max(now, steps.back().end);
  const int64_t needed = to - steps.front().end + TrafficStep::seconds;
  const int64_t from = to - (needed <= 300 ? 300 : needed <= 900 ? 900 : 3600);
  const auto x_of = [&](int64_t time) { return plot_width * static_cast<double>(time - from) / static_cast<double>(to - from); };
  double most = 0;
  for (const Line& line : lines)
    for (const TrafficStep& step : steps) most = std::max(most, line.value(step));
  most = axis_end(most);
  Html shapes{R"(<path class="grid" d="M0 0H{0}M0 {1}H{0}M0 {2}H{0}"/>)", plot_width, plot_height / 2, plot_height};
  Html legend;
  for (const Line& line : lines) {
    std::string path, area;
    int64_t drawn_to = 0;
    for (const TrafficStep& step : steps) {
      const double value = line.value(step);
      if (value < 0) continue;
      const int64_t start = step.end - TrafficStep::seconds;
      const double y = plot_height * (1 - value / most);
      path += fmt::format("{}{:.1f} {:.1f}H{:.1f}", start == drawn_to ? 'L' : 'M', x_of(start), y, x_of(step.end));
      if (line.style == "fill")
        area += fmt::format("M{:.1f} {}V{:.1f}H{:.1f}V{}", x_of(start), plot_height, y, x_of(step.end), plot_height);
      drawn_to = step.end;
    }
    shapes.add(R"(<path class="area {0}" d="{1}"/><path class="line {0}" d="{2}"/>)", line.style, area, path);
    legend.add(R"(<span><i class="{}"></i>{}</span>)", line.style, line.name);
  }
  return Html{
      R"(<div class="chart"><div class="y"><span>{}</span><span>{}</span><span>0</span></div>{}{}</div><p class="legend">{}</p>)",
      label(most),
      label(most / 2),
      svg_plot(shapes),
      time_axis(from, to, now),
      legend};
}

std::string band_name(const status::HeatGrid::Band& band) {
  if (band.table.empty()) return "no table";
  return band.table + (band.start.empty() ? "" : " ") + band.start;
}

/// The first band of each table, and others where there is room.
Html band_labels(const status::HeatGrid& grid) {
  Html labels;
  const auto bands = static_cast<double>(grid.bands.size());
  const auto apart = static_cast<size_t>(std::ceil(bands / heat_labels_max));
  const auto begins_table = [&](size_t i) { return i == 0 || grid.bands[i].table != grid.bands[i - 1].table; };
  for (size_t i = 0; i < grid.bands.size(); i += apart) {
    for (size_t next = i; next < std::min(i + apart, grid.bands.size()); ++next) {
      if (!begins_table(next)) continue;
      i = next;
      break;
    }
    labels.add(R"(<span style="top:{:.1f}%">{}</span>)", 100 * static_cast<double>(i) / bands, band_name(grid.bands[i]));
  }
  return labels;
}

/// Neighbours in time of the same level are one block.
Html band_blocks(const status::HeatGrid& grid, size_t band) {
  const std::vector<double>& heat = grid.bands[band].heat;
  const auto level_of = [&](size_t column) {
    return heat[column] <= 0 ? 0 : static_cast<int>(std::ceil(heat[column] / grid.most * heat_levels));
  };
  const auto x_of = [&](size_t column) {
    const uint64_t time = column < grid.times.size() ? grid.times[column] : grid.end;
    return plot_width * static_cast<double>(time - grid.times.front()) / static_cast<double>(grid.end - grid.times.front());
  };
  const double height = plot_height / static_cast<double>(grid.bands.size());
  Html blocks;
  for (size_t from = 0, to = 0; from < heat.size(); from = to) {
    while (to < heat.size() && level_of(to) == level_of(from)) ++to;
    if (level_of(from) == 0) continue;
    blocks.add(R"(<path class="h{}" d="M{:.1f} {:.2f}H{:.1f}v{:.2f}H{:.1f}"/>)", level_of(from), x_of(from),
               height * static_cast<double>(band), x_of(to), height, x_of(from));
  }
  return Html{"<g><title>{}: up to {} requests/s</title>{}</g>\n", band_name(grid.bands[band]),
              cli::short_number(std::max(std::ranges::max(heat), 0.0)), blocks};
}

}  // namespace

Html throughput_chart(const std::vector<TrafficStep>& steps, int64_t now) {
  const auto rate = [](uint64_t count) { return static_cast<double>(count) / TrafficStep::seconds; };
  return line_chart(steps, now,
                    {{"fill", "statements/s", [&](const TrafficStep& step) { return rate(step.statements()); }},
                     {"bad", "errors/s", [&](const TrafficStep& step) { return step.errors == 0 ? -1 : rate(step.errors); }}},
                    cli::short_number);
}

Html latency_chart(const std::vector<TrafficStep>& steps, int64_t now) {
  const auto quantile = [](double fraction) {
    return [fraction](const TrafficStep& step) {
      return step.statements() == 0 ? -1 : static_cast<double>(step.quantile(fraction).count());
    };
  };
  return line_chart(steps, now, {{"more", "99th percentile", quantile(0.99)}, {"fill", "median", quantile(0.5)}},
                    [](double micros) { return latency(Duration{static_cast<int64_t>(micros)}); });
}

Html heat_chart(const status::HeatGrid& grid, int64_t now) {
  Html blocks;
  for (size_t band = 0; band < grid.bands.size(); ++band) blocks.add("{}", band_blocks(grid, band));
  Html scale;
  for (int level = 1; level <= heat_levels; ++level) scale.add(R"(<i class="h{}"></i>)", level);
  const auto hottest = std::ranges::max_element(grid.bands, {}, [](const auto& band) { return band.heat.back(); });
  Html legend{R"(<span class="scale">0 {} {} requests/s to a range</span>)", scale, cli::short_number(grid.most)};
  if (hottest->heat.back() > 0 && grid.bands.size() > 1)
    legend.add("<span>busiest now: <b>{}</b>, {}/s</span>", band_name(*hottest), cli::short_number(hottest->heat.back()));
  const size_t pixels = std::clamp<size_t>(grid.bands.size() * 22, 44, 260);
  return Html{R"(<div class="chart heat" style="--height:{}px"><div class="keys">{}</div>{}{}</div><p class="legend">{}</p>)",
              pixels,
              band_labels(grid),
              svg_plot(blocks),
              time_axis(static_cast<int64_t>(grid.times.front() / 1000), static_cast<int64_t>(grid.end / 1000), now),
              legend};
}

Html range_strip(const keeper::ClusterHealth& health) {
  constexpr double narrowest = 3;
  constexpr size_t separated_max = 100;
  std::vector<const keeper::RangeHealth*> ranges;
  for (const auto& [id, range] : health.ranges)
    if (range.is_alive()) ranges.push_back(&range);
  if (ranges.empty()) return {};
  std::ranges::sort(ranges, {}, [](const keeper::RangeHealth* range) { return BytesView{range->descriptor.span.start}; });
  const double width = plot_width / static_cast<double>(ranges.size());
  Html shapes;
  const auto draw = [&](status::RangeState state, std::string_view style) {
    std::string path;
    double drawn_to = 0;
    for (size_t i = 0; i < ranges.size(); ++i) {
      const double x = std::min(width * static_cast<double>(i), plot_width - narrowest);
      if (status::state_of(*ranges[i]) != state || (width < narrowest && x < drawn_to)) continue;
      drawn_to = x + std::max(ranges.size() > separated_max ? width : width - 2, narrowest);
      path += fmt::format("M{0:.1f} 0H{1:.1f}V{2}H{0:.1f}", x, drawn_to + (width < narrowest ? width : 0), plot_height);
    }
    shapes.add(R"(<path class="{}" d="{}"/>)", style, path);
  };
  draw(status::RangeState::whole, "good");
  draw(status::RangeState::weak, "warn");
  draw(status::RangeState::lost, "bad");
  return Html{R"(<div class="strip">{}</div>)", svg_plot(shapes)};
}

}  // namespace ddb::console
