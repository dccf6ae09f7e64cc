#include "replica/cache_budget.hpp"

#include <utility>

#include "base/rule.hpp"

namespace ddb::replica {

void CacheBudget::look_at(const Replica& replica) {
  const size_t bytes = replica.cache_bytes();
  if (bytes == 0) return;
  const size_t before = std::exchange(sizes_[replica.range()], bytes);
  if (before == 0) counted_.insert(replica.range());
  bytes_ = bytes_ + bytes - before;
}

/// A quarter stays for good, because even old keys spare an incremental backup the scan of their range (J4).
void CacheBudget::trim(Instant now) {
  if (bytes_ > bytes_max_ && DDB_KEEPS("OV13")) age_down_to(bytes_max_, 2);
  if (now < sweep_due_) return;
  sweep_due_ = now + std::chrono::minutes{1};
  age_down_to(bytes_max_ / 4, 1);
  for (const auto& [range, replica] : replicas_) replica->load()->forget_old(now);
}

void CacheBudget::age_down_to(size_t bytes, size_t rounds) {
  for (size_t left = rounds * counted_.size(); left > 0 && bytes_ > bytes; --left) {
    hand_ = counted_.next_in_turn(hand_);
    bytes_ -= sizes_[hand_];
    sizes_.erase(hand_);
    counted_.erase(hand_);
    if (Replica* replica = replicas_.find(hand_)) {
      replica->age_caches();
      look_at(*replica);
    }
  }
}

}  // namespace ddb::replica
