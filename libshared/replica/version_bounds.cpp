#include "replica/version_bounds.hpp"

#include <algorithm>
#include <utility>

namespace ddb::replica {

namespace {

/// One request is in flight at a time, and the leader of a new range must not wait behind this one.
constexpr Duration version_bound_delay = std::chrono::milliseconds{200};

}  // namespace

std::shared_ptr<const Timestamp> VersionBounds::want(Instant now) {
  if (next_) return next_;
  due_ = now + version_bound_delay;
  return next_ = std::make_shared<Timestamp>(Timestamp{UINT64_MAX});
}

void VersionBounds::tick(Instant now) {
  if (!next_ || now < due_) return;
  timestamps_.want([this, bound = std::exchange(next_, nullptr)](Timestamp fresh) {
    *bound = std::max(fresh, timestamps_.clock().ceiling());  // RC2
  });
}

}  // namespace ddb::replica
