#include "replica/symptom.hpp"

#include <algorithm>
#include <utility>

#include "base/rule.hpp"

namespace ddb::replica {

namespace {

constexpr Duration recovery_min = std::chrono::seconds{5};
constexpr Duration recovery_max = std::chrono::minutes{1};
constexpr Duration relapse_window = std::chrono::minutes{5};
constexpr Duration share_window = std::chrono::seconds{30};
constexpr Duration frequent_onset = std::chrono::milliseconds{600};  // one bad observation is no relapse
constexpr Duration observation_gap_max = std::chrono::seconds{3};    // so that no single pause of the process is enough

}  // namespace

void Symptom::observe(bool shows, Instant now) {
  if (shows && !shows_) has_returned_ = shown_ >= share_window / 10;
  if (std::exchange(shows_, shows) != shows) changed_at_ = now;
  const Instant before = std::min(std::exchange(observed_at_, now), now);
  const Duration passed = std::min(now - before, observation_gap_max);
  shown_ += (shows ? passed : Duration{}) - shown_ * passed.count() / share_window.count();
  const bool is_frequent = shows && now - changed_at_ >= frequent_onset && 3 * shown_ >= share_window && DDB_KEEPS("SK2.share");
  if (is_acute(now) || is_frequent || (shows && !DDB_KEEPS("SK2.onset"))) confirm(now);
  if (!shows && now - changed_at_ >= recovery_) is_confirmed_ = false;
}

void Symptom::confirm(Instant now) {
  if (!std::exchange(shows_, true)) changed_at_ = now;
  if (!std::exchange(is_confirmed_, true))
    recovery_ = now < relapse_until_ && DDB_KEEPS("SK2.relapse") ? std::min(2 * recovery_, recovery_max) : recovery_min;
  relapse_until_ = now + relapse_window;
}

}  // namespace ddb::replica
