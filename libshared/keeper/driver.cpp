#include "keeper/driver.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/overloaded.hpp"

namespace ddb::keeper {

namespace {

constexpr const char* claim_prefix = "claim/range/";
constexpr uint64_t claim_ms = 6000;
constexpr Duration claim_renewal = std::chrono::milliseconds{claim_ms / 4};
constexpr Duration claim_patience = std::chrono::milliseconds{claim_ms + 2000};
constexpr Duration claim_pause = std::chrono::milliseconds{200};
/// Of a range that was quiet a moment ago, the leader has yet to hear that the others are there.
constexpr Duration refusal_time = std::chrono::seconds{3};
constexpr Duration election_time = std::chrono::seconds{10};  // more than one takes

/// The range may have changed since it was looked at, or its leader: look again.
bool is_passing(Code code) {
  return code == Code::try_again || code == Code::not_leader || code == Code::unavailable || code == Code::unknown_outcome ||
         code == Code::conflict || code == Code::wrong_range;
}

}  // namespace

Result<Claim> Claim::grant(Cluster& cluster) {
  const Instant asked = cluster.now();
  const auto lease = cluster.meta().grant(claim_ms);
  if (!lease) return std::unexpected(lease.error());
  return Claim{cluster, *lease, asked + claim_renewal};
}

Result<Claim> Claim::take_drain(Cluster& cluster, NodeId node) {
  auto claim = grant(cluster);
  if (!claim) return claim;
  const auto put = cluster.meta().txn({}, {{drain_claim_prefix + proto::meta_id(node.value), cluster.name(), {}, claim->lease_}});
  if (!put) return std::unexpected(put.error());
  return claim;
}

Result<Claim> Claim::take(Cluster& cluster, RangeId range) {
  env::Meta& meta = cluster.meta();
  auto claim = grant(cluster);
  if (!claim) return claim;
  const Bytes key = claim_prefix + proto::meta_id(range.value);
  for (const Instant deadline = cluster.now() + claim_patience;;) {
    const auto taken = meta.txn({{key, Revision{}}}, {{key, cluster.name(), {}, claim->lease_}});
    if (!taken) return std::unexpected(taken.error());
    if (taken->succeeded) return claim;
    const auto holder = meta.range(key, {});
    if (!holder) return std::unexpected(holder.error());
    if (cluster.now() >= deadline && !holder->entries.empty()) {
      return fail(Code::try_again, fmt::format("the replicas of range {} are being changed by {}", range.value, holder->entries.front().value),
                  "try again when it is done");
    }
    if (auto waited = cluster.pause(claim_pause); !waited) return std::unexpected(waited.error());
    if (auto kept = claim->keep(); !kept) return std::unexpected(kept.error());
  }
}

Claim::~Claim() {
  if (lease_) (void)cluster_.meta().revoke(lease_);
}

Result<void> Claim::keep() {
  if (cluster_.now() < renew_at_) return {};
  renew_at_ = cluster_.now() + claim_renewal;
  return cluster_.meta().keep_alive(lease_);
}

Result<policy::RangeState> Driver::look(RangeId range) {
  if (auto looked = survey_.look({range}); !looked) return std::unexpected(looked.error());
  return survey_.range(range);
}

/// What is waited for then may never come.
std::optional<policy::StoreState> Driver::stuck_target(const policy::ReplicaGoal& goal) const {
  for (const auto& store : survey_.stores()) {
    if ((store.full || !store.answers) && std::ranges::find(goal.present, store.place) != goal.present.end()) return store;
  }
  return std::nullopt;
}

Result<policy::RangeState> Driver::drive(RangeId range, const Choose& choose) {
  auto claim = Claim::take(cluster_, range);
  if (!claim) return std::unexpected(claim.error());
  auto state = look(range);
  for (const Instant elected = cluster_.now() + election_time; !state; state = look(range)) {
    if (!is_passing(state.error().code) || cluster_.now() >= elected || cluster_.ending()) return state;
    if (auto kept = claim->keep(); !kept) return std::unexpected(kept.error());
  }
  if (auto kept = claim->keep(); !kept) return std::unexpected(kept.error());  // `choose` may store its choice
  const auto goal = choose(*state, survey_);
  if (!goal) return std::unexpected(goal.error());
  std::string waits_for = "for a leader";
  std::optional<Instant> refused_since;
  Instant targets_seen = cluster_.now();
  for (const Instant deadline = cluster_.now() + patience_; cluster_.now() < deadline && !cluster_.ending();
       state = look(range)) {
    if (auto kept = claim->keep(); !kept) return std::unexpected(kept.error());
    if (state) {
      const auto step = policy::next_step(*state, *goal);
      if (std::holds_alternative<policy::Reached>(step)) return state;
      if (const auto* wait = std::get_if<policy::Wait>(&step)) {
        waits_for = wait->what_for;
        const auto stuck = stuck_target(*goal);
        if (!stuck) targets_seen = cluster_.now();
        else if (stuck->full || cluster_.now() - targets_seen >= silence_max_) return std::unexpected(policy::refusal(*stuck));
      }
      const auto taken = take(step);
      if (taken || is_passing(taken.error().code)) {
        refused_since.reset();
      } else if (cluster_.now() - *(refused_since = refused_since.value_or(cluster_.now())) >= refusal_time) {
        return std::unexpected(taken.error());
      }
    } else if (!is_passing(state.error().code)) {
      return state;
    }
    if (waits_) waits_(range, state ? waits_for : "for a leader");
  }
  return fail(Code::try_again, fmt::format("range {} still waits {}", range.value, waits_for), "run the command again to continue");
}

Result<policy::RangeState> Driver::lead(RangeId range, ReplicaId replica, std::optional<proto::Epoch> epoch) {
  auto state = look(range);
  for (const Instant deadline = cluster_.now() + patience_; cluster_.now() < deadline && !cluster_.ending();
       state = look(range)) {
    if (state && state->leader == replica) return state;
    if (state) {
      const auto sent = take(proto::LeadRequest{range, state->range.span.start, replica, epoch});
      const bool outdated = !sent && epoch && sent.error().code == Code::conflict;
      if (!sent && (outdated || !is_passing(sent.error().code))) return std::unexpected(sent.error());
    }
  }
  return fail(Code::try_again, fmt::format("leadership of range {} stays where it is", range.value), "see that the node answers, and try again");
}

Result<void> Driver::take(const policy::Step& step) {
  return std::visit(Overloaded{[&](const proto::ChangeReplicasRequest& r) { return send(r, r.start); },
                 [&](const proto::LeadRequest& r) { return send(r, r.start); }, [](const auto&) { return Result<void>{}; }},
      step);
}

/// Once: what comes next follows from what the range is then.
Result<void> Driver::send(const proto::RangeRequestBody& body, const Bytes& start) {
  auto reply = cluster_.send(start, body, 0, cluster_.now() + cluster_.patience());
  if (!reply) return std::unexpected(reply.error());
  if (auto* error = std::get_if<Error>(&*reply)) return std::unexpected(std::move(*error));
  return {};
}

}  // namespace ddb::keeper
