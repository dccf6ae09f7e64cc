#include "policy/load_divider.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <numeric>

#include "base/rule.hpp"
#include "policy/tenants.hpp"

namespace ddb::policy {

namespace {

constexpr double part_load = 0.5;            // of the threshold, so that a part has room to grow
constexpr size_t samples_per_part_min = 6;   // fewer cannot tell a part's share
constexpr double dominant_share = 0.9;       // separating such a tenant from its neighbours does not spread the load
constexpr double busiest_share_max = 0.75;   // as in U6
constexpr double added_requests_max = 0.05;  // as a share of the range's requests

size_t parts_needed(double load, size_t samples) {
  if (!DDB_KEEPS("GR3.parts")) return 2;
  return std::max<size_t>(2, std::min(static_cast<size_t>(load / part_load), samples / samples_per_part_min));
}

}  // namespace

LoadDivider::LoadDivider(const std::vector<proto::TouchedRows>& sample, double load, bool by_requests)
    : sample_{sample}, load_{load}, by_requests_{by_requests}, parts_{parts_needed(load, sample.size())} {
  for (const auto& rows : sample) keys_.push_back(rows.drawn);
  std::sort(keys_.begin(), keys_.end());
}

std::optional<LoadCut> LoadDivider::between_tenants(const std::vector<Bytes>& known) const {
  std::vector<Bytes> borders;
  for (size_t i = 1; i < keys_.size(); ++i) {
    if (auto border = tenant_border(keys_[i - 1], keys_[i])) borders.push_back(*std::move(border));
  }
  if (borders.empty() || !DDB_KEEPS("GR1.load")) return std::nullopt;
  std::vector<Bytes> known_borders;
  std::copy_if(known.begin(), known.end(), std::back_inserter(known_borders),
               [&](const Bytes& key) { return rank(key) > 0 && tenant_border(keys_[rank(key) - 1], key) == key; });
  LoadCut cut = pack(known_borders, borders, parts_);
  const double largest = std::ranges::max(cut.shares);
  if (largest > dominant_share && largest * load_ >= 1) return std::nullopt;
  if (std::ranges::max(requests_after(cut)) > std::max(busiest_share_max, largest + added_requests_max))
    return LoadCut{.reason = "no key shares it out: scans or transactions go over several tenants"};
  cut.kind = CutKind::tenants;
  cut.reason = fmt::format("{} parts, between databases or tenants", cut.shares.size());
  return cut;
}

std::optional<LoadCut> LoadDivider::between_rows(const std::vector<Bytes>& known) const {
  for (size_t parts = parts_; parts > 2; parts /= 2) {
    LoadCut cut = pack(known, keys_, parts);
    const std::vector<double> requests = requests_after(cut);
    if (cut.shares.size() <= 2 || std::accumulate(requests.begin(), requests.end(), 0.0) > 1 + added_requests_max) continue;
    cut.reason = fmt::format("{} parts", cut.shares.size());
    return cut;
  }
  return std::nullopt;
}

/// The number of sampled keys below `key`.
size_t LoadDivider::rank(const Bytes& key) const {
  return static_cast<size_t>(std::lower_bound(keys_.begin(), keys_.end(), key) - keys_.begin());
}

/// Ends each part at the candidate that brings it nearest to an equal share. Every part has a sampled key.
LoadCut LoadDivider::pack(const std::vector<Bytes>& candidates, size_t parts) const {
  const size_t all = keys_.size();
  LoadCut cut;
  size_t start = 0;
  const auto end_part = [&](size_t end) {
    cut.shares.push_back(static_cast<double>(end - start) / static_cast<double>(all));
    start = end;
  };
  for (size_t i = 0; i < candidates.size() && cut.keys.size() + 1 < parts; ++i) {
    const size_t here = rank(candidates[i]), next = i + 1 < candidates.size() ? rank(candidates[i + 1]) : all;
    if (here == start || here == all || (here - start + next - start) * parts < 2 * all) continue;
    cut.keys.push_back(candidates[i]);
    end_part(here);
  }
  end_part(all);
  return cut;
}

LoadCut LoadDivider::pack(const std::vector<Bytes>& preferred, const std::vector<Bytes>& others, size_t parts) const {
  LoadCut cut = pack(preferred, parts);
  // Even equal parts differ by this factor in so small a sample.
  const double share_max = std::min(busiest_share_max, 3.0 / static_cast<double>(parts));
  return std::ranges::max(cut.shares) <= share_max ? cut : pack(others, parts);
}

/// The requests of each part, as a share of the range's. A scan asks every part that it spans, and a commit both ends twice.
std::vector<double> LoadDivider::requests_after(const LoadCut& cut) const {
  if (!by_requests_) return cut.shares;
  const auto part_of = [&](const Bytes& key) {
    return static_cast<size_t>(std::upper_bound(cut.keys.begin(), cut.keys.end(), key) - cut.keys.begin());
  };
  const double one = 1 / static_cast<double>(sample_.size());
  std::vector<double> requests(cut.shares.size());
  for (const auto& rows : sample_) {
    const size_t first = part_of(rows.first), last = part_of(rows.last);
    if (rows.writes && first != last) {
      requests[first] += 2 * one;
      requests[last] += 2 * one;
    } else {
      for (size_t part = first; part <= last; ++part) requests[part] += one;
    }
  }
  return requests;
}

}  // namespace ddb::policy
