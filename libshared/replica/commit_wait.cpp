#include "replica/commit_wait.hpp"

namespace ddb::replica {

void CommitWait::release(Instant now, std::vector<StoreReply>& out) {
  const auto end = held_.upper_bound(clock_.past(now));
  for (auto held = held_.begin(); held != end; ++held) out.push_back(std::move(held->second));
  held_.erase(held_.begin(), end);
}

Instant CommitWait::due(Instant now) const {
  const auto wait = held_.empty() ? std::nullopt : clock_.time_until_past(held_.begin()->first, now);
  return wait ? now + *wait : Instant::max();
}

}  // namespace ddb::replica
