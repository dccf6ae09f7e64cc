#include "policy/load.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>

#include "policy/load_divider.hpp"

namespace ddb::policy {

namespace {

using proto::LoadStep;
using proto::TouchedRows;

constexpr double step_seconds = 10;
constexpr double share_min = 0.25;  // that each side keeps
constexpr size_t sample_min = 20;   // fewer say nothing

/// The next one that there can be.
Bytes key_after(const Bytes& key) { return key + '\0'; }

bool is_inside(const env::KeySpan& span, const Bytes& key) { return key > span.start && (span.end.empty() || key < span.end); }

/// The share of the sample on either side of a key.
struct Shares {
  double left = 0;
  double right = 0;
  double least() const { return std::min(left, right); }
  double most() const { return std::max(left, right); }
};

/// By requests a scan that is cut counts on both sides, and a commit twice on both, because it takes two phases then. By work each side
/// has what it holds of the rows.
Shares divide(const std::vector<TouchedRows>& sample, const Bytes& key, bool by_requests) {
  Shares shares;
  for (const TouchedRows& rows : sample) {
    const bool left = (by_requests ? rows.first : rows.drawn) < key;
    const bool right = (by_requests ? rows.last : rows.drawn) >= key;
    const double requests = left && right && rows.writes ? 2 : 1;
    shares.left += left ? requests : 0;
    shares.right += right ? requests : 0;
  }
  shares.left /= static_cast<double>(sample.size());
  shares.right /= static_cast<double>(sample.size());
  return shares;
}

bool is_good(const Shares& shares) { return shares.least() >= share_min && shares.most() <= 1 - share_min; }

/// The key that more than half of the sample is for, and its share.
std::optional<std::pair<Bytes, double>> hot_key(const std::vector<TouchedRows>& sample) {
  std::map<Bytes, size_t> requests;
  for (const TouchedRows& rows : sample) {
    if (rows.first == rows.last) ++requests[rows.first];
  }
  const auto most = std::ranges::max_element(requests, {}, [](const auto& entry) { return entry.second; });
  if (most == requests.end() || 2 * most->second <= sample.size()) return std::nullopt;
  return std::pair{most->first, static_cast<double>(most->second) / static_cast<double>(sample.size())};
}

/// U7. On a side where nothing is asked for there is nothing to part it from, and maybe not a row.
LoadCut isolate(const std::vector<TouchedRows>& sample, const env::KeySpan& span, const Bytes& key, double share) {
  LoadCut cut{.kind = CutKind::hot_key};
  const auto any = [&](auto asks) { return std::ranges::any_of(sample, asks); };
  const bool left = any([&](const TouchedRows& rows) { return rows.first < key; });
  const bool right = any([&](const TouchedRows& rows) { return rows.last > key; });
  for (const auto& [edge, is_worth_it] : {std::pair{key, left}, std::pair{key_after(key), right}}) {
    if (is_worth_it && is_inside(span, edge)) cut.keys.push_back(edge);
  }
  for (size_t i = 0; i < cut.keys.size(); ++i) cut.shares.push_back((1 - share) / static_cast<double>(cut.keys.size()));
  cut.shares.insert(cut.shares.begin() + std::ranges::count(cut.keys, key), share);
  cut.reason = cut.keys.empty() ? "it is one key's: only the application can spread it, over several keys"
                                : fmt::format("{:.0f} % are for one key: it gets a range of its own", 100 * share);
  return cut;
}

/// The last minute's requests, by what there was before.
bool has_doubled(const std::vector<LoadStep>& steps) {
  const auto mean = [](auto first, auto last) {
    double sum = 0;
    for (auto step = first; step != last; ++step) sum += static_cast<double>(step->requests);
    return sum / static_cast<double>(std::max<std::ptrdiff_t>(last - first, 1));
  };
  const auto middle = steps.begin() + static_cast<std::ptrdiff_t>(std::min(steps.size(), steps_to_split));
  return mean(steps.begin(), middle) > 2 * mean(middle, steps.end());
}

uint64_t per_second(uint64_t in_step) { return static_cast<uint64_t>(std::llround(static_cast<double>(in_step) / step_seconds)); }

size_t steps_above(const std::vector<LoadStep>& steps, const Thresholds& limits, double Load::* kind) {
  const auto below = std::ranges::find_if(steps, [&](const LoadStep& step) { return load_of(step, limits).*kind < 1; });
  return static_cast<size_t>(below - steps.begin());
}

size_t seconds(size_t steps) { return steps * static_cast<size_t>(step_seconds); }

}  // namespace

double Load::most() const { return std::max({requests, core, network}); }

Load& Load::operator+=(const Load& other) {
  requests += other.requests;
  core += other.core;
  network += other.network;
  return *this;
}

Load& Load::operator-=(const Load& other) {
  requests -= other.requests;
  core -= other.core;
  network -= other.network;
  return *this;
}

Load load_of(const LoadStep& step, const Thresholds& limits) {
  return {static_cast<double>(step.requests) / step_seconds / static_cast<double>(limits.split_requests),
          static_cast<double>(step.core_us) / (step_seconds * 1e6) / (static_cast<double>(limits.split_cpu) / 100),
          (static_cast<double>(step.bytes_in) + static_cast<double>(step.bytes_out)) / step_seconds /
              static_cast<double>(limits.split_network)};
}

Load mean_load(const std::vector<LoadStep>& steps, const Thresholds& limits) {
  Load sum;
  for (const LoadStep& step : steps) sum += load_of(step, limits);
  const double count = std::max<double>(1, static_cast<double>(steps.size()));
  return {sum.requests / count, sum.core / count, sum.network / count};
}

Load load_of_minute(const std::vector<LoadStep>& steps, const Thresholds& limits) {
  return mean_load({steps.begin(), steps.begin() + static_cast<std::ptrdiff_t>(std::min(steps.size(), steps_to_split))}, limits);
}

double requests_of_minute(const std::vector<LoadStep>& steps) {
  double sum = 0;
  for (size_t i = 0; i < std::min(steps.size(), steps_to_split); ++i) sum += static_cast<double>(steps[i].requests);
  return sum;
}

void KnownLoad::add(const Load& load) {
  constexpr uint32_t hour = 360;      // rounds
  constexpr double other_load = 1.5;  // by that factor: it has changed, and what was is over
  const double now = load.most(), before = mean_.most();
  if (now > other_load * before || before > other_load * now) count_ = 0;
  count_ = std::min(count_ + 1, hour);
  const auto blend = [&](double& mean, double one) { mean += (one - mean) / count_; };
  blend(mean_.requests, load.requests);
  blend(mean_.core, load.core);
  blend(mean_.network, load.network);
}

std::optional<Excess> find_excess(const std::vector<LoadStep>& steps, const Thresholds& limits, bool is_old) {
  if (const size_t count = steps_above(steps, limits, &Load::requests);
      count >= (is_old && !has_doubled(steps) ? steps_to_merge : steps_to_split)) {
    return Excess{true, fmt::format("{} requests/s for {} s", per_second(steps.front().requests), seconds(count))};
  }
  return find_excess_work(steps, limits);
}

std::optional<Excess> find_excess_work(const std::vector<LoadStep>& steps, const Thresholds& limits) {
  if (const size_t count = steps_above(steps, limits, &Load::core); count >= steps_to_merge) {
    return Excess{false, fmt::format("{:.0f} % of a core for {} s",
                                     static_cast<double>(steps.front().core_us) / step_seconds / 1e4, seconds(count))};
  }
  if (const size_t count = steps_above(steps, limits, &Load::network); count >= steps_to_merge) {
    return Excess{
        false, fmt::format("{} bytes/s for {} s", per_second(steps.front().bytes_in + steps.front().bytes_out), seconds(count))};
  }
  return std::nullopt;
}

bool has_hot_key(const std::vector<TouchedRows>& sample) { return sample.size() >= sample_min && hot_key(sample); }

bool is_ascending(const proto::RangeFigures& figures) {
  const auto writes = static_cast<size_t>(std::ranges::count(figures.sample, true, &TouchedRows::writes));
  return 2 * writes > figures.sample.size() && 2 * static_cast<double>(figures.appended) > requests_of_minute(figures.steps);
}

LoadCut find_cut(const std::vector<TouchedRows>& sample, const env::KeySpan& span, bool by_requests,
                 const std::vector<Bytes>& known, double load) {
  if (sample.size() < sample_min) return {.reason = "too few of its requests were looked at so far"};
  // A sampled key is truncated, so it may lie below the range.
  const auto fits = [&](const std::optional<LoadCut>& cut) {
    return cut && std::ranges::all_of(cut->keys, [&](const Bytes& key) { return is_inside(span, key); });
  };
  const LoadDivider divider{sample, load, by_requests};
  if (auto cut = divider.between_tenants(known); fits(cut)) return *std::move(cut);
  if (const auto hot = hot_key(sample)) return isolate(sample, span, hot->first, hot->second);
  if (auto cut = divider.between_rows(known); fits(cut)) return *std::move(cut);

  for (const Bytes& key : known) {
    if (!is_inside(span, key)) continue;
    if (const Shares shares = divide(sample, key, by_requests); is_good(shares))
      return {{key}, {shares.left, shares.right}, "cut where it was before"};
  }
  std::vector<Bytes> keys;
  for (const TouchedRows& rows : sample) {
    for (const Bytes& key : {rows.first, rows.drawn, rows.last}) {
      if (is_inside(span, key)) keys.push_back(key);
    }
  }
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  const Bytes* best = nullptr;
  Shares shares;
  for (const Bytes& key : keys) {
    const Shares here = divide(sample, key, by_requests);
    if (!is_good(here) || (best != nullptr && here.most() >= shares.most())) continue;
    best = &key;
    shares = here;
  }
  if (best == nullptr)
    return {.reason = "no key shares it out: scans or transactions go over most of the range, or the load is next to its end"};
  return {{*best}, {shares.left, shares.right}, fmt::format("{:.0f} % of it go to one side", 100 * shares.right)};
}

}  // namespace ddb::policy
