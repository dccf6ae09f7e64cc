#include "replica/store_lease.hpp"

#include <algorithm>

#include "proto/held_ids.hpp"
#include "proto/level.hpp"
#include "proto/recovery.hpp"

namespace ddb::replica {

namespace {

constexpr Duration heartbeat_interval = std::chrono::seconds{5};
constexpr Duration heartbeat_retry = std::chrono::milliseconds{200};
/// Of the lease's length: what the clocks of store and oracle may drift apart while it runs.
constexpr Duration lease_drift = std::chrono::seconds{1};

/// Among its orders.
std::optional<uint32_t> level_in(const env::MetaRange& orders) {
  const auto entry = std::ranges::find(orders.entries, proto::level_key, &env::MetaEntry::key);
  return entry == orders.entries.end() ? std::nullopt : proto::parse_level(entry->value);
}

}  // namespace

void StoreLease::tick(uint64_t wall_millis) {
  if (asking_ || turn_.now < next_) return;
  asking_ = true;
  const auto report = clock_ != nullptr ? clock_->report(turn_.now) : proto::ClockReport{};
  calls_.call(proto::StoreHeartbeatRequest{self_.store, self_.incarnation, self_.knows, report, wall_millis},
              [this, sent = turn_.now](const Result<proto::OracleReply>& reply) { answered(sent, reply); });
}

void StoreLease::answered(Instant sent, const Result<proto::OracleReply>& reply) {
  asking_ = false;
  next_ = turn_.now + (reply ? heartbeat_interval : heartbeat_retry);
  const auto* orders = reply ? std::get_if<env::MetaRange>(&*reply) : nullptr;
  if (reply) level_ = orders == nullptr ? std::nullopt : level_in(*orders);
  if (reply && clock_ != nullptr) clock_->note_round_trip(turn_.now - sent);
  if (orders != nullptr) orders_(*orders);
  if (!reply && reply.error().detail == proto::written_off_prefix) turn_.failed = reply.error();
  // N6: there is no lease before the oracle has heard what is held here.
  if (!reply && reply.error().detail == proto::awaited_key) orders_({{}, {{proto::awaited_key, {}, {}, {}, 0, {}}}});
  if (reply) until_ = sent + std::chrono::milliseconds{proto::store_lease_ms} - lease_drift;
}

}  // namespace ddb::replica
