#include "real_time.hpp"

#include <algorithm>

#include "regional/reading.hpp"

namespace sim {

namespace {

/// Registers, lists and the set never get a value twice.
bool has_unique_values(const ddb::Bytes& key) { return key.starts_with('r') || key.starts_with('l') || key.starts_with('s'); }

}  // namespace

void RealTime::given(ddb::Timestamp ts, Instant asked, ddb::Timestamp acknowledged) {
  require(all_.insert(ts).second, "a timestamp was given twice");
  require(!is_kept_ || ts > acknowledged, "a timestamp is below a commit that somebody knew of when it was asked for");
  by_question_.emplace(asked, ts);
  if (ts.counter() >= ddb::regional::oracle_counters) ++regional_;
}

void RealTime::seen(const ddb::Bytes& key, const ddb::Bytes& value) {
  if (has_unique_values(key) && first_seen_.try_emplace({key, value}, world_.now()).second) on_news();
}

void RealTime::read(const ddb::Bytes& key, const ddb::Bytes& value, ddb::Timestamp read_ts) {
  if (!has_unique_values(key) || !read_ts) return;
  auto& [lowest, highest] = read_between_.try_emplace({key, value}, read_ts, read_ts).first->second;
  lowest = std::min(lowest, read_ts);
  highest = std::max(highest, read_ts);
}

void RealTime::require_serial_order() const {
  for (const auto& [key, versions] : versions_) {
    for (auto version = versions.begin(); version != versions.end(); ++version) {
      const auto read = read_between_.find({key, version->second});
      if (read == read_between_.end()) continue;
      const auto next = std::next(version);
      require(read->second.first >= version->first, "a read has found a version above its timestamp: " + key);
      require(next == versions.end() || read->second.second < next->first,
              "a write has committed below a read that missed it: " + key);
    }
  }
}

void RealTime::committed(const std::vector<ddb::env::Write>& writes, ddb::Timestamp ts) {
  for (const ddb::env::Write& write : writes) {
    if (write.key.starts_with('s')) elements_.insert(write.key);
    if (has_unique_values(write.key)) versions_[write.key][ts] = write.value;
    const auto seen = first_seen_.find({write.key, write.value});
    if (!is_kept_ || seen == first_seen_.end()) continue;
    for (auto later = by_question_.upper_bound(seen->second); later != by_question_.end(); ++later)
      require(later->second > ts, "a row was read, and a timestamp that was asked for later is below its commit: " + write.key);
  }
  on_news();
}

void RealTime::require_kept(const std::vector<ddb::env::KeyValue>& rows) const {
  for (const ddb::Bytes& key : elements_)
    require(std::ranges::binary_search(rows, key, {}, &ddb::env::KeyValue::key), "an acknowledged write is lost: " + key);
}

}  // namespace sim
