#include "server/event_log.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/brief.hpp"

namespace ddb::server {

namespace {

constexpr Duration look_interval = std::chrono::milliseconds{250};
constexpr Duration look_interval_a_replica = std::chrono::microseconds{500};  // 1000 times the cost of polling one
constexpr Duration gather_time = std::chrono::seconds{2};                     // the elections after one loss
constexpr Duration leaderless_max = std::chrono::seconds{5};                  // longer than an election
constexpr Duration unheard_max = std::chrono::seconds{5};                     // of a new peer
constexpr Duration slow_write_min = std::chrono::seconds{1};
constexpr Duration slow_calm = std::chrono::minutes{1};  // without a slow write, before the disk counts as fast
constexpr Duration standstill_min = std::chrono::seconds{2};

}  // namespace

void EventLog::look(const replica::Store& core, Instant now) {
  if (now < next_look_) return;
  next_look_ = now + std::max(look_interval, static_cast<int64_t>(core.replicas().size()) * look_interval_a_replica);
  compare(core, now);
  if (now - gathered_since_ >= gather_time) tell_gathered();
}

void EventLog::finish(const replica::Store& core, Instant now) {
  compare(core, now);
  tell_gathered();
  next_look_ = Instant::max();
}

void EventLog::compare(const replica::Store& core, Instant now) {
  for (auto& [store, peer] : peers_) compare_peer(core.peers(), store, peer, now);  // first: a loss is the cause of elections
  compare_clock(core.regional_clock(), now);
  compare_health(core.vitals());
  ++looks_;
  for (const auto& [id, replica] : core.replicas()) {
    if (!replica->initialised()) continue;
    const auto [at, is_new] = ranges_.try_emplace(id);
    at->second.look = looks_;
    compare_rows(*replica, at->second, is_new, now);
    compare_leader(*replica, at->second, now);
    for (const proto::ReplicaInfo& member : replica->descriptor().replicas) {
      if (member.id == replica->id() || member.role == proto::ReplicaRole::removed) continue;
      Peer& peer = peers_[member.store];
      peer.who = who_is(member);
      peer.look = looks_;
    }
  }
  std::erase_if(ranges_, [&](const auto& at) {
    if (at.second.look != looks_) gather({Kind::dropped, 0}, at.first, now);
    return at.second.look != looks_;
  });
  std::erase_if(peers_, [&](const auto& at) { return at.second.look != looks_; });
  if (of_node_) compare_lease(core.has_lease(), now);
  compare_disk(now);
}

void EventLog::compare_rows(const replica::Replica& replica, Range& range, bool is_new, Instant now) {
  const bool whole = !replica.installing();
  const bool was_whole = std::exchange(range.whole, whole);
  if (looks_ == 1 && whole) return;  // unchanged since the last shutdown
  if (is_new && replica.begun() && whole) gather({Kind::split, 0}, replica.range(), now);
  else if (is_new || whole != was_whole) gather({whole ? Kind::built : Kind::building, 0}, replica.range(), now);
}

/// Only the new and the old leader log an election, so it appears twice in the cluster's logs, whatever the number of nodes.
void EventLog::compare_leader(const replica::Replica& replica, Range& range, Instant now) {
  const auto& members = replica.descriptor().replicas;
  const auto leader = std::ranges::find(members, replica.leader(), &proto::ReplicaInfo::id);
  if (leader == members.end()) {
    if (replica.leader() || !range.whole) return;  // the leader is not in the descriptor yet, or the replica is being built
    if (!range.leaderless_since) range.leaderless_since = now;
    if (now - *range.leaderless_since >= leaderless_max && !std::exchange(range.told_leaderless, true))
      gather({Kind::leaderless, 0}, replica.range(), now);
    return;
  }
  range.leaderless_since.reset();
  if (std::exchange(range.told_leaderless, false)) gather({Kind::led_again, 0}, replica.range(), now);
  const Who before = std::exchange(range.leader, who_is(*leader));
  const bool led = std::exchange(range.leads, leader->id == replica.id());
  const bool inherited = before == 0 && replica.begun();  // from the range that it was split off
  if (range.leads && !led && !inherited) gather({Kind::elected, before}, replica.range(), now);
  if (led && !range.leads) gather({Kind::deposed, range.leader}, replica.range(), now);
}

void EventLog::compare_peer(const replica::PeerWatch& watch, StoreId store, Peer& peer, Instant now) {
  const auto of_peer = [&](bool trouble, const char* what, const std::string& more = {}) {
    tell(trouble, fmt::format("event={} {}={}{}", what, of_node_ ? "node" : "oracle", peer.who, more));
  };
  if (watch.is_silent(store)) {
    if (!peer.silent_since) peer.silent_since = now;
    if ((peer.heard || now - *peer.silent_since >= unheard_max) && !std::exchange(peer.told_silent, true))
      of_peer(true, "peer_silent");
    return;
  }
  const Incarnation before = std::exchange(peer.incarnation, watch.incarnation_of(store));
  const bool restarted = std::exchange(peer.heard, true) && before != peer.incarnation;
  const Instant since = std::exchange(peer.silent_since, std::nullopt).value_or(now);
  if (std::exchange(peer.told_silent, false))
    of_peer(false, "peer_back", " after=" + brief_time(now - since) + (restarted ? " restarted=yes" : ""));
  else if (restarted) of_peer(false, "peer_restarted");
  const bool full = watch.space_of(store) != replica::Space::ample;
  if (std::exchange(peer.full, full) != full) of_peer(full, full ? "peer_disk_low" : "peer_disk_ok");
}

void EventLog::compare_lease(bool held, Instant now) {
  if (held && lease_lost_)
    tell(false, "event=lease_renewed after=" + brief_time(now - *std::exchange(lease_lost_, std::nullopt)));
  if (!held && had_lease_) {
    lease_lost_ = now;
    tell(true, "event=lease_lost reason=\"no oracle has renewed it\"");
  }
  had_lease_ = held;
}

/// The oracle's log tells why nobody has a grant.
void EventLog::compare_clock(const regional::Clock& clock, Instant now) {
  std::string obstacle = clock.obstacle(now);
  const bool uses = clock.is_watched() && obstacle.empty();
  if (uses && !used_clock_) tell(false, "event=clock_used");
  if (!obstacle.empty() && obstacle != clock_obstacle_) {
    const proto::ClockReport report = clock.report(now);
    const bool is_own_trouble = report.is_contradicted || !regional::is_usable(report);
    if (is_own_trouble || used_clock_) tell(is_own_trouble, "event=clock_unused reason=\"" + obstacle + "\"");
  }
  used_clock_ = uses;
  clock_obstacle_ = std::move(obstacle);
}

void EventLog::compare_health(const proto::Vitals& vitals) {
  if (std::exchange(ailment_, vitals.ailment) == vitals.ailment) return;
  if (ailment_ == proto::Ailment::none) return tell(false, "event=healthy");
  tell(true, fmt::format("event=sick cause={} sync={} peer_sync={} late={}", proto::ailment_name(ailment_),
                         brief_time(Duration{vitals.sync_us}), brief_time(Duration{vitals.peer_sync_us}),
                         brief_time(Duration{vitals.lateness_us})));
}

void EventLog::compare_disk(Instant now) {
  if (writing_since_ && now - *writing_since_ >= slow_write_min) return slow_write(now - *writing_since_, now);
  if (!slow_ || now - slow_->last < slow_calm) return;
  tell(false, fmt::format("event=disk_fast slow_writes={} slowest={} within={}", slow_->count, brief_time(slow_->slowest),
                          brief_time(slow_->last - slow_->since)));
  slow_.reset();
}

void EventLog::wrote(Instant now) {
  const Duration took = now - std::exchange(writing_since_, std::nullopt).value_or(now);
  if (took < slow_write_min) return;
  slow_write(took, now);
  ++slow_->count;
}

void EventLog::slow_write(Duration took, Instant now) {
  if (!slow_) {
    slow_ = SlowWrites{.since = now - took, .last = now};
    tell(true, "event=disk_slow write=" + brief_time(took));
  }
  slow_->last = now;
  slow_->slowest = std::max(slow_->slowest, took);
}

void EventLog::space(replica::Space left, uint64_t room, bool waits, Instant now) {
  if (waits) writing_since_.reset();  // the disk is not slow
  const replica::Space before = std::exchange(space_, left);
  if (left == before) return;
  if (before == replica::Space::ample) short_since_ = now;
  if (left == replica::Space::ample) tell(false, "event=disk_ok after=" + brief_time(now - short_since_));
  else tell(true, fmt::format("event={} free={}", left == replica::Space::low ? "disk_low" : "disk_full", brief_size(room)));
}

void EventLog::woke(Duration late) {
  if (late < standstill_min) return;
  writing_since_.reset();  // the write may have finished during the pause
  tell(true, "event=stood_still for=" + brief_time(late));
}

void EventLog::gather(Change change, RangeId range, Instant now) {
  if (gathered_.empty()) gathered_since_ = now;
  // Events are logged in the order of their kinds. Flush first if that would reorder the events of this range.
  const auto is_told_later = [&](const auto& at) { return at.first > change && at.second.contains(range); };
  if (std::ranges::any_of(gathered_, is_told_later)) {
    tell_gathered();
    gathered_since_ = now;
  }
  gathered_[change].insert(range);
}

/// Flushes pending events first, because they happened earlier.
void EventLog::tell(bool trouble, const std::string& line) {
  tell_gathered();
  tell_(trouble, line);
}

void EventLog::tell_gathered() {
  for (const auto& [change, ranges] : std::exchange(gathered_, {})) {
    const auto [kind, who] = change;
    std::string line;
    switch (kind) {
      case Kind::split: line = "event=split_off"; break;
      case Kind::building: line = "event=replica_building"; break;
      case Kind::built: line = "event=replica_built"; break;
      case Kind::dropped: line = "event=replica_dropped"; break;
      case Kind::deposed: line = fmt::format("event=deposed successor={}", who); break;
      case Kind::elected: line = who == 0 ? "event=elected" : fmt::format("event=elected predecessor={}", who); break;
      case Kind::leaderless: line = "event=no_leader for=" + brief_time(leaderless_max); break;
      case Kind::led_again: line = "event=leader_again"; break;
    }
    if (of_node_) line += fmt::format(" ranges={} ids={}", ranges.size(), brief_list(ranges));
    tell_(kind == Kind::leaderless, line);
  }
}

}  // namespace ddb::server
