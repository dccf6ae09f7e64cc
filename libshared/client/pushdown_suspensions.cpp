#include "client/pushdown_suspensions.hpp"

#include <algorithm>

namespace ddb::client {

PushdownSuspensions& PushdownSuspensions::of_process() {
  static auto* const suspensions = new PushdownSuspensions;  // never destroyed: a library's thread may outlive main()
  return *suspensions;
}

void PushdownSuspensions::Suspension::note(Timestamp read_ts) {
  if (!read_ts) return;
  oldest = std::min(oldest, read_ts);
  newest = std::max(newest, read_ts);
}

std::optional<Duration> PushdownSuspensions::suspend(const Scope& scope, Timestamp read_ts, Instant now) {
  const std::lock_guard lock{mutex_};
  std::erase_if(suspensions_, [&](const auto& one) { return now >= one.second.end + memory; });
  const auto [entry, is_new] = suspensions_.try_emplace(scope);
  is_empty_ = false;
  Suspension& suspension = entry->second;
  const bool is_relapse = !is_new && now < suspension.end + relapse_time;
  if (!is_relapse) suspension = {};
  suspension.note(read_ts);
  if (is_relapse && now < suspension.end) return std::nullopt;
  suspension.length = is_relapse ? std::min(4 * suspension.length, length_max) : length_min;
  suspension.end = now + suspension.length;
  ++begun_;
  return suspension.length;
}

bool PushdownSuspensions::look_up(const Scope& scope, Timestamp read_ts, Instant now) {
  const std::lock_guard lock{mutex_};
  const auto entry = suspensions_.find(scope);
  if (entry == suspensions_.end()) return false;
  Suspension& suspension = entry->second;
  if (now >= suspension.end + memory) {
    suspensions_.erase(entry);
    is_empty_ = suspensions_.empty();
    return false;
  }
  if (now < suspension.end) suspension.note(read_ts);
  else if (read_ts < suspension.oldest || read_ts > suspension.newest) return false;
  ++withheld_;
  return true;
}

bool PushdownSuspensions::has_suspended_scans(uint64_t cluster, Instant now) {
  const std::lock_guard lock{mutex_};
  const auto entry = suspensions_.find({.cluster = cluster});
  return entry != suspensions_.end() && now < entry->second.end;
}

}  // namespace ddb::client
