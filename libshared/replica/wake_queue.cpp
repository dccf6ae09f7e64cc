#include "replica/wake_queue.hpp"

#include <algorithm>
#include <iterator>

#include "base/rule.hpp"

namespace ddb::replica {

namespace {

/// Ranges that lack a quorum, or are too busy to quiesce, must not keep the others waiting.
constexpr Duration election_time_max = std::chrono::seconds{3};

}  // namespace

void WakeQueue::erase(RangeId range) {
  leaders_.erase(range);
  followers_.erase(range);
}

std::vector<RangeId> WakeQueue::next(Instant now) {
  if (DDB_KEEPS("Q6.expiry")) elections_.take_due(now);
  std::vector<RangeId> ranges;
  for (const auto& [range, since] : followers_) {
    if (ranges.size() == wakes_per_tick || (elections_.size() >= elections_max && DDB_KEEPS("Q6"))) break;
    elections_.advance(range, now + election_time_max);
    ranges.push_back(range);
  }
  std::copy_n(leaders_.begin(), std::min(leaders_.size(), wakes_per_tick), std::back_inserter(ranges));
  return ranges;
}

std::optional<Instant> WakeQueue::leaderless_since(RangeId range) const {
  const auto found = followers_.find(range);
  return found == followers_.end() ? std::nullopt : std::optional{found->second};
}

}  // namespace ddb::replica
