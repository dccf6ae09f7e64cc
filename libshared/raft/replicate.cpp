// A leader's log: proposals, what is sent to whom, and what is committed (thesis 3.5, 3.6.2, 10.2).
#include "raft/core.hpp"

namespace ddb::raft {

namespace {

/// A larger entry is not sent before it is known that the follower takes it: a probe is repeated with each heartbeat that is answered first.
constexpr size_t probe_bytes_max = 1 << 20;
// B3: so much is worth a sync and a message of its own.
constexpr uint64_t gathered_entries_max = 4;
constexpr size_t gathered_bytes_max = 32 << 10;
constexpr uint64_t trailed_entries_max = 256;  // B4: a follower that lacks more is catching up

/// B4: the groups of a store share its clock, so their appends to a trailing store share a message and a sync.
Instant next_multiple(Instant after, Duration period) {
  return period == Duration::zero() ? after : after + (period - after.time_since_epoch() % period);
}

}  // namespace

Result<LogIndex> Raft::Impl::propose(EntryKind kind, Bytes data, Instant now) {
  advance(now);
  if (!lead_) return fail(Code::not_leader, "this replica does not lead");
  if (handing_over()) return fail(Code::try_again, "leadership is being handed over");
  const size_t size = data.size() + entry_overhead;
  if (lead_->uncommitted_bytes > 0 && lead_->uncommitted_bytes + size > options_.uncommitted_bytes_max)
    return fail(Code::try_again, "too many bytes wait for a quorum");
  return append_own(kind, std::move(data));
}

LogIndex Raft::Impl::append_own(proto::EntryKind kind, Bytes data) {
  const LogIndex index = log_.last().index.next();
  log_.append({.term = hard_.term, .index = index, .kind = kind, .data = std::move(data)});
  lead_->uncommitted_bytes += size_of(log_.at(index));
  lead_->gathered_bytes += size_of(log_.at(index));
  if (size_of(log_.at(index)) >= gathered_bytes_max) lead_->large = index;
  lead_->replicate = true;
  note_effort(size_of(log_.at(index)));
  return index;
}

/// B3: new entries are neither written nor sent yet.
bool Raft::Impl::gathers() const {
  if (!lead_ || hard_.commit >= handed_index_ || now_ >= lead_->gather_until) return false;
  const LogIndex last = log_.last().index;
  return handed_index_ < last && last < handed_index_.plus(gathered_entries_max) && lead_->gathered_bytes < gathered_bytes_max;
}

/// B5. Where commits are slow, a request that comes meanwhile would lose too much.
void Raft::Impl::defer() {
  if (!lead_ || !lead_->quick || lead_->gathered_bytes >= gathered_bytes_max) return;
  const LogIndex last = log_.last().index;
  const bool is_first = last.prev() == handed_index_;
  if (is_first) lead_->defer_until = now_ + options_.defer_max;
  if (is_first || last.prev() == lead_->deferred) lead_->deferred = last;
}

void Raft::Impl::hurry() {
  if (lead_) lead_->deferred = {};
}

bool Raft::Impl::defers() const {
  return lead_ && lead_->deferred > handed_index_ && lead_->deferred == log_.last().index && now_ < lead_->defer_until && !lead_->transferee;
}

/// Called by take(), when it has handed out entries.
void Raft::Impl::begin_gathering() {
  lead_->gathered_bytes = 0;
  if (lead_->quick) lead_->gather_until = now_ + options_.gather_max;
  if (lead_->timed) return;
  lead_->timed = handed_index_;
  lead_->timed_at = now_;
}

// Called by take(): all that was proposed since the last call travels together.
void Raft::Impl::replicate() {
  if (!std::exchange(lead_->replicate, false)) return;
  if (lead_->awaited <= hard_.commit) {
    lead_->awaited = log_.last().index;
    lead_->awaited_at = now_;
  }
  lead_->trail_until.reset();
  bool trailed = false;
  for (Follower& follower : lead_->followers) {
    const bool trails = may_send(follower) && may_trail(follower);
    if (const Instant due = trails ? trail_deadline(follower) : now_; now_ < due) {
      lead_->trail_until = std::min(due, lead_->trail_until.value_or(due));
      continue;
    }
    trailed = trailed || trails;
    while (may_send(follower)) send_append(follower);
    if (options_.prompt_commits || follower.commit_told < lead_->urgent) tell_commit(follower);
  }
  if (trailed) lead_->trailed_at = now_;
}

void Raft::Impl::hurry_followers() {
  if (!lead_) return;
  hurry();
  lead_->urgent = hard_.commit;
  lead_->replicate = true;
}

void Raft::Impl::spare(std::vector<ReplicaId> members) {
  if (members == without_room_) return;
  without_room_ = std::move(members);
  if (lead_) lead_->replicate = true;
}

/// A7. What it would be sent it could not keep.
bool Raft::Impl::is_spared(const Follower& follower) const {
  const auto has_room = [&](ReplicaId member) { return std::ranges::find(without_room_, member) == without_room_.end(); };
  if (has_room(follower.id) || lead_->transferee == follower.id) return false;
  return quorum_value(configs_.latest(), [&](ReplicaId voter) {
    const Follower* other = voter == id() ? nullptr : find(voter);
    return uint64_t{voter == id() || (other != nullptr && has_room(voter) && is_active(*other))};
  }) != 0;
}

bool Raft::Impl::may_send(const Follower& follower) const {
  if (follower.fence || (!without_room_.empty() && is_spared(follower))) return false;
  switch (follower.state) {
    case Follower::State::probe: return !follower.paused && follower.match < log_.last().index;
    case Follower::State::replicate:
      return follower.nudge || (follower.next <= log_.last().index && has_room(follower.inflight));
    case Follower::State::snapshot: return follower.nudge;
  }
  return false;
}

/// Enough others are ahead of it to commit whatever it lacks. One of them that hangs is soon behind it, and then trails itself.
bool Raft::Impl::may_trail(const Follower& follower) const {
  const Config& config = configs_.latest();
  if (options_.trail_interval == Duration::zero() || lead_->transferee == follower.id) return false;
  if (is_joint(config) || !votes_here()) return false;
  const auto ahead = std::ranges::count_if(lead_->followers, [&](const Follower& other) {
    return other.state == Follower::State::replicate && is_voter(config, other.id) &&
           std::pair{other.match, follower.id} > std::pair{follower.match, other.id};
  });
  return static_cast<size_t>(ahead) >= config.voters.size() / 2;
}

/// B4.
Instant Raft::Impl::trail_deadline(const Follower& follower) const {
  const Instant soon = lead_->trailed_at + options_.trail_interval;
  const bool keeps_up = follower.state == Follower::State::replicate && !follower.nudge && follower.commit_told >= lead_->urgent &&
                        follower.next > lead_->large && follower.next.plus(trailed_entries_max) > log_.last().index;
  if (!keeps_up) return soon;
  const Instant late = std::max(soon, next_multiple(lead_->trailed_at, options_.trail_max));
  return lead_->awaited > hard_.commit ? std::clamp(lead_->awaited_at + options_.trail_interval, soon, late) : late;
}

bool Raft::Impl::has_room(const Inflight& inflight) const {
  return inflight.count() < options_.inflight_messages_max && inflight.bytes() < options_.inflight_bytes_max;
}

void Raft::Impl::send_append(Follower& follower) {
  if (follower.state == Follower::State::snapshot) return ask_for_snapshot(follower);
  const LogIndex prev = follower.next.prev();
  if (prev < log_.base().index) return want_snapshot(follower);

  proto::AppendEntries append{
      .prev = {prev, log_.term_at(prev)}, .commit = hard_.commit, .round = lead_->round, .entries = {}};
  const bool too_much = follower.state == Follower::State::probe && follower.next <= log_.last().index &&
                        size_of(log_.at(follower.next)) > probe_bytes_max;
  if (has_room(follower.inflight) && !too_much) append.entries = log_.copy(follower.next, options_.append_bytes_max);
  const LogIndex sent = prev.plus(append.entries.size());

  follower.nudge = false;
  follower.append_round = lead_->round;
  if (follower.state == Follower::State::probe) {
    follower.paused = true;
  } else {
    if (!append.entries.empty()) follower.inflight.add(sent, size_of(append.entries));
    follower.next = sent.next();
    follower.commit_told = std::max(follower.commit_told, std::min(hard_.commit, sent));
  }
  send(follower.id, std::move(append));
}

// By a heartbeat that asks for no answer, unless an append has told it.
void Raft::Impl::tell_commit(Follower& follower) {
  const LogIndex known = std::min(hard_.commit, follower.match);
  if (follower.state != Follower::State::replicate || known <= follower.commit_told) return;
  follower.commit_told = known;
  send(follower.id, proto::Heartbeat{.commit = known, .round = 0});
}

void Raft::Impl::on(const RaftMessage& m, const proto::AppendEntriesReply& reply) {
  Follower* follower = find(m.from);
  if (!follower || follower->fence) return;
  if (reply.rejected && proves_loss(*follower, reply)) return fence_off(*follower);
  on_round_answered(*follower, reply.round);
  if (reply.rejected) {
    on_rejected(*follower, reply);
  } else if (reply.match <= log_.last().index) {
    on_accepted(*follower, reply.match);
  }
}

void Raft::Impl::on_accepted(Follower& follower, LogIndex match) {
  lead_->replicate = true;
  follower.inflight.free_to(match);
  if (match > follower.match) follower.match_round = lead_->round;
  follower.match = std::max(follower.match, match);
  follower.next = std::max(follower.next, follower.match.next());
  const bool arrived = follower.state == Follower::State::snapshot && follower.match >= follower.snapshot;
  if (follower.state == Follower::State::probe || arrived) follower.to_replicate();
  maybe_commit();  // may end the leadership
  if (lead_) maybe_finish_transfer();
}

void Raft::Impl::on_rejected(Follower& follower, const proto::AppendEntriesReply& reply) {
  const LogIndex refused = reply.match;
  switch (follower.state) {
    case Follower::State::replicate:
      if (refused <= follower.match) return;  // late
      follower.to_probe();
      break;
    case Follower::State::probe: {
      if (refused != follower.next.prev() || refused <= follower.match) return;  // late
      // Never below a match, and always lower than what was refused.
      const LogIndex agreement = log_.agreement(std::min(reply.hint.index, refused.prev()), reply.hint.term);
      follower.next = std::max(agreement.next(), follower.match.next());
      follower.paused = false;
      break;
    }
    case Follower::State::snapshot:
      if (reply.hint.index < follower.snapshot) return;  // still on its way
      follower.to_probe();  // it has arrived, but the log was compacted further meanwhile
      break;
  }
  lead_->replicate = true;
}

void Raft::Impl::on(const RaftMessage& m, const proto::HeartbeatReply& reply) {
  Follower* follower = find(m.from);
  if (!follower || follower->fence) return;
  on_round_answered(*follower, reply.round);
  // It is there, and this heartbeat was sent after the last append: what is still missing may have been lost.
  if (reply.round <= follower->append_round || follower->match == log_.last().index) return;
  follower->paused = false;
  follower->nudge = follower->state != Follower::State::probe;
  lead_->replicate = true;
}

void Raft::Impl::unreachable(ReplicaId peer) {
  Follower* follower = find(peer);
  if (follower && follower->state == Follower::State::replicate) follower->to_probe();
}

// Counts this member by its durable entries only (B2, thesis 10.2.1), and entries of its own term only: an
// earlier one on a majority can still be overwritten (paper 5.4.2, figure 8).
void Raft::Impl::maybe_commit() {
  readmit_fenced();
  const LogIndex reached{quorum_value(configs_.latest(), [&](ReplicaId voter) {
    if (voter == id()) return DDB_KEEPS("B2.leader") ? durable_.value : log_.last().index.value;
    const Follower* follower = find(voter);
    return follower ? follower->match.value : 0;
  })};
  if (reached <= hard_.commit) return;
  if (!DDB_KEEPS("raft.own-term") || log_.term_at(reached) == hard_.term) advance_commit(reached);
}

void Raft::Impl::advance_commit(LogIndex index) {
  const bool first = hard_.commit < lead_->own;
  for (LogIndex i = hard_.commit.next(); i <= index; i = i.next()) lead_->uncommitted_bytes -= size_of(log_.at(i));
  hard_.commit = index;
  if (lead_->timed && lead_->timed <= index) {
    lead_->timed = {};
    lead_->quick = now_ - lead_->timed_at < options_.gather_max;
  }
  lead_->replicate = true;
  if (first) release_postponed_reads();
  leave_joint_when_due();
  step_down_when_removed();
}

Follower* Raft::Impl::find(ReplicaId peer) {
  if (!lead_) return nullptr;
  for (Follower& follower : lead_->followers)
    if (follower.id == peer) return &follower;
  return nullptr;
}

bool Raft::Impl::is_idle() const {
  return lead_ && applied_ == log_.last().index && !lead_->transferee && lead_->reads.empty() && !has_effects();
}

bool Raft::Impl::at_rest(const std::vector<ReplicaId>& without) const {
  const LogIndex last = log_.last().index;
  if (!is_idle() || durable_ != last || is_joint(configs_.latest())) return false;
  const auto counts = [&](ReplicaId member) { return std::ranges::find(without, member) == without.end(); };
  // A leader that no quorum answers must stay awake to step down: followers that still hear its store would elect nobody (L4).
  const auto answers = [&](ReplicaId voter) { return voter == id() || is_active(*find(voter)) || !DDB_KEEPS("L4.quorum"); };
  if (quorum_value(configs_.latest(), [&](ReplicaId voter) { return uint64_t{counts(voter) && answers(voter)}; }) == 0) return false;
  return std::ranges::all_of(lead_->followers, [&](const Follower& follower) {
    return !counts(follower.id) || follower.match == last;
  });
}

std::vector<Raft::Progress> Raft::Impl::progress() const {
  std::vector<Progress> out;
  if (!lead_) return out;
  for (const Follower& follower : lead_->followers) {
    out.push_back({.id = follower.id,
                   .match = follower.match,
                   .next = follower.next,
                   .snapshot = follower.state == Follower::State::snapshot,
                   .active = is_active(follower),
                   .learner = !is_voter(configs_.latest(), follower.id)});
  }
  return out;
}

}  // namespace ddb::raft
