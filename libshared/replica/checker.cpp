#include "replica/checker.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "proto/collect.hpp"
#include "replica/judge.hpp"

namespace ddb::replica {

namespace {

constexpr int looks_per_interval = 10;
constexpr Duration pause = std::chrono::milliseconds{200};        // between checks that were due
constexpr Duration verdict_time = std::chrono::seconds{2};       // until it is proposed again

bool is_open(const Replica& replica) {
  const proto::Health* health = replica.health();
  return health != nullptr && replica.leads() && health->check && !health->concluded;
}

Timestamp plus(Timestamp ts, Duration length) {
  return Timestamp{ts.value + Timestamp::of(static_cast<uint64_t>(length / std::chrono::milliseconds{1}), 0).value};
}

std::vector<ReplicaId> members_of(const Replica& replica) {
  std::vector<ReplicaId> members;
  for (const auto& member : replica.descriptor().replicas) members.push_back(member.id);
  return members;
}

std::string name_of(const Replica& replica, ReplicaId id) {
  for (const auto& member : replica.descriptor().replicas) {
    if (member.id == id) return fmt::format("range {}: the replica on node {}", replica.range().value, member.node.value);
  }
  return fmt::format("range {}: replica {}", replica.range().value, id.value);
}

/// It cannot be at work on a check that it has yet to hear of, and that may wait for this one: who is damaged sends no snapshot.
bool has_entry(const Replica& replica, ReplicaId member, LogIndex index) {
  if (member == replica.id()) return true;
  const auto others = replica.raft().progress();
  const auto progress = std::ranges::find(others, member, &raft::Raft::Progress::id);
  return progress != others.end() && progress->match >= index;
}

}  // namespace

void Checker::want(RangeId range) {
  if (!wanted_.insert(range).second || wanted_.size() > 1) return;
  timestamps_.want([this](Timestamp now) { begin(now); });
}

size_t Checker::want(const std::vector<RangeId>& ranges) {
  size_t begun = 0;
  for (const auto& [range, replica] : replicas_) {
    const bool named = ranges.empty() || std::ranges::find(ranges, range) != ranges.end();
    if (!named || !replica->leads()) continue;
    want(range);
    ++begun;
  }
  return begun;
}

void Checker::begin(Timestamp now) {
  for (const RangeId range : std::exchange(wanted_, {})) {
    Replica* replica = replicas_.find(range);
    if (replica != nullptr && replica->leads() && !is_open(*replica)) replica->begin_check(now);
  }
}

void Checker::look_at(const Replica& replica) {
  if (!replica.damaged()) {
    told_damaged_.erase(replica.range());
  } else if (told_damaged_.insert(replica.range()).second) {
    warn(fmt::format("range {}: the replica here is damaged: it serves nobody, and votes on", replica.range().value));
  }
  const auto found = underway_.find(replica.range());
  if (!is_open(replica)) {
    if (found != underway_.end()) underway_.erase(found);
    if (replica.leads() && replica.met_damage()) want(replica.range());
    return;
  }
  const LogIndex check = replica.health()->check;
  if (found != underway_.end() && found->second.check == check) return;
  underway_[replica.range()] = {check, {}, {}, turn_.now, turn_.now};
}

/// The check names the replica here, which hands over then: a sound one makes the copy.
void Checker::copy_failed(const Replica& replica, ReplicaId to, const Error& error) {
  want(replica.range());
  if (std::exchange(told_uncopied_[replica.range()], replica.term()) == replica.term()) return;
  warn(fmt::format("{} gets no snapshot from here: {}", name_of(replica, to), error.message));
}

void Checker::scanned(uint64_t id, const Result<RowSum>& sum) {
  if (!sum && sum.error().code != Code::try_again) turn_.failed = sum.error();
  const auto answer = scanner_.scanned(id, sum);
  const Replica* replica = answer ? replicas_.find(answer->first) : nullptr;
  if (replica != nullptr) answered(*replica, replica->id(), answer->second);
}

void Checker::answered(const Replica& replica, ReplicaId from, const proto::CheckAnswer& answer) {
  const auto found = underway_.find(replica.range());
  if (found == underway_.end() || found->second.check != answer.index) return;
  Underway& check = found->second;
  check.heard[from] = turn_.now;
  if (!answer.done || !check.answers.emplace(from, answer).second) return;
  if (answer.damaged > 0) {
    warn(fmt::format("{} has {} damaged rows, the first at stored key {}", name_of(replica, from), answer.damaged,
                      to_hex(answer.first)));
  }
  if (is_complete(replica, check)) check.next_ask = turn_.now;
}

void Checker::tick() {
  for (auto at = underway_.begin(); at != underway_.end();) {
    Replica* replica = replicas_.find(at->first);
    if (replica == nullptr || !is_open(*replica)) {
      at = underway_.erase(at);
      continue;
    }
    if (turn_.now >= at->second.next_ask) ask(*replica, at->second);
    ++at;
  }
  look_for_due();
}

void Checker::ask(Replica& replica, Underway& check) {
  if (const auto own = scanner_.ask(replica, check.check); own.done) answered(replica, replica.id(), own);
  check.heard[replica.id()] = turn_.now;
  if (is_complete(replica, check)) {
    check.next_ask = turn_.now + verdict_time;
    next_look_ = std::min(next_look_, turn_.now + pause);
    return conclude(replica, check);
  }
  check.next_ask = turn_.now + ask_interval;
  for (const ReplicaId member : members_of(replica)) {
    if (member == replica.id() || check.answers.contains(member)) continue;
    outbox_.send(replica, member, proto::CheckQuestion{check.check});
  }
}

bool Checker::is_complete(const Replica& replica, const Underway& check) const {
  return std::ranges::all_of(members_of(replica), [&](ReplicaId member) {
    if (check.answers.contains(member)) return true;
    const auto heard = check.heard.find(member);
    const bool at_work = heard != check.heard.end() && has_entry(replica, member, check.check) && !replica.laggards().is_left_behind(member);
    return turn_.now - (at_work ? heard->second : check.begun) > patience;
  });
}

void Checker::conclude(Replica& replica, const Underway& check) {
  const auto judgement = judge(members_of(replica), replica.health()->damaged, check.answers);
  for (const ReplicaId damaged : judgement.damaged) {
    if (check.answers.at(damaged).damaged == 0) warn(name_of(replica, damaged) + " does not hold what the majority holds");
  }
  if (judgement.stopped) {
    warn(fmt::format("range {} stops: its replicas differ, and no majority agrees", replica.range().value));
  }
  replica.conclude_check(check.check, judgement.damaged, judgement.silent, judgement.stopped);
}

Instant Checker::due() const {
  Instant due = looking_ ? Instant::max() : next_look_;
  for (const auto& [range, check] : underway_) due = std::min(due, check.next_ask);
  return due;
}

/// One after the other, so that scans take a small part of what the store can do.
void Checker::look_for_due() {
  const Duration interval = std::min(interval_ / looks_per_interval, look_interval_max);
  if (next_look_ == Instant::min()) next_look_ = turn_.now + interval;
  if (looking_ || turn_.now < next_look_) return;
  next_look_ = turn_.now + interval;
  if (!underway_.empty()) return;
  looking_ = true;
  calls_.call(proto::MetaRangeRequest{proto::config_check_interval, {}},
              [this](const Result<proto::OracleReply>& reply) { read_interval(reply); });
}

void Checker::read_interval(const Result<proto::OracleReply>& reply) {
  looking_ = false;
  const auto* setting = reply ? std::get_if<env::MetaRange>(&*reply) : nullptr;
  if (setting == nullptr) return;
  interval_ = proto::read_check_interval(*setting).value_or(default_interval_);
  timestamps_.want([this](Timestamp now) {
    if (const Replica* replica = stalest(now)) want(replica->range());
  });
}

/// Of the ranges led here that have not been checked for the interval (one that stopped: for retry_stopped), the one whose last
/// check began first; null: there is none.
const Replica* Checker::stalest(Timestamp now) const {
  const Replica* found = nullptr;
  for (const auto& [range, replica] : replicas_) {
    const proto::Health* health = replica->health();
    if (health == nullptr || !replica->leads()) continue;
    const Duration wait = health->stopped ? std::min(interval_, retry_stopped) : interval_;
    if (health->checked_at && plus(health->checked_at, wait) > now) continue;
    if (found == nullptr || health->checked_at < found->health()->checked_at) found = replica.get();
  }
  return found;
}

}  // namespace ddb::replica
