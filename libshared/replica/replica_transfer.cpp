// To whom a leader hands over: on request, before it stops, or because another member is fitter (SK4, A7).
#include <tuple>

#include "base/rule.hpp"
#include "replica/handicap.hpp"
#include "replica/replica.hpp"

namespace ddb::replica {

namespace {

/// Members cannot change during a transfer, so one that fails is not repeated at once.
constexpr Duration make_way_pause = std::chrono::seconds{3};

}  // namespace

bool Replica::should_make_way() const {
  return (context_.any_full() || context_.may_have_fitter_peer()) && Handicaps{*this, context_}.has_fitter_voter();
}

void Replica::make_way() {
  if (context_.now() < make_way_due_ || !DDB_KEEPS("SK4")) return;
  const Handicaps handicaps{*this, context_};
  // A change of members is finished first, unless this leader may never get that far.
  if (!config_settled() && !context_.may_have_fitter_peer()) return;
  const Membership group = membership();
  // Chance spreads a store's ranges over its peers, and gets past a successor that declines.
  std::optional<std::tuple<Handicap, bool, uint64_t, ReplicaId>> best;
  for (const ReplicaId voter : raft_.config().voters) {
    if (voter == id() || is_damaged(voter) || !handicaps.is_fitter(voter, id()) || !check_successor(group, voter)) continue;
    const std::tuple rank{handicaps.of(voter), handicaps.is_suspect(voter), context_.random(), voter};
    if (!best || rank < *best) best = rank;
  }
  if (!best) return;
  const ReplicaId successor = std::get<ReplicaId>(*best);
  if (!transfer(successor)) return;
  make_way_due_ = context_.now() + make_way_pause + handicaps.transfer_delay(successor);
  context_.touch(*this);
}

void Replica::transfer_away() {
  if (raft_.role() != raft::Role::leader) return;
  const Handicaps handicaps{*this, context_};
  std::optional<std::tuple<Handicap, uint64_t, ReplicaId>> best;
  for (const auto& peer : raft_.progress()) {
    if (peer.learner || !peer.active || is_damaged(peer.id) || !context_.may_take_over(store_of(peer.id))) continue;
    const std::tuple rank{handicaps.of(peer.id), last().value - peer.match.value, peer.id};
    if (!best || rank < *best) best = rank;
  }
  if (best) (void)transfer(std::get<ReplicaId>(*best));
}

Result<void> Replica::hand_over(ReplicaId to) {
  if (auto ok = check_successor(membership(), to); !ok) return ok;
  if (auto objection = Handicaps{*this, context_}.objection_to(to)) return std::unexpected(*std::move(objection));
  context_.touch(*this);
  return transfer(to);
}

/// K12.
Result<void> Replica::transfer(ReplicaId to) {
  auto bequest = level_of(to).value_or(0) >= proto::level_said_since ? machine_->bequest(Machine::Heir::successor) : std::nullopt;
  if (bequest) context_.tell(*this, to, *std::move(bequest));
  return raft_.transfer(to, context_.now(), Handicaps{*this, context_}.transfer_delay(to));
}

}  // namespace ddb::replica
