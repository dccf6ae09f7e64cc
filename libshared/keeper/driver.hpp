// Takes ranges to where their replicas are wanted, step by step.
#pragma once

#include <functional>
#include <string>

#include "keeper/survey.hpp"

namespace ddb::keeper {

/// With a node's id: a command drains that node, so upkeep leaves its replicas alone.
inline constexpr const char* drain_claim_prefix = "claim/drain/";

/// While it lives, other tools leave this range's replicas alone. It is gone by itself soon after a tool that was killed.
///
/// That is manners, not safety: a driver that goes on without its lease does no harm. Each step names the conf version that it
/// was thought out for, and the range refuses it once anything else has happened: a fencing token that the range itself
/// gives out.
class Claim {
 public:
  /// Waits for a claim that is about to run out. try_again: somebody else is at work.
  static Result<Claim> take(Cluster& cluster, RangeId range);
  /// Claims the drain of a node. It excludes no other command.
  static Result<Claim> take_drain(Cluster& cluster, NodeId node);
  ~Claim();
  Claim(Claim&& other) noexcept : cluster_{other.cluster_}, lease_{std::exchange(other.lease_, {})}, renew_at_{other.renew_at_} {}

  Result<void> keep();  // often enough. Errors: it has run out

 private:
  Claim(Cluster& cluster, LeaseId lease, Instant renew_at) : cluster_{cluster}, lease_{lease}, renew_at_{renew_at} {}
  static Result<Claim> grant(Cluster& cluster);

  Cluster& cluster_;
  LeaseId lease_;
  Instant renew_at_{};
};

class Driver {
 public:
  using Choose = std::function<Result<policy::ReplicaGoal>(const policy::RangeState&, const Survey&)>;

  /// Hears again and again what a range waits for, as "for node 4 to catch up".
  using Waits = std::function<void(RangeId range, const std::string& what_for)>;

  /// `patience`: with one range.
  Driver(Cluster& cluster, Survey& survey, Duration patience, Waits waits = {})
      : cluster_{cluster}, survey_{survey}, patience_{patience}, waits_{std::move(waits)} {}

  /// Makes drive() fail once a new replica's node has been silent for so long.
  void limit_silence(Duration length) { silence_max_ = length; }

  /// Goes towards what `choose` says, once, of the range as it is; returns the range once it is there.
  /// Errors: what `choose` and the range refuse; try_again: not in time, or somebody else is at work.
  Result<policy::RangeState> drive(RangeId range, const Choose& choose);
  /// Has that replica lead. conflict: the range is not of this epoch any more.
  Result<policy::RangeState> lead(RangeId range, ReplicaId replica, std::optional<proto::Epoch> epoch = {});

 private:
  Result<policy::RangeState> look(RangeId range);
  std::optional<policy::StoreState> stuck_target(const policy::ReplicaGoal& goal) const;
  Result<void> take(const policy::Step& step);
  Result<void> send(const proto::RangeRequestBody& body, const Bytes& start);

  Cluster& cluster_;
  Survey& survey_;
  const Duration patience_;
  const Waits waits_;
  Duration silence_max_ = Duration::max();
};

}  // namespace ddb::keeper
