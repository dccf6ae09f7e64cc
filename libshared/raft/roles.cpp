// Time, terms and roles: which message settles which term, and what begins and ends with a role.
#include "codec/archive.hpp"
#include "raft/core.hpp"

namespace ddb::raft {
namespace {

constexpr int backoff_max = 8;  // SK7, in election timeouts
constexpr int postponements_max = 8;  // Q7

Config decode_config(const Entry& entry) {
  const auto change = codec::decode<ConfigChange>(entry.data);
  DDB_ASSERT(change.has_value());  // ours was encoded, a peer's checked before it was appended
  return change->config;
}

// Granted in advance for a term that nobody has entered yet: it settles nothing.
bool is_prospective(const RaftMessage& m) {
  if (const auto* request = std::get_if<proto::RequestVote>(&m.body)) return request->pre;
  if (const auto* reply = std::get_if<proto::RequestVoteReply>(&m.body)) return reply->pre && reply->granted;
  return false;
}

}  // namespace

Raft::Impl::Impl(const Options& options, Initial initial, Instant now)
    : options_{options},
      random_{options.seed},
      now_{now},
      hard_{initial.hard},
      log_{initial.base},
      configs_{initial.base.index, std::move(initial.config)},
      applied_{std::max(initial.applied, initial.base.index)} {
  DDB_ASSERT(options.id);
  DDB_ASSERT(options.heartbeat_interval * 2 <= options.election_timeout);
  DDB_ASSERT(options.clock_drift_max < options.election_timeout);
  for (Entry& entry : initial.entries) {
    if (entry.kind == proto::EntryKind::config) configs_.append(entry.index, decode_config(entry));
    log_.append(std::move(entry));
  }
  hard_.commit = std::max(hard_.commit, applied_);
  DDB_ASSERT(hard_.commit <= log_.last().index);
  DDB_ASSERT(hard_.term >= log_.last().term || !log_.last().index);
  synced_ = handed_ = hard_;
  durable_ = handed_index_ = log_.last().index;

  // L1: in the life before, we may have answered a leader that still relies on it. If we vote alone, and in the
  // last term we knew voted for ourselves, there is none: we answered nobody in that term, earlier leaders'
  // leases had ended when we entered it, and no later one can have been elected without us.
  const bool alone = votes_alone() && hard_.vote == id();
  if (initial.restarted && !alone) silent_until_ = now + options_.election_timeout;
  change_role(Role::follower);
}

void Raft::Impl::advance(Instant now) {
  DDB_ASSERT(now >= now_);
  // SK7: the timer stops while our vote is being synced, and others get twice that time for theirs.
  if (is_syncing_vote() && DDB_KEEPS("SK7.sync"))
    election_deadline_ = std::min(election_deadline_ + 3 * (now - now_), now + backoff_max * options_.election_timeout);
  now_ = now;
  if (lead_ && lead_->trail_until && now >= *lead_->trail_until) lead_->replicate = true;
}

void Raft::Impl::tick(Instant now) {
  advance(now);
  if (now < next_deadline()) return;
  if (!lead_) return start_election();

  if (lead_->transferee && now >= lead_->transfer_deadline) abort_transfer();
  if (now < lead_->heartbeat_due) return;
  // A leader that a quorum does not answer must not go on as if it led (thesis 6.2).
  if (options_.check_quorum && std::max(quorum_contact(now), lead_->since) + patience() <= now) return become_follower(hard_.term, ReplicaId{});
  beat();
}

void Raft::Impl::forgive(Duration late, Instant now) {
  advance(now);
  if (lead_) {
    lead_->since = std::min(now, std::max(quorum_contact(now), lead_->since) + late);
  } else if (postponements_ < postponements_max || !DDB_KEEPS("Q7")) {
    ++postponements_;
    election_deadline_ += late;
  }
}

/// While entries of megabytes come, members have more to do than to answer: each has to be copied, checked and written, and heartbeats
/// wait behind it.
void Raft::Impl::note_effort(size_t bytes) {
  constexpr size_t large = 1 << 20;
  constexpr size_t bytes_per_ms = 16 << 10;
  constexpr Duration effort_max = std::chrono::seconds{4};
  constexpr Duration remembered = std::chrono::seconds{10};  // more will come
  if (bytes < large) return;
  const Duration effort = std::min<Duration>(std::chrono::milliseconds{bytes / bytes_per_ms}, effort_max);
  effort_ = now_ < effort_until_ ? std::max(effort_, effort) : effort;
  effort_until_ = now_ + remembered;
}

/// How long the silence of others means nothing.
Duration Raft::Impl::patience() const { return options_.election_timeout + (now_ < effort_until_ ? effort_ : Duration{}); }

void Raft::Impl::wake(Instant now) {
  advance(now);
  if (!lead_) {
    arm_election_timer();
    return hasten_old_leader();
  }
  lead_->since = now;  // a quorum has an election timeout to answer
  lead_->heartbeat_due = now;
}

void Raft::Impl::postpone_heartbeats(Instant due) {
  DDB_ASSERT(lead_);
  lead_->heartbeat_due = std::clamp(due, now_, now_ + options_.heartbeat_interval);
}

/// The random part of the timer stays, or the members of all groups would campaign at the same moment.
void Raft::Impl::backdate_timer(Instant since) {
  const Instant free = std::max({now_, heard_ + options_.election_timeout, silent_until_, since + options_.election_timeout});
  const Instant earlier = election_deadline_ - (now_ + options_.election_timeout - free);
  if (earlier > free) election_deadline_ = earlier;
}

/// Who was elected last, for all it knows, is the one to begin after everybody was restarted: one of them, and at once (Q3).
void Raft::Impl::hasten_old_leader() {
  const bool heard_nobody = silent_until_ != Instant::min() && !leader_;
  if (heard_nobody && !hesitates_ && hard_.vote == id() && DDB_KEEPS("Q3.old-leader"))
    election_deadline_ = std::max(now_, silent_until_ + options_.heartbeat_interval);  // the others may be a little younger
}

Instant Raft::Impl::next_deadline() const {
  if (!lead_) return may_lead() ? election_deadline_ : Instant::max();
  Instant due = lead_->heartbeat_due;
  if (lead_->transferee) due = std::min(due, lead_->transfer_deadline);
  if (defers()) return std::min(due, lead_->defer_until);
  if (lead_->trail_until) due = std::min(due, *lead_->trail_until);
  if (gathers()) due = std::min(due, lead_->gather_until);
  return due;
}

void Raft::Impl::step(RaftMessage m, Instant now) {
  advance(now);
  if (m.to != id() || m.from == id() || !m.from) return;
  if (unheard(m)) return;
  if (m.term > hard_.term && !is_prospective(m)) become_follower(m.term, ReplicaId{});
  if (m.term < hard_.term) return refuse_stale(m);
  std::visit([&](auto& body) { on(m, body); }, m.body);
}

// A leader or candidate of an old term learns of ours, or it would never rejoin (etcd issue 8243).
void Raft::Impl::refuse_stale(const RaftMessage& m) {
  if (const auto* request = std::get_if<proto::RequestVote>(&m.body)) {
    send(m.from, proto::RequestVoteReply{.pre = request->pre, .granted = false});
  } else if (std::holds_alternative<proto::AppendEntries>(m.body) ||
             std::holds_alternative<proto::Heartbeat>(m.body)) {
    send(m.from, proto::AppendEntriesReply{.rejected = true, .match = {}, .hint = {}});
  } else if (const auto* snapshot = std::get_if<proto::InstallSnapshot>(&m.body)) {
    on(m, *snapshot);  // what was committed stays so in every later term
  }
}

bool Raft::Impl::follow(ReplicaId leader) {
  if (lead_) return false;
  if (role_ != Role::follower || leader_ != leader) become_follower(hard_.term, leader);
  heard_ = now_;
  candidacies_ = 0;
  if (std::exchange(campaigns_, 0) > 0) change_role(Role::follower);
  arm_election_timer();
  return true;
}

void Raft::Impl::become_follower(Term term, ReplicaId leader) {
  DDB_ASSERT(term >= hard_.term);
  if (term > hard_.term) {
    hard_.term = term;
    hard_.vote = ReplicaId{};
  }
  leader_ = leader;
  supporters_.clear();
  if (lead_) fail_reads();
  lead_.reset();
  if (role_ != Role::follower) change_role(Role::follower);
}

void Raft::Impl::become_leader() {
  DDB_ASSERT(role_ == Role::candidate);
  DDB_ASSERT(vote_synced());
  campaigns_ = candidacies_ = 0;
  is_in_doubt_ = false;
  forgot_at_.reset();
  supporters_.clear();
  change_role(Role::leader);
  leader_ = id();
  lead_ = Leadership{};
  lead_->own = log_.last().index.next();
  lead_->since = now_;
  for (LogIndex i = hard_.commit.next(); i < lead_->own; i = i.next())
    lead_->uncommitted_bytes += size_of(log_.at(i));
  rebuild_followers(lead_->own);
  append_own(proto::EntryKind::noop, {});
  beat();
}

// Timeouts are drawn anew on each change, or the same members would collide again (paper 5.2). Who has asked for votes in vain knows that
// the leader is silent, and not for the first time: he asks again sooner, and less and less so, for others may be slow. (Not where that
// raises terms.) The first time leaves out a heartbeat: others may have heard one more, and would not vote yet (L1).
void Raft::Impl::change_role(Role role) {
  role_ = role;
  votes_.clear();
  const Duration most = options_.election_timeout * 3 / 2;
  Duration least = options_.election_timeout + options_.heartbeat_interval;
  Duration spread = most - least;
  if (options_.pre_vote && campaigns_ > 0 && campaigns_ < 3) spread = least = options_.election_timeout / 8 * (1 << campaigns_);
  // SK7: a quorum would vote, and yet elections fail. Rivals need more time, and more distance.
  if (role == Role::candidate && candidacies_ > 2 && DDB_KEEPS("SK7.backoff"))
    spread = least = options_.election_timeout * (candidacies_ == 3 ? backoff_max / 4 : backoff_max / 2);
  election_timeout_ = least + Duration{static_cast<Duration::rep>(random_.below(static_cast<uint64_t>(spread.count())))};
  arm_election_timer();
}

void Raft::Impl::arm_election_timer() {
  postponements_ = 0;
  election_deadline_ = now_ + election_timeout_ + patience() - options_.election_timeout;
  // All others have asked for votes by then, those whose turn came late a second time.
  if (hesitates_ && DDB_KEEPS("A7.campaign")) election_deadline_ += 2 * options_.election_timeout;
  // Nobody else can be elected, so only what we owe to others (L1) is waited for. A candidate waits for its disk.
  if (role_ == Role::follower && votes_alone())
    election_deadline_ = std::max({now_, silent_until_, heard_ + options_.election_timeout});
}

bool Raft::Impl::votes_alone() const {
  const Config& config = configs_.latest();
  return config.voters == std::vector{id()} && !is_joint(config);
}

// Voters; and one whose removal may not be committed: it may be the only one that can get it committed (thesis 4.2.2).
bool Raft::Impl::may_lead() const {
  if ((stands_back_ && DDB_KEEPS("H1.campaign")) || abstains()) return false;
  const LogIndex changed = configs_.latest_index();
  return votes_here() || (changed > hard_.commit && is_voter(configs_.at(changed.prev()), id()));
}

}  // namespace ddb::raft
