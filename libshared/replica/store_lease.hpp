// A store's lease from the oracle (D5). Heartbeats renew it, and their replies carry recovery orders (N4).
#pragma once

#include <functional>
#include <optional>

#include "regional/clock.hpp"
#include "replica/oracle_calls.hpp"
#include "replica/outbox.hpp"
#include "replica/store_turn.hpp"

namespace ddb::replica {

/// Asks every five seconds, and every 200 ms where there is no answer. Once the oracle has written the store off, it has failed.
class StoreLease {
 public:
  /// What comes with the lease, and is to be known before it is relied on: `written_off` and `go_alone` entries.
  using Orders = std::function<void(const env::MetaRange&)>;

  /// Heartbeats carry the report of `clock`, if there is one.
  StoreLease(StoreTurn& turn, const StoreIdentity& self, OracleCalls& calls, Orders orders, regional::Clock* clock = nullptr)
      : turn_{turn}, self_{self}, calls_{calls}, orders_{std::move(orders)}, clock_{clock} {}

  /// `wall_millis`: this machine's clock, for the oracle to compare (CK1); zero: unknown.
  void tick(uint64_t wall_millis = 0);
  /// Counted from when the request for it was sent, less what clocks may drift apart meanwhile.
  bool is_valid() const { return turn_.now < until_; }
  Instant due() const { return asking_ ? Instant::max() : next_; }

  /// Of what may be written, as the oracle has last said (UP1); nullopt: it is of an earlier release, and says nothing.
  std::optional<uint32_t> level() const { return level_; }

 private:
  void answered(Instant sent, const Result<proto::OracleReply>& reply);

  StoreTurn& turn_;
  const StoreIdentity self_;
  OracleCalls& calls_;
  const Orders orders_;
  regional::Clock* const clock_;
  Instant until_{};
  Instant next_{};
  std::optional<uint32_t> level_;
  bool asking_ = false;
};

}  // namespace ddb::replica
