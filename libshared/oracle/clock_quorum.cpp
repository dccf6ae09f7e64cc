#include "oracle/clock_quorum.hpp"

#include <algorithm>

#include "base/rule.hpp"
#include "oracle/timestamps.hpp"

namespace ddb::oracle {

namespace {

constexpr size_t member_votes_min = 3;  // with fewer, nodes vote too
constexpr Duration members_patience = std::chrono::seconds{1};
constexpr Duration nodes_patience = std::chrono::seconds{6};  // they report every 5 seconds
constexpr Duration reading_life = std::chrono::seconds{20};

int64_t monotonic_ms(Instant now) { return now.time_since_epoch() / std::chrono::milliseconds{1}; }

int64_t offset_of(uint64_t wall_ms, Instant now) {
  return static_cast<int64_t>(std::min(wall_ms, wall_millis_max)) - monotonic_ms(now);
}

/// A cluster on loopback addresses is a model of a real one, so there each process counts as a machine.
std::string machine_of(const std::string& address) {
  const std::string host = address.substr(0, address.rfind(':'));
  const bool is_local = host.starts_with("127.") || host == "localhost" || host == "[::1]" || host == "unix";
  return is_local || !DDB_KEEPS("CK1.machine") ? address : host;
}

}  // namespace

ClockQuorum::ClockQuorum(StoreId leader, uint64_t mark_ms, Instant now)
    : leader_{leader}, began_{now}, trusted_offset_ms_{offset_of(mark_ms, now)}, is_founding_{mark_ms == 0} {}

bool ClockQuorum::hear(StoreId store, uint64_t wall_ms, Instant now) {
  if (wall_ms == 0) return false;
  const Reading reading{offset_of(wall_ms, now), now};
  const auto [known, is_first] = readings_.try_emplace(store, reading);
  const bool has_stepped = !proto::clocks_agree(known->second.offset_ms, reading.offset_ms);
  if (has_stepped) stepped_at_ = now;
  known->second = reading;
  return is_first || has_stepped;
}

void ClockQuorum::count(const std::vector<ClockWitness>& witnesses, Instant now) {
  std::erase_if(readings_, [&](const auto& entry) { return now - entry.second.at > reading_life; });
  Ballots ballots = ballots_of(witnesses, false);
  const bool nodes_vote = ballots.size() < member_votes_min && DDB_KEEPS("CK1.nodes");
  if (nodes_vote) ballots = ballots_of(witnesses, true);
  const auto majority = find_majority(ballots);
  votes_ = ballots.size();
  has_majority_ = majority.has_value();
  trusted_offset_ms_ = majority.value_or(trusted_offset_ms_);

  const bool all_heard = std::ranges::all_of(witnesses, [&](const ClockWitness& one) { return has_heard(one.store); });
  if (all_heard || now - began_ >= nodes_patience) is_gathering_ = false;
  if (!is_decided_) decide(nodes_vote || is_founding_ ? nodes_patience : members_patience, now);

  clocks_.clear();
  for (const ClockWitness& one : witnesses) {
    if (has_heard(one.store)) clocks_.push_back({one.name, readings_.at(one.store).offset_ms - trusted_offset_ms_});
  }
}

ClockQuorum::Ballots ClockQuorum::ballots_of(const std::vector<ClockWitness>& witnesses, bool with_nodes) const {
  Ballots ballots;
  for (const ClockWitness& one : witnesses) {
    if (!one.is_voting_member && !with_nodes) continue;
    std::vector<Reading>& ballot = ballots[machine_of(one.address)];
    if (has_heard(one.store)) ballot.push_back(readings_.at(one.store));
  }
  return ballots;
}

bool ClockQuorum::is_majority(const Ballots& ballots, int64_t offset_ms) const {
  // Only readings since the last step count for a new time: two clocks that were false in turn are no majority.
  const bool is_new = !proto::clocks_agree(offset_ms, trusted_offset_ms_) && DDB_KEEPS("CK1.fresh");
  const auto agrees = [&](const Reading& reading) {
    return proto::clocks_agree(reading.offset_ms, offset_ms) && (!is_new || reading.at >= stepped_at_);
  };
  const auto ayes =
      std::ranges::count_if(ballots, [&](const auto& ballot) { return std::ranges::any_of(ballot.second, agrees); });
  return 2 * static_cast<size_t>(ayes) > ballots.size() || !DDB_KEEPS("CK1");
}

/// Prefers the leader's reading, which has not travelled.
std::optional<int64_t> ClockQuorum::find_majority(const Ballots& ballots) const {
  if (const auto own = readings_.find(leader_); own != readings_.end() && is_majority(ballots, own->second.offset_ms))
    return own->second.offset_ms;
  for (const auto& [machine, ballot] : ballots) {
    for (const Reading& reading : ballot)
      if (is_majority(ballots, reading.offset_ms)) return reading.offset_ms;
  }
  return std::nullopt;
}

/// CK2.
void ClockQuorum::decide(Duration patience, Instant now) {
  if (!has_heard(leader_)) return;
  const int64_t own = readings_.at(leader_).offset_ms;
  const bool needs_no_leap = !is_founding_ && proto::clocks_agree(own, trusted_offset_ms_);
  is_decided_ = has_majority_ || needs_no_leap || !is_gathering_ || now - began_ >= patience || !DDB_KEEPS("CK2");
  if (!is_decided_ || has_majority_ || !is_founding_) return;
  trusted_offset_ms_ = own;
  for (const auto& [store, reading] : readings_) trusted_offset_ms_ = std::min(trusted_offset_ms_, reading.offset_ms);
}

bool ClockQuorum::vouch(uint64_t wall_ms, Instant now) {
  const int64_t offset_ms = offset_of(wall_ms, now);
  const auto agrees = [&](const auto& entry) { return proto::clocks_agree(entry.second.offset_ms, offset_ms); };
  if (std::ranges::none_of(readings_, agrees) && DDB_KEEPS("CK3")) return false;
  trusted_offset_ms_ = offset_ms;
  return true;
}

uint64_t ClockQuorum::trusted(uint64_t own_ms, Instant now) const {
  const int64_t own = offset_of(own_ms, now);
  return static_cast<uint64_t>(monotonic_ms(now) + (proto::clocks_agree(own, trusted_offset_ms_) ? own : trusted_offset_ms_));
}

proto::ClusterTime ClockQuorum::status(Instant now) const {
  return {.trusted_ms = monotonic_ms(now) + trusted_offset_ms_,
          .has_majority = has_majority_,
          .is_gathering = is_gathering_,
          .clocks = clocks_};
}

}  // namespace ddb::oracle
