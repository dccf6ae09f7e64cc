#include "status/heatmap_grid.hpp"

#include <algorithm>
#include <cmath>
#include <set>
#include <tuple>

namespace ddb::status {

namespace {

constexpr double unknown = -1;

/// Every so manieth, the first one included, so that not more than `most` are left.
template <class T>
std::vector<T> thinned(const std::set<T>& all, size_t most) {
  const size_t step = (all.size() + most - 1) / most;
  std::vector<T> out;
  size_t i = 0;
  for (const T& one : all) {
    if (i++ % step == 0) out.push_back(one);
  }
  return out;
}

template <class T>
size_t index_in(const std::vector<T>& sorted, const T& value) {
  return static_cast<size_t>(std::distance(sorted.begin(), std::ranges::upper_bound(sorted, value))) - 1;
}

double round_up(double number) {
  if (number <= 0) return 0;
  const double unit = std::pow(10, std::floor(std::log10(number)));
  for (const double step : {1.0, 1.2, 1.6, 2.0, 2.4, 3.2, 4.0, 6.0, 8.0}) {
    if (number <= step * unit) return step * unit;
  }
  return 10 * unit;
}

}  // namespace

HeatGrid lay_out(std::vector<HeatPoint> points, size_t bands_max, size_t columns_max) {
  HeatGrid grid;
  if (points.empty()) return grid;
  std::ranges::sort(points, {}, [](const HeatPoint& point) { return std::tie(point.millis, point.key); });
  std::set<Bytes> keys;
  std::set<uint64_t> times;
  for (const HeatPoint& point : points) keys.insert(point.key), times.insert(point.millis);
  const std::vector<Bytes> bands = thinned(keys, bands_max);
  grid.times = thinned(times, columns_max);
  const uint64_t last = *times.rbegin();
  grid.end = last + (times.size() > 1 ? (last - *times.begin()) / (times.size() - 1) : 10'000);
  for (const Bytes& key : bands) grid.bands.push_back({key, {}, {}, std::vector<double>(grid.times.size(), unknown)});

  for (size_t i = 0; i < points.size(); ++i) {
    const HeatPoint& point = points[i];
    const bool is_last = i + 1 == points.size() || points[i + 1].millis != point.millis;
    const size_t column = index_in(grid.times, point.millis);
    const size_t first = index_in(bands, point.key);
    size_t end = is_last ? bands.size() : index_in(bands, points[i + 1].key);
    if (!is_last && bands[end] != points[i + 1].key) ++end;  // both ranges are in that band
    for (size_t band = first; band < std::max(end, first + 1); ++band) {
      double& heat = grid.bands[band].heat[column];
      heat = std::max(heat, point.heat);
    }
    if (bands[first] == point.key) grid.bands[first].table = point.table, grid.bands[first].start = point.start;
    grid.most = std::max(grid.most, point.heat);
  }
  grid.most = round_up(grid.most);
  return grid;
}

}  // namespace ddb::status
