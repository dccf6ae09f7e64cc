#include "console/recent.hpp"

#include <algorithm>
#include <cmath>
#include <span>
#include <utility>

namespace ddb::console {

namespace {

constexpr int64_t load_step_seconds = 10;  // of a proto::LoadStep
constexpr size_t heat_bands_max = 48;
constexpr size_t heat_columns_max = 90;

/// `age`: in steps. Negative: unknown, as before a range's last split.
double requests_of(const status::MeasuredRange& range, size_t age) {
  if (age < range.figures.steps.size()) return status::rates_of(range.figures.steps[age]).requests;
  return age == 0 ? status::rates_of(range).requests : -1;
}

}  // namespace

void Recent::add_traffic(const std::vector<gateway::TrafficStep>& steps, int64_t now) {
  std::map<int64_t, gateway::TrafficStep> sums;
  for (const gateway::TrafficStep& step : steps)
    sums.try_emplace(step.end, gateway::TrafficStep{step.end}).first->second.add(step);
  for (auto& [end, sum] : sums)
    if (sum.statements() >= traffic_[end].statements()) traffic_[end] = std::move(sum);
  // Steps of the future are from a gateway whose clock is wrong.
  std::erase_if(traffic_, [&](const auto& at) { return at.first <= now - seconds_kept || at.first > now + 60; });
}

void Recent::add_load(const std::vector<status::MeasuredRange>& ranges, int64_t now,
                      const std::function<sql::KeyName(const proto::RangeFigures&)>& name_of) {
  size_t ages = 1;
  for (const status::MeasuredRange& range : ranges) ages = std::max(ages, range.figures.steps.size());
  const int64_t newest = (now / load_step_seconds - 1) * load_step_seconds;
  // The newest column is renewed, so that it has the ranges of now.
  load_.erase(newest);
  const int64_t first_new = load_.empty() ? 0 : load_.rbegin()->first + 1;
  const size_t in_band = (ranges.size() + heat_bands_max - 1) / heat_bands_max;
  for (size_t first = 0; first < ranges.size(); first += in_band) {
    const Bytes& key = ranges[first].figures.descriptor.span.start;
    const auto band = std::span{ranges}.subspan(first, std::min(in_band, ranges.size() - first));
    const auto busiest = std::ranges::max_element(band, {}, [](const auto& range) { return range.figures.requests_per_1000s; });
    const sql::KeyName name = name_of(busiest->figures);
    for (size_t age = 0; age < ages; ++age) {
      const int64_t start = newest - static_cast<int64_t>(age) * load_step_seconds;
      if (start < first_new) break;
      double most = -1;
      for (const auto& range : band) most = std::max(most, requests_of(range, age));
      load_[start].push_back({static_cast<uint64_t>(start) * 1000, key, name.table, name.literals, most});
    }
  }
  std::erase_if(load_, [&](const auto& at) { return at.first < now - seconds_kept || at.first > now; });
}

std::vector<gateway::TrafficStep> Recent::traffic() const {
  std::vector<gateway::TrafficStep> steps;
  for (const auto& [end, step] : traffic_) steps.push_back(step);
  return steps;
}

status::HeatGrid Recent::heat() const {
  std::vector<status::HeatPoint> points;
  for (const auto& [start, column] : load_) points.insert(points.end(), column.begin(), column.end());
  status::HeatGrid grid = status::lay_out(points, heat_bands_max, heat_columns_max);
  // The last point names its band: the newest of those that have the most heat, to a power of two.
  std::ranges::stable_sort(points, {}, [](const status::HeatPoint& point) { return std::ilogb(std::max(point.heat, 0.0)); });
  for (const status::HeatPoint& point : points) {
    auto& band = *std::prev(std::ranges::upper_bound(grid.bands, point.key, {}, &status::HeatGrid::Band::key));
    band.table = point.table;
    band.start = point.start;
  }
  return grid;
}

}  // namespace ddb::console
