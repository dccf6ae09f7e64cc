#include "policy/replica_counts.hpp"

#include <algorithm>
#include <iterator>

#include "codec/archive.hpp"

namespace ddb::policy {

ReplicaCounts ReplicaCounts::read(const env::MetaRange& entries) {
  ReplicaCounts counts;
  for (const env::MetaEntry& entry : entries.entries) {
    auto stored = codec::decode<std::vector<Interval>>(entry.value);
    if (stored && !stored->empty() && stored->front().start.empty() && std::ranges::is_sorted(*stored, {}, &Interval::start))
      counts.intervals_ = *std::move(stored);
  }
  return counts;
}

Bytes ReplicaCounts::encode() const { return codec::encode(intervals_); }

std::vector<ReplicaCounts::Interval>::const_iterator ReplicaCounts::find(const Bytes& key) const {
  return std::prev(std::ranges::upper_bound(intervals_, key, {}, &Interval::start));
}

void ReplicaCounts::choose(const env::KeySpan& span, uint32_t voters) {
  const Interval behind{span.end, find(span.end)->voters};
  const auto first = std::ranges::lower_bound(intervals_, span.start, {}, &Interval::start);
  auto at = intervals_.erase(first, span.end.empty() ? intervals_.cend() : std::next(find(span.end)));
  if (!span.end.empty()) at = intervals_.insert(at, behind);
  intervals_.insert(at, Interval{span.start, voters});
  intervals_.erase(std::ranges::unique(intervals_, {}, &Interval::voters).begin(), intervals_.end());
}

uint32_t ReplicaCounts::highest(const env::KeySpan& span, uint32_t otherwise) const {
  uint32_t most = 0;
  for (auto at = find(span.start); at != intervals_.end() && (span.end.empty() || at->start < span.end); ++at)
    most = std::max(most, at->voters == 0 ? otherwise : at->voters);
  return most;
}

WantedReplicas wanted_replicas(const env::KeySpan& span, const Places& places, const ReplicaCounts& counts, uint32_t setting) {
  if (const auto& rule = places.at(span.start).rule) return {rule->replicas, "its rule"};
  const uint32_t voters = counts.highest(span, std::min<uint32_t>(setting, replicas_max));
  return {voters, voters == counts.highest(span, 0) ? "ddb-split replicas" : proto::config_replicas};
}

}  // namespace ddb::policy
