#include "proto/link_health.hpp"

#include <algorithm>
#include <utility>

#include "base/rule.hpp"

namespace ddb::proto {

namespace {

constexpr Duration first_connect_time = std::chrono::seconds{1};  // with TLS, between continents
constexpr Duration reconnect_time = std::chrono::milliseconds{250};
constexpr Duration stable_after = std::chrono::seconds{2};
constexpr Duration fault_after = std::chrono::seconds{3};
constexpr uint32_t lossy_stalls = 4;
constexpr Duration stall_gap_max = std::chrono::seconds{5};  // within a series
constexpr Duration lossy_for = std::chrono::seconds{10};     // after the last stall

}  // namespace

void LinkHealth::connected(Instant now) {
  if (!is_up()) changed_ = now;
  state_ = State::up;
}

void LinkHealth::failed(Instant now, bool is_refused) {
  if (is_up()) changed_ = now;
  state_ = is_refused && DDB_KEEPS("FW2.refused") ? State::refused : State::down;
}

void LinkHealth::stalled(Instant now) {
  if (now - last_stall_ > stall_gap_max && !is_lossy(now)) stalls_ = 0;
  ++stalls_;
  last_stall_ = now;
}

void LinkHealth::lost_long_packet(Instant now) {
  stalls_ = std::max(stalls_, lossy_stalls);
  last_stall_ = now;
}

bool LinkHealth::is_lossy(Instant now) const {
  return stalls_ >= lossy_stalls && now - last_stall_ < lossy_for && DDB_KEEPS("FW3");
}

bool LinkHealth::is_impaired(Instant now) const { return !is_refused() && (!is_up() || is_lossy(now)); }

bool LinkHealth::is_broken(Instant now) const {
  const Duration patience = state_ == State::first_attempt ? first_connect_time : reconnect_time;
  return is_impaired(now) && (is_lossy(now) || now - changed_ >= patience);
}

bool LinkHealth::is_stable(Instant now) const {
  return is_up() && !is_lossy(now) && now - changed_ >= stable_after && now - last_stall_ >= stable_after;
}

std::optional<LinkFault> LinkHealth::fault(std::string address, Instant now) const {
  const bool lossy = is_lossy(now);
  if (!is_impaired(now) || (!lossy && now - changed_ < fault_after)) return std::nullopt;
  return LinkFault{std::move(address), lossy};
}

}  // namespace ddb::proto
