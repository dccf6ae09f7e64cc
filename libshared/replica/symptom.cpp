#include "replica/symptom.hpp"

#include <algorithm>
#include <utility>

#include "base/rule.hpp"

namespace ddb::replica {

namespace {

constexpr Duration recovery_min = std::chrono::seconds{5};
constexpr Duration recovery_max = std::chrono::minutes{1};
constexpr Duration relapse_window = std::chrono::minutes{5};

}  // namespace

void Symptom::observe(bool shows, Instant now) {
  if (std::exchange(shows_, shows) != shows) changed_at_ = now;
  if (is_acute(now) || (shows && !DDB_KEEPS("SK2.onset"))) confirm(now);
  if (!shows && now - changed_at_ >= recovery_) is_confirmed_ = false;
}

void Symptom::confirm(Instant now) {
  if (!std::exchange(shows_, true)) changed_at_ = now;
  if (!std::exchange(is_confirmed_, true))
    recovery_ = now < relapse_until_ && DDB_KEEPS("SK2.relapse") ? std::min(2 * recovery_, recovery_max) : recovery_min;
  relapse_until_ = now + relapse_window;
}

}  // namespace ddb::replica
