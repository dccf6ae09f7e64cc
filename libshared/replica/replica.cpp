#include "replica/replica.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "base/assert.hpp"
#include "base/prefetch.hpp"
#include "base/rule.hpp"
#include "codec/archive.hpp"
#include "proto/replicas.hpp"
#include "raft/config.hpp"
#include "raft/log.hpp"
#include "raft/quorum.hpp"
#include "replica/handicap.hpp"

namespace ddb::replica {

namespace {

/// Members cannot change during a transfer, so one that fails is not repeated at once.
constexpr Duration make_way_pause = std::chrono::seconds{3};

/// F6: where a leader's message has one. Null: it is another message.
template <class Message>
auto promise_in(Message& message) -> decltype(&std::get<proto::Heartbeat>(message.body).closed) {
  if (auto* append = std::get_if<proto::AppendEntries>(&message.body)) return &append->closed;
  if (auto* heartbeat = std::get_if<proto::Heartbeat>(&message.body)) return &heartbeat->closed;
  return nullptr;
}

/// Where a replica begins, all is committed, and the term was reached: a flush may say so before the log does.
proto::HardState at_least(proto::HardState hard, const proto::Base& applied) {
  if (hard.term < applied.term) hard = {applied.term, {}, hard.commit};
  hard.commit = std::max(hard.commit, applied.index);
  return hard;
}

StoreId store_in(const proto::RangeDescriptor& descriptor, ReplicaId member) {
  const auto found = std::ranges::find(descriptor.replicas, member, &proto::ReplicaInfo::id);
  return found == descriptor.replicas.end() ? StoreId{} : found->store;
}

/// False if each quorum has a member that is silent, is fenced off (L6), or waits for a snapshot.
bool has_quorum_for_entries(const raft::Raft& leader) {
  const auto others = leader.progress();
  return raft::quorum_value(leader.config(), [&](ReplicaId voter) {
    const auto other = std::ranges::find(others, voter, &raft::Raft::Progress::id);
    return uint64_t{other == others.end() || (other->active && !other->snapshot && !leader.is_fenced(voter))};
  }) != 0;
}

/// Nullopt: it follows from the one before and the entry's configuration; or the entry is no change of one at all.
std::optional<proto::RangeDescriptor> descriptor_set_by(const proto::Entry& entry) {
  if (entry.kind != proto::EntryKind::config) return std::nullopt;
  const auto change = codec::decode<proto::ConfigChange>(entry.data);
  DDB_ASSERT(change);  // the log's checksum has passed: a malformed change is a bug
  if (change->payload.empty()) return std::nullopt;
  auto descriptor = codec::decode<proto::RangeDescriptor>(change->payload);
  DDB_ASSERT(descriptor);
  return std::move(*descriptor);
}

}  // namespace

Replica::Replica(ReplicaContext& context, RangeId range, const raft::Options& options, ReplicaRecord record,
                 raft::Initial initial, const MachineFactory& factory)
    : context_{context},
      range_{range},
      descriptor_{std::move(record.descriptor)},
      raft_{options, initial, context.now()},
      applied_term_{record.applied.term},
      proven_hard_{initial.hard},
      flushed_base_{record.base},
      flushed_applied_{record.applied.index},
      flushed_installing_{record.install.has_value()},
      active_{context.now()},
      heard_leader_{context.now()},
      load_{range.value, context.load_limits(), context.now(), context.load_step()} {
  machine_ = factory(*this);
  recovery_end_ = last_split_or_merge();
  if (record.install && record.install->awaited()) {
    lost_rows_ = record.install;
    apply_max_ = record.install->knows_applied() ? raft_.commit_index() : raft_.applied_index();
  } else if (record.install) {
    installer_.emplace(*record.install, spans());
  }
  machine_->loaded();
  follow_health();
}

Replica::~Replica() = default;

proto::ReplicaStatus Replica::status() const {
  proto::ReplicaStatus status;
  status.descriptor = descriptor_;
  status.replica = raft_.id();
  status.leader = raft_.leader();
  status.role = static_cast<uint8_t>(raft_.role());
  status.term = raft_.term();
  status.commit = raft_.commit_index();
  status.applied = raft_.applied_index();
  status.last = raft_.last().index;
  status.last_term = raft_.last().term;
  status.installing = installing();
  status.base = raft_.base().index;
  status.hash = machine_->hash();
  const auto size = machine_->size();
  status.rows = size.rows;
  status.versions = size.versions;
  status.bytes = size.bytes;
  status.threshold = machine_->threshold();
  if (const auto* health = machine_->health()) status.health = *health;
  if (const auto* by = frozen()) status.frozen = *by;
  status.holds_freeze = holds_freeze();
  status.requests_per_1000s = requests_.per_1000s(context_.now());
  return status;
}

proto::RangeFigures Replica::figures(Instant now) const {
  proto::RangeFigures figures;
  figures.descriptor = descriptor_;
  figures.replica = raft_.id();
  figures.leader = raft_.leader();
  const auto size = machine_->size();
  figures.rows = size.rows;
  figures.bytes = size.bytes;
  figures.requests_per_1000s = requests_.per_1000s(now);
  machine_->tell(figures);
  load_.tell(figures, now);
  return figures;
}

/// UP1. Who has not been heard of since this store was started may run any program that the cluster still lets in.
uint32_t Replica::level() const {
  const auto allowed = context_.cluster_level();
  uint32_t lowest = allowed.value_or(proto::program_level);
  for (const auto& member : descriptor_.replicas) lowest = std::min(lowest, context_.level_of(member.store).value_or(allowed.value_or(0)));
  return lowest;
}

StoreId Replica::store_of(ReplicaId member) const {
  if (const StoreId store = store_in(descriptor_, member)) return store;
  // N3: a configuration is in force once it is appended. Without the votes of those that it adds, it may never be applied.
  for (LogIndex i = raft_.last().index; i > raft_.applied_index() && DDB_KEEPS("N3.reach"); i = i.prev()) {
    const auto next = descriptor_set_by(raft_.entry(i));
    if (const StoreId store = next ? store_in(*next, member) : StoreId{}) return store;
  }
  const auto found = heard_from_.find(member);
  return found == heard_from_.end() ? StoreId{} : found->second;
}

void Replica::prefetch() const {
  prefetch_memory(this, static_cast<size_t>(reinterpret_cast<const char*>(&switch_) - reinterpret_cast<const char*>(this)));
  prefetch_memory(machine_.get());
  prefetch_memory(descriptor_.replicas.data());
  raft_.prefetch();
  machine_->prefetch(announced_);
}

void Replica::step(const proto::RaftMessage& message) {
  if (switching()) return;  // I4: what was checked must still hold at the switch; senders repeat
  raft_.step(message, context_.now());
  // Whoever leads by now: it holds for good.
  if (const proto::Closed* promise = promise_in(message)) closed_.hear(*promise, raft_.applied_index());
  follow_role();
}

void Replica::request(RequestToken from, BytesView body) {
  active_ = context_.now();
  requests_.count(context_.now());
  load_.asked(body.size(), context_.now());
  machine_->request(from, body);
}

bool Replica::answer_at_rest(RequestToken from, BytesView body) {
  constexpr size_t question_bytes_max = 64 << 10;  // larger ones write: the machine would decode them twice
  if (body.size() > question_bytes_max || !machine_->answer_at_rest(from, body)) return false;
  requests_.count(context_.now());
  load_.asked(body.size(), context_.now());
  return true;
}

/// F5. The lease is looked at now that a higher timestamp has been given: who leads later begins above that (L2). All that was
/// evaluated is in the log.
void Replica::close(Timestamp ts, Timestamp fresh) {
  if (!announced_) return;
  const bool leased = lease_valid() || !DDB_KEEPS("F5.lease");
  if (leased && machine_->close(ts)) {
    promise_ = {ts, DDB_KEEPS("F5.index") ? raft_.last().index : raft_.applied_index()};
    closed_.hear(promise_, raft_.applied_index());
  }
  machine_->look_ahead(fresh, leased);
}

std::optional<uint32_t> Replica::level_of(ReplicaId member) const {
  const StoreId store = store_of(member);
  return store ? context_.level_of(store) : std::nullopt;
}

Incarnation Replica::incarnation_of(ReplicaId member) const {
  const StoreId store = store_of(member);
  return store ? context_.incarnation_of(store) : Incarnation{};
}

std::optional<Timestamp> Replica::closed() const {
  if (installing() || (DDB_KEEPS("D5") && !context_.store_lease_valid())) return std::nullopt;
  const Timestamp closed = closed_.at(raft_.applied_index());
  return quiesced_ ? std::max(closed, context_.closed_at_rest(*this)) : closed;
}

void Replica::add_promise(std::vector<proto::RaftMessage>& messages) const {
  if (!promise_.ts) return;
  for (auto& message : messages) {
    if (proto::Closed* place = promise_in(message)) *place = promise_;
  }
}

void Replica::reply(RequestToken to, Bytes body) {
  load_.answered(body.size(), context_.now());
  context_.reply(to, std::move(body));
}

void Replica::reply_when_past(RequestToken to, Bytes body, Timestamp ts) {
  load_.answered(body.size(), context_.now());
  context_.reply_when_past(to, std::move(body), ts);
}

void Replica::closed(ConnectionId connection) { machine_->connection_closed(connection); }

void Replica::tick() {
  raft_.hesitate(should_make_way());
  if (led_term_) raft_.spare(laggards().spared());
  if (!quiesced_) {
    if (!switching()) raft_.tick(context_.now());
    follow_role();
  } else if (!confirmed_.empty()) {
    context_.touch(*this);  // D5: that waits for the store's lease alone
  }
  if (damaged_ || lost_rows_) transfer_away();
  if (!announced_) return;
  release_removed();
  machine_->tick();
}

void Replica::timestamp(uint64_t leadership, uint64_t cookie, Timestamp ts) {
  const bool asked_in_term = leadership == leadership_ || !DDB_KEEPS("L2.asked");
  if (asked_in_term && announced_) machine_->timestamp(cookie, ts);
}

void Replica::synced(BatchNumber batch) {
  raft_.synced(std::min(batch, gathered_));  // later ones hold nothing of this replica
  const auto end = std::find_if(unproven_hard_.begin(), unproven_hard_.end(),
                                [&](const PendingHardState& pending) { return pending.batch > batch; });
  if (end != unproven_hard_.begin()) proven_hard_ = std::prev(end)->hard;
  unproven_hard_.erase(unproven_hard_.begin(), end);
  follow_role();
}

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

void Replica::bow_out() {
  if (led_term_) resign();
}

void Replica::wake() {
  active_ = context_.now();
  if (!std::exchange(quiesced_, false)) return;
  heard_leader_ = context_.now();
  raft_.hesitate(should_make_way());
  raft_.wake(context_.now());
  context_.touch(*this);
}

std::optional<proto::Rest> Replica::restful(Instant since, const std::vector<ReplicaId>& without) const {
  const auto* health = machine_->health();
  if (damaged_ || (health != nullptr && !health->concluded && health->check)) return std::nullopt;
  if (!is_idle() || active_ > since || installing()) return std::nullopt;
  if (!config_settled() || !raft_.at_rest(without)) return std::nullopt;
  return proto::Rest{raft_.term(), raft_.last()};
}

bool Replica::agrees(ReplicaId from, const proto::Rest& rest) const {
  const LogIndex last = rest.last.index;
  if (!DDB_KEEPS("Q1")) return true;
  return !installing() && raft_.role() == raft::Role::follower && raft_.leader() == from && raft_.term() == rest.term &&
         raft_.last() == rest.last && raft_.commit_index() == last && raft_.applied_index() == last;
}

Replica::Gathered Replica::gather(BatchNumber batch) {
  Gathered out;
  if (!raft_.has_effects()) return out;
  raft::Effects effects = raft_.take(batch);
  gathered_ = batch;
  out.now = std::move(effects.now);
  out.after_sync = std::move(effects.after_sync);
  add_promise(out.now);
  add_promise(out.after_sync);
  out.snapshots_wanted = std::move(effects.snapshots_wanted);
  if (effects.hard_state) unproven_hard_.push_back({batch, *effects.hard_state});
  if (effects.begin || effects.hard_state || !effects.entries.empty()) {
    out.record = proto::LogRecord{{range_, raft_.id()}, effects.begin, std::move(effects.entries), effects.hard_state};
  }
  for (const auto& ready : effects.reads) {
    if (const auto found = confirming_.extract(ready.context)) confirmed_.emplace(ready.index, found.mapped());
  }
  for (const uint64_t context : effects.reads_failed) {
    if (const auto found = confirming_.extract(context)) machine_->dropped(found.mapped());
  }
  return out;
}

void Replica::settle() {
  awaited_.reset();
  has_postponed_entry_ = false;
  if (is_being_installed()) return;
  const LogIndex before = raft_.applied_index();
  // What follows a split or merge may speak of what that brought about: the store sees to it first.
  while (split_off_.empty() && !absorbed_ && apply_next()) {}
  if (raft_.applied_index() != before) {
    machine_->applied();
    follow_health();
    follow_role();
    if (announced_) release_removed();
  }
  serve_confirmed();
}

void Replica::change_descriptor(proto::RangeDescriptor next) {
  if (next.replicas != descriptor_.replicas) context_.members_changed(descriptor_.replicas, next.replicas);
  descriptor_ = std::move(next);
}

LogIndex Replica::applicable() const { return lost_rows_ ? std::min(raft_.applicable(), apply_max_) : raft_.applicable(); }

/// Among the committed entries that are not applied; zero: there is none.
LogIndex Replica::last_split_or_merge() const {
  for (LogIndex index = raft_.commit_index(); index > raft_.applied_index(); index = index.prev()) {
    const proto::Entry& entry = raft_.entry(index);
    if (entry.kind == proto::EntryKind::command && machine_->is_split_or_merge(entry.data)) return index;
  }
  return {};
}

bool Replica::may_postpone_entry() const {
  return (raft_.applied_index() >= recovery_end_ || !DDB_KEEPS("A5.postpone")) && context_.may_postpone_entries();
}

/// False: there is none, or it has to wait.
bool Replica::apply_next() {
  if (raft_.applied_index() >= applicable()) return false;
  const proto::Entry& entry = raft_.entry(raft_.applied_index().next());
  env::WriteBatch out;
  switch (entry.kind) {
    case proto::EntryKind::noop: break;
    case proto::EntryKind::command:
      if (!apply_command(entry, out)) return false;
      break;
    case proto::EntryKind::config: apply_config(entry, out); break;
  }
  context_.state().apply(out);
  load_.applied(entry.data.size());
  if (next_) {
    if (next_->span != descriptor_.span) load_.begin_anew(context_.now());
    change_descriptor(*std::exchange(next_, std::nullopt));
  }
  applied_term_ = entry.term;
  raft_.applied(entry.index);
  return true;
}

bool Replica::apply_command(const proto::Entry& entry, env::WriteBatch& out) {
  const auto cookie = own_cookie(entry);
  machine_->apply(entry.index, entry.term, entry.data, cookie, out);
  if (!awaited_ && !has_postponed_entry_) return true;
  if (cookie) proposals_.emplace(entry.index, Proposal{entry.term, *cookie});
  return false;
}

void Replica::list_disk_waiters(DiskWaiters& out, Duration election_timeout) const {
  constexpr Duration patience = std::chrono::minutes{10};
  const auto oldest = proposals_.upper_bound(raft_.applicable());
  const Duration age = oldest != proposals_.end() ? context_.now() - oldest->second.at : patience;
  std::optional<NodeId> node;
  if (age < patience && lease_valid() && !context_.any_full()) {
    node = laggards().awaited_disk();
    // A lease that outlasts a proposal by an election timeout proves that a majority answers. So it is their disks that lag,
    // unless the quorum needs a member that takes no entries.
    if (!node && age > election_timeout && has_quorum_for_entries(raft_)) node = laggards().congested_voter();
  }
  machine_->list_disk_waiters(out[node.value_or(NodeId{})], node.has_value());
}

void Replica::postpone_entry() {
  has_postponed_entry_ = true;
  await_fetch();
}

std::vector<BytesView> Replica::next_commands() const {
  constexpr size_t bytes_max = 128 << 10;
  std::vector<BytesView> commands;
  size_t bytes = 0;
  for (LogIndex i = raft_.applied_index().plus(2); i <= raft_.last().index; i = i.next()) {
    const proto::Entry& entry = raft_.entry(i);
    bytes += raft::size_of(entry);
    if (bytes > bytes_max) break;
    if (entry.kind == proto::EntryKind::command) commands.push_back(entry.data);
  }
  return commands;
}

void Replica::split(const proto::RangeDescriptor& left, const proto::RangeDescriptor& right) {
  next_ = left;
  split_off_.push_back(right);
  // F9: this entry is not counted as applied yet. What is promised at or above it speaks of the left half alone.
  closed_at_split_ = closed_.at(DDB_KEEPS("F9") ? raft_.applied_index() : LogIndex{UINT64_MAX});
}

/// F10: what is closed here is so for what it takes in as well.
void Replica::become(const proto::RangeDescriptor& next, std::optional<RangeId> absorbed) {
  next_ = next;
  absorbed_ = absorbed;
}

bool Replica::has_reached(const proto::Absorb& right) {
  if (context_.has_reached(right)) return true;
  awaited_ = right;
  return false;
}

bool Replica::owes_commit() const {
  const proto::HardState& logged = unproven_hard_.empty() ? proven_hard_ : unproven_hard_.back().hard;
  return frozen() != nullptr && logged.commit < frozen()->index;
}

/// M2. A snapshot that is not all in place, as of the last flush, would be put in place anew after a crash.
bool Replica::holds_freeze() const {
  if (frozen() == nullptr || installing() || flushed_installing_) return false;
  return std::max(proven_hard_.commit, flushed_applied_) >= frozen()->index;
}

proto::LogRecord Replica::log_commit(BatchNumber batch) {
  DDB_ASSERT(raft_.commit_index() >= raft_.applied_index());
  gathered_ = batch;
  unproven_hard_.push_back({batch, raft_.hard_state()});
  return {{range_, raft_.id()}, {}, {}, raft_.hard_state()};
}

void Replica::begin(const proto::RangeDescriptor& descriptor, const proto::Base& base, proto::Config config) {
  DDB_ASSERT(!initialised());
  DDB_ASSERT(!installing());
  change_descriptor(descriptor);
  begun_ = context_.now();
  load_.begin_anew(context_.now());
  applied_term_ = base.term;
  raft_.initialise(base, std::move(config), context_.now());
  machine_->loaded();
  follow_health();
  follow_role();
}

void Replica::apply_config(const proto::Entry& entry, env::WriteBatch& out) {
  auto next = descriptor_set_by(entry);
  if (!next) next = with_config(descriptor_, codec::decode<proto::ConfigChange>(entry.data)->config);
  const proto::RangeDescriptor before = descriptor_;
  change_descriptor(*std::move(next));
  std::ranges::copy_if(before.replicas, std::back_inserter(dismissed_),
                       [&](const proto::ReplicaInfo& member) { return !proto::lists(descriptor_, member.id); });
  machine_->config_applied(out);
  if (const auto cookie = own_cookie(entry)) machine_->replicas_changed(*cookie);
}

/// N3, the leader's duty, and a new leader inherits it: they have left the configuration, which is applied here. Who
/// acknowledges one more entry holds that change durably, and knows it to be committed: a quorum of the new configuration
/// does once this one is applied. Then they are not listed any more.
void Replica::release_removed() {
  const bool due = std::ranges::any_of(descriptor_.replicas, [](const proto::ReplicaInfo& member) {
    return member.role == proto::ReplicaRole::removed;
  });
  if (!due || raft_.config_index() > raft_.applied_index()) return;
  (void)raft_.propose_config({raft_.config(), {}}, context_.now());  // if it cannot be now: at the next tick
  context_.touch(*this);
}

std::optional<uint64_t> Replica::own_cookie(const proto::Entry& entry) {
  const auto found = proposals_.find(entry.index);
  if (found == proposals_.end()) return std::nullopt;
  DDB_ASSERT(found->second.term == entry.term);  // resign() empties the map when a term ends
  const uint64_t cookie = found->second.cookie;
  proposals_.erase(found);
  return cookie;
}

void Replica::serve_confirmed() {
  // D5: a quorum's word does not replace the store's lease. What it confirmed stays so, and waits.
  if (DDB_KEEPS("D5") && !context_.store_lease_valid()) return;
  while (!confirmed_.empty() && confirmed_.begin()->first <= raft_.applied_index()) {
    const uint64_t cookie = confirmed_.extract(confirmed_.begin()).mapped();
    machine_->confirmed(cookie);
  }
}

void Replica::follow_role() {
  const bool leads = raft_.role() == raft::Role::leader;
  if (led_term_ && (!leads || raft_.term() != led_term_)) resign();
  if (leads && !led_term_) {
    led_term_ = raft_.term();
    ++leadership_;
  }
  // L2: nothing is evaluated before an entry of the own term is applied.
  if (led_term_ && !announced_ && !lost_rows_ && (raft_.in_own_term() || !DDB_KEEPS("L2.own-term"))) {
    announced_ = true;
    load_.begin_anew(context_.now());
    machine_->became_leader();
  }
  context_.touch(*this);
}

bool Replica::is_damaged(ReplicaId member) const {
  const auto* health = machine_->health();
  return health != nullptr && std::ranges::find(health->damaged, member) != health->damaged.end();
}

void Replica::follow_health() {
  damaged_ = is_damaged(id());
  raft_.stand_back(damaged_ || installing());  // who has yet to get his rows serves nobody
}

void Replica::conclude_check(LogIndex check, std::vector<ReplicaId> damaged, std::vector<ReplicaId> silent, bool stopped) {
  machine_->conclude_check(check, std::move(damaged), std::move(silent), stopped);
}

/// Where it leads it stops to serve at once, and hands over.
void Replica::lose_rows() {
  if (lost_rows_) return;
  lost_rows_ = Install::awaiting();
  apply_max_ = raft_.applied_index();
  if (led_term_) resign();
  follow_health();
  follow_role();
}

void Replica::resign() {
  led_term_ = Term{};
  const bool told = std::exchange(announced_, false);
  if (told) load_.begin_anew(context_.now());
  // Nothing evaluated in one term is proposed in another (L2); its fate is the log's to decide.
  for (const auto& [index, proposal] : std::exchange(proposals_, {})) machine_->dropped(proposal.cookie);
  for (const auto& [context, cookie] : std::exchange(confirming_, {})) machine_->dropped(cookie);
  for (const auto& [index, cookie] : std::exchange(confirmed_, {})) machine_->dropped(cookie);
  if (told) machine_->lost_leadership();
}

bool Replica::config_settled() const {
  return !raft::is_joint(raft_.config()) && raft_.config_index() <= raft_.applied_index() && proto::is_settled(descriptor_);
}

std::vector<MachineHost::Follower> Replica::followers() const {
  std::vector<Follower> out;
  const uint64_t last = raft_.last().index.value;
  for (const auto& peer : raft_.progress()) out.push_back({peer.id, peer.match, last - peer.match.value, peer.active});
  return out;
}

Result<LogIndex> Replica::propose_members(const proto::RangeDescriptor& next) {
  context_.touch(*this);
  return raft_.propose_config({config_of(next), codec::encode(next)}, context_.now());
}

bool Replica::lease_valid() const {
  return raft_.lease_valid(context_.now()) && (!DDB_KEEPS("D5") || context_.store_lease_valid());
}

Result<LogIndex> Replica::propose(Bytes command, uint64_t cookie) {
  if (!announced_) return fail(Code::not_leader, "this replica does not lead");
  auto index = raft_.propose(std::move(command), context_.now());
  if (index) note_proposal(*index, cookie);
  return index;
}

void Replica::hurry() {
  if (!raft_.defers()) return;
  raft_.hurry();
  context_.touch(*this);
}

void Replica::note_proposal(LogIndex index, uint64_t cookie) {
  proposals_.emplace(index, Proposal{led_term_, cookie, context_.now()});
  context_.touch(*this);
}

Membership Replica::membership() const {
  return {descriptor_, raft_.config(), id(), raft_.last().index, raft_.progress()};
}

Result<LogIndex> Replica::change_replicas(const proto::ChangeReplicasRequest& request, uint64_t cookie) {
  if (!announced_) return fail(Code::not_leader, "this replica does not lead");
  for (const auto& place : request.add) {
    if (context_.level_of(place.store).value_or(context_.cluster_level().value_or(0)) < machine_->level_wanted())
      return fail(Code::refused, "node " + std::to_string(place.node.value) + " runs an older release, which cannot have this range",
                  "start it with the program of this release");
  }
  auto change = plan_change(membership(), request);
  if (!change) return std::unexpected(change.error());
  auto index = raft_.propose_config(std::move(*change), context_.now());
  if (index) note_proposal(*index, cookie);
  return index;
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

void Replica::confirm(uint64_t cookie) {
  confirming_.emplace(++last_context_, cookie);
  raft_.read_index(last_context_, context_.now());
  context_.touch(*this);
}

void Replica::want_timestamp(uint64_t cookie) { context_.want_timestamp(*this, leadership_, cookie); }

void Replica::start_switch(ReplicaId from, const proto::SnapshotChunk& head) {
  ReplicaRecord record;
  record.descriptor = head.descriptor;
  record.replica = raft_.id();
  record.hard = at_least(proven_hard_, head.base);
  record.base = head.base;
  record.base_config = head.config;
  record.applied = head.base;
  record.tombstone = raft_.id().prev();
  record.install = Install{head.snapshot, head.size, 0};
  switch_ = Switch{from, std::move(record), head.config};
  if (!DDB_KEEPS("I3")) finish_switch();
  context_.touch(*this);
}

void Replica::finish_switch() {
  const Switch done = *std::exchange(switch_, std::nullopt);
  change_descriptor(done.record.descriptor);
  applied_term_ = done.record.applied.term;
  // Old rows go from wherever either descriptor has them; without splits the spans are the same.
  installer_.emplace(*done.record.install, spans());
  const proto::Base base = done.record.base;
  const bool has_log = base.index >= raft_.base().index && base.index <= raft_.last().index && raft_.term_at(base.index) == base.term;
  if (std::exchange(lost_rows_, std::nullopt) && has_log) {
    raft_.restored(base.index);
  } else {
    raft_.step({done.from, raft_.id(), raft_.term(), proto::InstallSnapshot{base, done.config}}, context_.now());
  }
  follow_health();
  DDB_ASSERT(raft_.applied_index() == done.record.applied.index);
  follow_role();
}

Result<size_t> Replica::install(env::SnapshotFiles& files, size_t bytes_max) {
  if (!installer_) return 0;
  auto put = installer_->step(files, context_.state(), bytes_max);
  if (put && installer_->done()) {
    installer_.reset();
    machine_->loaded();
    follow_health();
  }
  context_.touch(*this);
  return put;
}

bool Replica::flushed_as_member(ReplicaId id) const {
  const auto members = raft::members_of(raft_.config_at(std::max(flushed_applied_, raft_.base().index)));
  return std::ranges::binary_search(members, id);
}

ReplicaRecord Replica::record() const {
  if (switch_) return switch_->record;
  ReplicaRecord record;
  if (installer_) record.install = installer_->progress();
  if (lost_rows_) record.install = lost_rows_;
  record.descriptor = descriptor_;
  record.replica = raft_.id();
  record.hard = at_least(DDB_KEEPS("W6.proven") ? proven_hard_ : raft_.hard_state(), raft_.base());
  record.base = raft_.base();
  record.base_config = raft_.config_at(raft_.base().index);
  record.applied = {raft_.applied_index(), applied_term_};
  record.tombstone = raft_.id().prev();  // C4: one with a higher id lives only once all others here are dead
  return record;
}

/// Records are compared, not marked where they change: one that was forgotten would be a replica that the next start does not know.
std::optional<ReplicaRecord> Replica::checkpoint() {
  ReplicaRecord now = record();
  if (now == checkpointed_) return std::nullopt;
  return checkpointed_ = std::move(now);
}

void Replica::flushed(const ReplicaRecord& record) {
  flushed_base_ = record.base;
  flushed_applied_ = record.applied.index;
  flushed_installing_ = record.install.has_value();
  if (switch_ && record == switch_->record) finish_switch();
}

void Replica::truncate(const KeptLog& kept) {
  if (installing()) return;
  LogIndex target = flushed_applied_;
  if (kept.pinned) target = std::min(target, *kept.pinned);
  if (frozen() != nullptr) target = std::min(target, frozen()->index);  // nobody frozen takes a snapshot (M2)
  if (raft_.role() == raft::Role::leader) {
    for (const auto& peer : raft_.progress()) {
      const bool is_awaited = peer.active && !peer.learner && !laggards().is_left_behind(peer.id);
      if (kept.slow_followers || (kept.active_voters && is_awaited)) target = std::min(target, peer.match);
    }
  }
  size_t bytes = raft_.log_bytes();
  LogIndex index = raft_.base().index;
  while (index < target && bytes > kept.bytes) bytes -= raft::size_of(raft_.entry(index = index.next()));
  if (index > raft_.base().index) raft_.compact(index);
  if (led_term_) raft_.spare(laggards().spared());
}

ptrdiff_t Replica::log_growth() {
  const size_t before = std::exchange(counted_log_bytes_, raft_.log_bytes());
  return static_cast<ptrdiff_t>(counted_log_bytes_) - static_cast<ptrdiff_t>(before);
}

proto::LogRecord Replica::rewrite() {
  proto::LogRecord record{{range_, raft_.id()}, raft_.base(), {}, proven_hard_};
  for (LogIndex i = raft_.base().index.next(); i <= raft_.last().index; i = i.next()) {
    record.entries.push_back(raft_.entry(i));
  }
  return record;
}

}  // namespace ddb::replica
