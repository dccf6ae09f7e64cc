#include "policy/growth.hpp"

#include <algorithm>

namespace ddb::policy {

bool has_fast_growth(const Figures& figures, const Thresholds& limits) {
  const auto grows_fast = [full = full_size(figures, limits)](const proto::RangeFigures& range) {
    return range.rows > 0 && std::min(range.inserted, range.rows) * (range.bytes / range.rows) >= full / 4;
  };
  return std::ranges::any_of(figures.said, [&](const auto& node) { return std::ranges::any_of(node.ranges, grows_fast); });
}

}  // namespace ddb::policy
