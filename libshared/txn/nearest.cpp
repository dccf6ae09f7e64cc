#include "txn/nearest.hpp"

#include <algorithm>
#include <utility>

namespace ddb::txn {

namespace {
constexpr Duration alike = std::chrono::microseconds{300};  // or a fifth more
constexpr Duration doubtful = std::chrono::milliseconds{3};
constexpr Duration detour = std::chrono::milliseconds{1};
constexpr Duration long_page = std::chrono::milliseconds{10};
constexpr uint64_t requests_per_doubt = 64;
constexpr size_t ahead_max = 32;  // requests: with 16, three replicas on two cores answered a twentieth less
}  // namespace

void RoundTrips::note(const std::string& address, Duration took, Instant now) {
  Node& node = nodes_[address];
  if (now - node.now.since >= window / 2) node.before = std::exchange(node.now, Step{now});
  node.now.least = std::min(node.now.least, took);
  node.heard = now;
}

std::optional<Duration> RoundTrips::least(const std::string& address, Instant now) const {
  const auto found = nodes_.find(address);
  if (found == nodes_.end() || now - found->second.heard >= kept) return std::nullopt;
  const auto& [last, before, heard] = found->second;
  const bool counts = last.since - before.since < window;
  return counts ? std::min(last.least, before.least) : last.least;
}

/// Those that are at most `margin` or a fifth farther away than the nearest.
static std::vector<size_t> near_ones(const std::vector<Candidate>& candidates, Duration margin) {
  size_t most = 0;
  for (const Candidate& one : candidates) most = std::max(most, one.labels);
  const auto distance = [most](const Candidate& one) {
    return one.round_trip.value_or(one.labels == most ? Duration{} : Duration::max() / 2) + (one.spared ? detour : Duration{});
  };
  Duration least = Duration::max();
  for (const Candidate& one : candidates) least = std::min(least, distance(one));
  const Duration enough = std::max(least + margin, least + least / 5);
  std::vector<size_t> near;
  for (size_t i = 0; i < candidates.size(); ++i) {
    if (distance(candidates[i]) <= enough) near.push_back(i);
  }
  return near;
}

/// The margin is wide, because the round trips of a node that only answers long pages include their time.
size_t idlest_near(const std::vector<Candidate>& candidates) {
  const auto work = [&](size_t i) {
    return std::pair{candidates[i].waiting + (candidates[i].spared ? 1 : 0), candidates[i].spared};
  };
  return std::ranges::min(near_ones(candidates, long_page), {}, work);
}

size_t nearest(const std::vector<Candidate>& candidates, Random& random) {
  // Who is seldom asked has to wake first, and looks farther away than he is: so he is asked now and then.
  const bool doubts = random.below(requests_per_doubt) == 0;
  const std::vector<size_t> near = near_ones(candidates, doubts ? doubtful : alike);
  const bool all_known = std::ranges::all_of(near, [&](size_t i) { return candidates[i].round_trip.has_value(); });
  const size_t idlest = *std::ranges::min_element(near, {}, [&](size_t i) { return candidates[i].waiting; });
  const auto goes_on = std::ranges::find_if(near, [&](size_t i) { return candidates[i].goes_on; });
  if (all_known && goes_on != near.end() && candidates[*goes_on].waiting <= candidates[idlest].waiting + ahead_max)
    return *goes_on;
  const size_t one = near[random.below(near.size())], other = near[random.below(near.size())];
  return candidates[other].waiting < candidates[one].waiting ? other : one;
}

}  // namespace ddb::txn
