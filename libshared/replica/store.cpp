#include "replica/store.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/advice.hpp"
#include "base/assert.hpp"
#include "base/rule.hpp"
#include "codec/archive.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"
#include "proto/replicas.hpp"
#include "raft/log.hpp"
#include "replica/changed_ranges.hpp"
#include "replica/check_request.hpp"
#include "replica/flow_control.hpp"
#include "replica/sealed.hpp"

namespace ddb::replica {

namespace {

constexpr Duration trail_interval = std::chrono::milliseconds{5};  // B4
constexpr Duration trail_max = std::chrono::milliseconds{40};
constexpr Duration gather_max = std::chrono::milliseconds{3};  // B3
constexpr Duration defer_max = std::chrono::milliseconds{5};   // B5
constexpr Duration busy_tick = std::chrono::milliseconds{25};  // while something may have to be tried again
constexpr Duration make_way_interval = std::chrono::milliseconds{100};
constexpr size_t make_way_max = 100;  // ranges at a time
/// What is left of the log past the second mark takes so much, and more once a flush has given some of it back.
constexpr size_t without_room_max = 1 << 20;
/// Of the log, for an entry: each batch begins on a fresh block.
constexpr size_t block_bytes = 4096;

std::map<RangeId, ReplicaRecord> read_records(env::State& state) {
  std::map<RangeId, ReplicaRecord> records;
  const auto cursor = state.cursor(env::Table::range);
  for (bool on = cursor->seek(record_prefix); on && cursor->key().starts_with(record_prefix); on = cursor->next()) {
    auto record = open_record<ReplicaRecord>(cursor->key(), cursor->value());
    DDB_ASSERT(record);  // check_records() came first
    records.emplace(*range_in_key(cursor->key()), std::move(*record));
  }
  return records;
}

/// Before it lives.
proto::ReplicaStatus newborn_status(const ReplicaRecord& born) {
  proto::ReplicaStatus status;
  status.descriptor = born.descriptor;
  status.replica = born.replica;
  status.term = born.hard.term;
  status.commit = status.applied = status.last = status.base = born.base.index;
  status.last_term = born.base.term;
  status.installing = true;
  return status;
}

Error never_split_off(RangeId range) {
  return Error{Code::bad_data,
               "the log has entries of range " + std::to_string(range.value) + ", but not the split it came from",
               damaged_store_advice,
               {}};
}

bool mentions_regional_clocks(const env::MetaRange& orders) {
  return std::ranges::find(orders.entries, proto::regional_clocks_key, &env::MetaEntry::key) != orders.entries.end();
}

/// OV11: whether the slowest answering voters of all ranges that are led here lack less than `bytes_max` together.
bool voters_keep_up(const Replicas& replicas, size_t bytes_max) {
  size_t bytes = 0;
  for (auto at = replicas.begin(); at != replicas.end() && bytes < bytes_max; ++at) {
    const auto lags = follower_lags(*at->second, bytes_max - bytes);
    if (!lags.empty()) bytes += std::ranges::max(lags, {}, &FollowerLag::bytes).bytes;
  }
  return bytes < bytes_max;
}

/// Only a leader says these.
bool is_of_leader(const proto::PeerBody& body) {
  if (const auto* raft = std::get_if<proto::RaftMessage>(&body)) {
    return std::holds_alternative<proto::AppendEntries>(raft->body) || std::holds_alternative<proto::Heartbeat>(raft->body);
  }
  return std::holds_alternative<proto::Rest>(body) || std::holds_alternative<proto::SnapshotChunk>(body);
}

}  // namespace

Store::Store(const StoreOptions& options, const StoreIdentity& identity, env::State& state, env::SnapshotFiles& files,
             MachineFactory factory, BatchNumber next, Instant now)
    : options_{options},
      identity_{identity},
      state_{state},
      files_{files},
      factory_{std::move(factory)},
      random_{options.seed},
      shedding_{now},
      outbox_{identity, next},
      trailing_{outbox_, trail_interval, trail_max},
      write_pace_{defer_max},
      quiescence_{turn_, replicas_, outbox_, rest_rounds_, options.raft, options.lingering_max},
      clearings_{state},
      bulk_rows_{turn_, replicas_, outbox_, files, clearings_, options.bulk_bytes},
      lifecycle_{turn_,
                 replicas_,
                 outbox_,
                 quiescence_,
                 state,
                 clearings_,
                 [this](RangeId range, ReplicaRecord record, raft::Initial initial) {
                   return make_replica(range, std::move(record), std::move(initial));
                 },
                 [this](const Replica& replica) { forget(replica); }},
      splits_{turn_, replicas_, lifecycle_, identity.store, [this](Replica& replica) { log_commit(replica); }},
      merges_{turn_, replicas_, lifecycle_, state, clearings_, splits_, [this](Replica& replica) { log_commit(replica); }},
      timestamps_{calls_, {options.wall_clock, options.seed | 1, identity.node}},
      lease_{turn_, identity, calls_,
             [this](const env::MetaRange& orders) {
               loss_.apply_orders(orders);
               // A store that leads nothing asks for no timestamps, and its clock would not be compared with the oracle's (RC8).
               if (mentions_regional_clocks(orders) && !timestamps_.clock().is_watched()) timestamps_.want([](Timestamp) {});
             },
             &timestamps_.clock()},
      founder_{calls_, [this](const proto::RangeDescriptor& range) { create(range); }},
      collection_{calls_, timestamps_, options.collect_age,
                  [this] { return std::ranges::any_of(replicas_, [](const auto& at) { return at.second->wants_threshold(); }); }},
      closer_{replicas_, quiescence_, calls_, timestamps_, options.closed_lag},
      removals_{turn_, replicas_, outbox_, calls_, lifecycle_, merges_, options.quiet_patience},
      loss_{turn_, replicas_, lifecycle_, merges_, state, calls_, identity, [this] { settle(turn_.now); }},
      sender_{files, random_, *this},
      receiver_{files, *this},
      scanner_{files, *this},
      checker_{turn_, replicas_, outbox_, scanner_, calls_, timestamps_, options.check_interval},
      cutter_{turn_, replicas_, state,
              [this](RequestToken to, const proto::AdminReply& answer) { reply(to, codec::encode(answer)); }} {
  turn_.now = now;
}

Store::~Store() = default;

// --- Start ---

Result<std::unique_ptr<Store>> Store::recover(const StoreOptions& options, const StoreIdentity& identity, env::State& state,
                                              env::SnapshotFiles& files, std::vector<proto::LogBatch> log, BatchNumber next,
                                              MachineFactory factory, Instant now) {
  if (auto sound = check_records(state, options.has_oracle); !sound) return std::unexpected(sound.error());
  std::unique_ptr<Store> store{new Store{options, identity, state, files, std::move(factory), next, now}};
  auto records = read_records(state);
  store->lifecycle_.recall(log, records);
  auto recovered = recover_log(std::move(log), records);
  if (!recovered) return std::unexpected(recovered.error());
  for (auto& replica : *recovered) {
    const RangeId range = replica.key.range;
    replica.unborn ? store->splits_.expect(std::move(replica)) : store->restart(std::move(replica), records[range]);
  }
  store->settle(now);  // A5
  if (store->turn_.failed) return std::unexpected(*store->turn_.failed);
  return store;
}

void Store::restart(RecoveredReplica replica, ReplicaRecord record) {
  record.replica = replica.key.replica;
  lifecycle_.start(replica.key.range, record,
                   {.hard = replica.hard,
                    .base = replica.base,
                    .config = record.base_config,
                    .entries = std::move(replica.entries),
                    .applied = std::max(record.applied.index, replica.base.index),
                    .restarted = true});
  if (replica.needs_begin) write({replica.key, replica.base, {}, {}});  // I3, cut short by a crash
}

std::unique_ptr<Replica> Store::make_replica(RangeId range, ReplicaRecord record, raft::Initial initial) {
  raft::Options options = options_.raft;
  options.id = record.replica;
  options.seed = random_.next();
  options.prompt_commits = false;
  options.trail_interval = trail_interval;
  options.trail_max = trail_max;
  options.gather_max = gather_max;
  options.defer_max = defer_max;
  auto replica = std::make_unique<Replica>(static_cast<ReplicaContext&>(*this), range, options, std::move(record),
                                           std::move(initial), factory_);
  old_image_.started(*replica);
  return replica;
}

void Store::count_log(Replica& replica) {
  log_bytes_ = static_cast<size_t>(static_cast<ptrdiff_t>(log_bytes_) + replica.log_growth());
}

void Store::forget(const Replica& replica) {
  log_bytes_ -= replica.counted_log_bytes();
  unsynced_.erase(replica.range());
  bulk_rows_.forget(replica);
  receiver_.forget(replica.range());
  reporter_.forget(replica.range());
  checker_.forget(replica.range());
}

// --- Time ---

void Store::tick(Instant now, uint64_t wall_millis) {
  turn_.now = now;
  wall_millis_ = wall_millis;
  health_.ticked(quiescence_.due(), now);
  if (may_make_way() && now >= make_way_due_) make_way();
  if (quiescence_.tick()) {
    health_.examine(quiescence_.neighbours(), now);
    has_new_vitals_ = true;
  }
  if (log_bytes_ > truncated_to_ + options_.truncation.keep_bytes / 8) truncate_logs();
  trailing_.tick(now);
  sender_.tick(now);
  bulk_rows_.tick();
  old_image_.tick();
  if (!options_.has_oracle) return;
  removals_.tick();
  lease_.tick(wall_millis);
  founder_.tick(now);
  reporter_.tick(now);
  collection_.tick(now, space_ != Space::ample);
  closer_.tick(now);
  rest_rounds_.tick(now);
  version_bounds_.tick(now);
  checker_.tick();
  cutter_.tick();
  timestamps_.pump(now);
}

bool Store::busy() const {
  if (!bulk_rows_.idle() || !sender_.idle() || quiescence_.any_to_wake()) return true;
  return options_.has_oracle && (!founder_.done() || !reporter_.idle() || !timestamps_.idle());
}

Instant Store::next_tick() const {
  Instant due = std::min(quiescence_.due(), trailing_.due());
  if (busy()) due = std::min(due, turn_.now + busy_tick);
  if (may_make_way()) due = std::min(due, make_way_due_);
  if (options_.has_oracle)
    due = std::min(
        {due, lease_.due(), rest_rounds_.due(), collection_.due(), checker_.due(), cutter_.due(), timestamps_.renewal_due()});
  return due;
}

void Store::worked(Duration time, Instant now) {
  figures_.worked(time, now);
  health_.worked(time);
}

/// Called when logs have grown, and when a flush has made more of them needless: of very many replicas each look takes its time.
/// Half of what may be kept stays, of each log in proportion: followers that lag a little go on without a snapshot.
void Store::truncate_logs() {
  const size_t total = truncated_to_ = log_bytes_;
  const auto& [keep, keep_max, keep_active] = options_.truncation;
  if (total <= keep && space_ == Space::ample) return;
  // The total includes unflushed entries, which no snapshot would free.
  const bool keeps_for_voters = space_ == Space::ample && (total <= keep_active || voters_keep_up(replicas_, keep_active));
  for (const auto& [range, replica] : replicas_) {
    // A11: nobody needs the log of an only replica, and the next flush frees its segments.
    const bool keeps_none = space_ != Space::ample && replica->descriptor().replicas.size() == 1;
    if (total <= keep && !keeps_none) continue;
    const size_t share = keeps_none ? 0 : replica->raft().log_bytes() * (keep / 2) / total;
    const bool patient = total <= 4 * keep_max;  // with snapshots on their way
    replica->truncate({share, total <= keep_max, patient ? sender_.pinned(range) : std::nullopt, keeps_for_voters});
    if (!replica->is_base_flushed()) replicas_.note_change(range);
    turn_.unflushed |= space_ != Space::ample && !replica->is_base_flushed();
    count_log(*replica);
  }
  truncated_to_ = log_bytes_;
}

void Store::space(Space left, Instant now) {
  turn_.now = now;
  if ((left == Space::ample) != (space_ == Space::ample)) tell_space(left != Space::ample);
  space_ = left;
}

bool Store::is_making_room() const {
  if (!collection_.has_ended()) return true;
  return std::ranges::any_of(replicas_, [](const auto& at) { return at.second->has_refused_writes(); }) && is_collecting();
}

bool Store::is_collecting() const {
  return std::ranges::any_of(replicas_, [](const auto& at) { return at.second->is_collecting(); });
}

void Store::tell_space(bool full) {
  const std::string here = identity_.node ? fmt::format("the disk of node {}", identity_.node.value) : "the oracle's disk here";
  const bool alone = std::ranges::none_of(replicas_, [](const auto& at) { return at.second->descriptor().replicas.size() > 1; });
  const char* what =
      !full   ? "has room again: it takes part as before"
      : alone ? "is nearly full: nothing new is written until there is room on it"
              : "is nearly full: others that have room lead in its place; make room on it, and it takes part as before";
  turn_.warnings.push_back(fmt::format("{} {}", here, what));
}

/// SK4, A7: the fittest member leads. Again and again, for others may have been behind, or away.
void Store::make_way() {
  make_way_due_ = turn_.now + make_way_interval;
  size_t left = make_way_max;
  std::vector<RangeId> ranges;
  std::ranges::set_union(quiescence_.quiet_leaders(), quiescence_.awake(), std::back_inserter(ranges));
  for (const RangeId range : ranges) {
    Replica* replica = replicas_.find(range);
    if (replica->raft().role() != raft::Role::leader || !replica->should_make_way()) continue;
    if (left-- == 0) return;
    quiescence_.wake(*replica);
    replica->make_way();
  }
}

/// A7, second mark: what a quorum can do without is not appended, and the leader sees a follower that does not answer. What is sent all the
/// same is needed: without it nobody could lead, nor finish what is decided.
bool Store::has_room(const proto::AppendEntries& append) {
  if (space_ != Space::none || append.entries.empty()) return true;
  size_t bytes = block_bytes;
  for (const auto& entry : append.entries) bytes += entry.data.size();
  if (appended_without_room_ + bytes > without_room_max) return false;
  appended_without_room_ += bytes;
  return true;
}

/// OV10: the leader sees a follower that answers heartbeats alone, and repeats the entries.
bool Store::has_memory(const Replica& replica, const proto::AppendEntries& append) const {
  const bool cannot_apply = replica.has_postponed_entry() || (replica.is_being_installed() && DDB_KEEPS("OV10.install"));
  const bool cannot_sync = vitals().is_slow() && outbox_.has_records() && DDB_KEEPS("SK12");
  const size_t bytes_max = (cannot_apply || cannot_sync) && log_bytes_ > options_.log_bytes_max ? 0 : append_bytes_max_;
  return bytes_max == SIZE_MAX || raft::size_of(append.entries) <= bytes_max;
}

void Store::set_congested(bool is_congested) {
  if (std::exchange(is_congested_, is_congested) != is_congested) quiescence_.send_heartbeats();
}

/// Stores that stop together would otherwise pass their leaderships around, with a term for each pass.
size_t Store::leave(Instant now) {
  is_leaving_ = true;
  return drain(now);
}

size_t Store::drain(Instant now) {
  turn_.now = now;
  size_t led = 0;
  for (const auto& [range, replica] : replicas_) {
    if (replica->raft().role() != raft::Role::leader || replica->descriptor().replicas.size() < 2) continue;
    const auto is_successor = [&](const proto::ReplicaInfo& member) {
      return !is_here(member.store) && may_take_over(member.store);
    };
    if (std::ranges::none_of(replica->descriptor().replicas, is_successor)) continue;
    ++led;
    quiescence_.wake(*replica);
    replica->transfer_away();
    replicas_.touch(range);
  }
  return led;
}

// --- Other stores ---

void Store::peer(const proto::PeerBatch& batch, Instant now) {
  turn_.now = now;
  // D3: what is not meant for this store, by who it is now, changes nothing.
  const bool meant = batch.cluster == identity_.cluster && batch.to == identity_.store;
  if (!meant && DDB_KEEPS("D3")) return;
  if (loss_.is_written_off(batch.from) && DDB_KEEPS("N4.deaf")) return;
  if (!quiescence_.hears(batch)) return;
  for (const auto& message : batch.messages) deliver(batch.from, message);
  if (batch.rest && options_.has_oracle) rest_rounds_.hear(batch.from, *batch.rest, now);
}

void Store::deliver(StoreId from, const proto::PeerMessage& message) {
  Replica* replica = replicas_.fetch(message.range);
  if (const auto* mismatch = std::get_if<proto::Mismatch>(&message.body)) {
    if (options_.has_oracle && replica != nullptr && replica->id() == message.to) removals_.learn(*replica, mismatch->descriptor);
    return;
  }
  if (options_.has_oracle && replica != nullptr && removals_.is_outlived(*replica, message)) return lifecycle_.destroy(*replica);
  // C5: while it is not settled whether the first range is to be born here with a descriptor, none is created: senders repeat.
  const bool settled = (!options_.has_oracle || founder_.done()) && !splits_.expects(message.range);
  if (replica == nullptr && settled && message.range && message.to)
    replica = lifecycle_.create_uninitialised(message.range, message.to);
  if (replica == nullptr || replica->id() != message.to) return;
  if (options_.has_oracle && removals_.turns_away(*replica, from, message)) return;
  if (is_of_leader(message.body)) replica->note_leader(turn_.now);
  replica->heard(message.from, from);
  // SK11: a store that no descriptor here lists gets no heartbeats, and would go by our old vitals for good.
  if (proto::find_replica(replica->descriptor(), from) == nullptr && DDB_KEEPS("SK11.vitals")) has_new_vitals_ = true;
  if (replica->quiesced() && !quiescence_.lets_in(*replica, from, message)) return;
  step(*replica, message);
  replicas_.touch(message.range);
}

void Store::step(Replica& replica, const proto::PeerMessage& message) {
  if (const auto* raft = std::get_if<proto::RaftMessage>(&message.body)) {
    const auto* append = std::get_if<proto::AppendEntries>(&raft->body);
    if (append != nullptr && (!has_memory(replica, *append) || !has_room(*append))) return;
    // The heartbeat tells the leader to choose another successor.
    if (is_leaving_ && std::holds_alternative<proto::TimeoutNow>(raft->body))
      return outbox_.send_heartbeat(replica.store_of(message.from));
    // Only a store makes this one, of what it has itself checked and made durable (I3).
    if (!std::holds_alternative<proto::InstallSnapshot>(raft->body)) replica.step(*raft);
    const auto* reply = std::get_if<proto::AppendEntriesReply>(&raft->body);
    if (reply != nullptr && reply->rejected) old_image_.refused(replica, message.from);
  } else if (const auto* chunk = std::get_if<proto::SnapshotChunk>(&message.body)) {
    receiver_.chunk(replica, message.from, *chunk);
  } else if (const auto* ack = std::get_if<proto::SnapshotAck>(&message.body)) {
    if (ack->snapshot == no_snapshot && replica.leads()) sender_.want(replica, message.from, turn_.now);
    sender_.acknowledged(replica, message.from, *ack, turn_.now);
  } else if (const auto* question = std::get_if<proto::CheckQuestion>(&message.body)) {
    outbox_.send(replica, message.from, scanner_.ask(replica, question->index));
  } else if (const auto* answer = std::get_if<proto::CheckAnswer>(&message.body)) {
    checker_.answered(replica, message.from, *answer);
  } else if (const auto* rest = std::get_if<proto::Rest>(&message.body)) {
    commit_before_rest(replica, message.from, *rest);
    quiescence_.told_to_rest(replica, message.from, *rest);
  } else {
    replica.told(message.from, message.body);
  }
}

/// Q4: no heartbeat may have told the follower that the last entry is committed.
void Store::commit_before_rest(Replica& replica, ReplicaId leader, const proto::Rest& rest) {
  if (replica.term() != rest.term || replica.raft().last() != rest.last || replica.reached() == rest.last.index) return;
  replica.step({leader, replica.id(), rest.term, proto::Heartbeat{.commit = rest.last.index}});
  look_at(replica);
}

void Store::unreachable(StoreId peer, Instant now) {
  turn_.now = now;
  quiescence_.lost(peer);
  for (const RangeId range : quiescence_.awake()) {  // the others have nothing on its way
    Replica& replica = *replicas_.find(range);
    for (const auto& member : replica.descriptor().replicas) {
      if (member.store == peer && member.id != replica.id()) replica.raft().unreachable(member.id);
    }
  }
}

// --- Clients and the oracle ---

void Store::request(RequestToken from, RangeId range, BytesView body, Instant now) {
  turn_.now = now;
  Replica* replica = replicas_.fetch(range);
  if (replica == nullptr) return reply(from, nowhere(body));
  if (options_.has_oracle && replica->quiesced() && replica->leads() && rest_rounds_.renew(*replica)) {  // L5
    closer_.catch_up(*replica);
    replica->request(from, body);
    quiescence_.served(*replica);
    return replicas_.touch(range);
  }
  if (replica->quiesced() && replica->answer_at_rest(from, body)) return caches_.look_at(*replica);
  // A quiesced follower that knows its leader tells who that is; the leader is then asked, and wakes.
  const bool to_wake = !replica->leader() || replica->raft().role() == raft::Role::leader || quiescence_.is_to_wake(range);
  if (to_wake) quiescence_.wake(*replica);
  replica->request(from, body);
  replicas_.touch(range);
}

std::optional<Duration> Store::turn_away(RangeId range, proto::Errand errand, BytesView body, Duration waited, Instant now) {
  // Of older senders only a read without a timestamp is known to be the first of its transaction.
  if (errand == proto::Errand::unknown && shedding_.counts()) {
    const auto request = codec::decode<proto::RangeRequest>(body);
    const auto* read = request ? std::get_if<proto::ReadRequest>(&request->body) : nullptr;
    if (read != nullptr && !read->read_ts) errand = proto::Errand::begins;
  }
  return shedding_.turn_away(range, errand == proto::Errand::begins, waited, now);
}

/// The range is not here: ask elsewhere. Where it has become part of another one (M2), that is known.
Bytes Store::nowhere(BytesView body) const {
  if (!options_.has_oracle) return codec::encode(proto::OracleReply{proto::OracleRedirect{}});
  proto::Redirect redirect;
  const auto request = codec::decode<proto::RangeRequest>(body);
  const bool sane = request && check_request(request->body, SIZE_MAX);
  if (const Replica* holder = sane ? replicas_.holder_of(first_key(request->body)) : nullptr) {
    redirect = {{holder->descriptor()}, holder->leader(), false};
  }
  return codec::encode(proto::RangeReply{std::move(redirect)});
}

void Store::closed(ConnectionId connection, Instant now) {
  turn_.now = now;
  for (const auto& [range, replica] : replicas_) replica->closed(connection);
  cutter_.closed(connection);
}

void Store::oracle_answer(uint64_t token, Result<proto::OracleReply> reply, Instant now) {
  turn_.now = now;
  if (reply) timestamps_.set_time(now);
  calls_.answer(token, std::move(reply));
  timestamps_.pump(now);
}

size_t Store::check(const std::vector<RangeId>& ranges, Instant now) {
  turn_.now = now;
  return checker_.want(ranges);
}

void Store::append_noop(RangeId range, Instant now) {
  turn_.now = now;
  Replica* replica = replicas_.find(range);
  if (replica == nullptr || !replica->leads()) return;
  quiescence_.wake(*replica);
  (void)replica->raft().propose_noop(now);  // refused only while other entries, or a successor's, are to come
  replicas_.touch(range);
}

// --- Disk ---

std::vector<proto::PeerBatch> Store::disk_failed() {
  (void)outbox_.take_messages();
  quiescence_.send_heartbeats();
  auto batches = outbox_.take_messages();
  for (auto& batch : batches) {
    batch.ailing = true;
    batch.vitals = proto::Vitals{.ailment = proto::Ailment::failed_disk};
  }
  return batches;
}

void Store::batch_synced(BatchNumber batch, Instant now) {
  turn_.now = now;
  health_.disk().wrote(now);
  for (const RangeId range : unsynced_) {
    Replica* replica = replicas_.fetch(range);
    if (replica != nullptr) replica->synced(batch);
    if (replica == nullptr || replica->gathered() <= batch) unsynced_.erase(range);
  }
  lifecycle_.synced(batch);
  outbox_.synced(batch);
}

void Store::fetched(Instant now) {
  turn_.now = now;
  sender_.tick(now);
  for (const RangeId range : std::exchange(fetching_, {})) {
    Replica* replica = replicas_.find(range);
    if (replica == nullptr) continue;
    replica->fetched();
    replicas_.touch(range);
  }
}

DiskWaiters Store::disk_waiters() const {
  DiskWaiters waiters;
  std::vector<RangeId> ranges;
  std::ranges::set_union(fetching_, quiescence_.awake(), std::back_inserter(ranges));
  for (const RangeId range : ranges) {
    if (const Replica* replica = replicas_.find(range)) replica->list_disk_waiters(waiters, options_.raft.election_timeout);
  }
  return waiters;
}

void Store::snapshot_made(uint64_t id, Result<env::SnapshotMade> made, Instant now) {
  turn_.now = now;
  sender_.made(id, std::move(made), now);
}

void Store::snapshot_sealed(uint64_t id, Result<void> done, Instant now) {
  turn_.now = now;
  receiver_.sealed(id, done);
}

void Store::scanned(uint64_t id, Result<RowSum> sum, Instant now) {
  turn_.now = now;
  checker_.scanned(id, sum);
}

// --- What replicas ask of their store ---

void Store::want_timestamp(Replica& replica, uint64_t leadership, uint64_t cookie) {
  timestamps_.want(timestamp_for(replica, leadership, cookie));
}

void Store::want_timestamp_above(Replica& replica, uint64_t leadership, uint64_t cookie, Timestamp above) {
  timestamps_.want_above(above, timestamp_for(replica, leadership, cookie));
}

void Store::reply_when_past(RequestToken to, Bytes body, Timestamp ts) { commit_wait_.hold(ts, {to, std::move(body)}); }

TimestampQueue::Done Store::timestamp_for(const Replica& replica, uint64_t leadership, uint64_t cookie) {
  return [this, range = replica.range(), id = replica.id(), leadership, cookie](Timestamp ts) {
    Replica* waiter = replicas_.find(range);
    if (waiter != nullptr && waiter->id() == id) waiter->timestamp(leadership, cookie, ts);
    replicas_.touch(range);
  };
}

const proto::RangeDescriptor* Store::holder_of(BytesView key) const {
  const Replica* holder = replicas_.holder_of(key);
  return holder == nullptr ? nullptr : &holder->descriptor();
}

std::optional<proto::ReplicaStatus> Store::status_of(RangeId range) const {
  const Replica* here = replicas_.find(range);
  return here != nullptr && here->initialised() ? std::optional{here->status()} : std::nullopt;
}

/// C2: a store that learns late of the first range may have a range that was split off it by then. It gets a snapshot instead.
void Store::create(const proto::RangeDescriptor& descriptor) {
  if (!merges_.overlaps(descriptor)) lifecycle_.create(descriptor);
}

void Store::give_up(const Replica& replica, const proto::RangeDescriptor& next) {
  merges_.destroy_merged(next);
  lifecycle_.clear_beyond(replica, next);
}

// --- What the inputs caused ---

void Store::settle(Instant now) {
  turn_.now = now;
  timestamps_.pump(now);
  bulk_rows_.step();
  while (Replica* replica = replicas_.next_touched()) look_at(*replica);
  if (timestamps_.wants_regional() || !commit_wait_.empty()) follow_clock();
  release_deferred();
  caches_.trim(now);
  // A5. Whoever is still being put in place by a snapshot has yet to apply the log that follows it, splits included.
  if (const auto missing = splits_.any_expected(); missing && !bulk_rows_.any_installing())
    turn_.failed = never_split_off(*missing);
  outbox_.release();
  timestamps_.pump(now);
}

/// RC4, RC6.
void Store::follow_clock() {
  while (timestamps_.give_regional(turn_.now)) {
    while (Replica* replica = replicas_.next_touched()) look_at(*replica);
  }
  commit_wait_.release(turn_.now, replies_);
}

/// B5: deferred entries go with a batch that is written anyway, or at once if none is likely to come.
void Store::release_deferred() {
  while (!deferring_.empty() && (next_batch_pending() || !write_pace_.is_frequent(turn_.now))) {
    for (const RangeId range : std::exchange(deferring_, {})) {
      if (Replica* replica = replicas_.find(range)) replica->hurry();
    }
    while (Replica* replica = replicas_.next_touched()) look_at(*replica);
  }
}

void Store::look_at(Replica& replica) {
  gather(replica);
  const LogIndex before = replica.raft().applied_index();
  replica.settle();
  count_log(replica);
  if (replica.leads()) caches_.look_at(replica);  // followers cache nothing
  removals_.look_at(replica);
  splits_.look_at(replica);
  if (!merges_.look_at(replica)) old_image_.notice(replica.range());
  old_image_.look_at(replica);
  turn_.unflushed |= replica.raft().applied_index() != before;
  if (replica.raft().has_effects()) replicas_.touch(replica.range());
  if (replica.raft().defers()) deferring_.insert(replica.range());
  bulk_rows_.look_at(replica);
  trailing_.look_at(replica);
  quiescence_.note_deadline(replica);
  if (options_.has_oracle) reporter_.look_at(replica, replicas_);
  checker_.look_at(replica);
  figures_.look_at(replica);
}

void Store::gather(Replica& replica) {
  // What it says itself, unlike what it is told, wakes a quiesced leader here.
  if (replica.quiesced() && replica.leads() && replica.raft().has_effects()) quiescence_.wake(replica);
  auto gathered = replica.gather(outbox_.gathering());
  if (replica.gathered() == outbox_.gathering()) unsynced_.insert(replica.range());
  if (write_pace_.is_frequent(turn_.now) && quiescence_.is_awake_briefly(replica.range()))
    trailing_.hold_one(replica, gathered.now, rest_rounds_.due(), turn_.now);
  outbox_.send(replica, std::move(gathered.now));
  for (const ReplicaId to : gathered.snapshots_wanted) {
    turn_.wants_flush |= !replica.flushed_as_member(to);
    sender_.want(replica, to, turn_.now);
  }
  outbox_.send_synced(replica, std::move(gathered.after_sync));
  if (gathered.record) write(std::move(*gathered.record));
}

/// A5: that what it has applied is committed goes into the batch that comes next.
void Store::log_commit(Replica& replica) {
  gather(replica);
  write(replica.log_commit(outbox_.gathering()));
  unsynced_.insert(replica.range());
}

void Store::write(proto::LogRecord record) {
  turn_.unflushed = true;
  outbox_.write(std::move(record));
}

StoreOutputs Store::take() {
  auto messages = outbox_.take_messages();
  const bool sends_vitals = std::exchange(has_new_vitals_, false);
  for (auto& batch : messages) {
    if (sends_vitals) batch.vitals = vitals();
    batch.ailing = is_leaving_ || vitals().ailment == proto::Ailment::stalled_disk;
    batch.space = space_;
    batch.is_congested = is_congested_;
  }
  return {std::move(messages),         std::exchange(replies_, {}),       calls_.take(),
          std::exchange(orphans_, {}), std::exchange(turn_.warnings, {}), turn_.failed};
}

std::optional<proto::LogBatch> Store::next_batch(Instant now) {
  auto batch = outbox_.next_batch();
  if (!batch) return probe_batch(now);
  size_t bytes = 0;
  for (const auto& record : batch->records) bytes += raft::size_of(record.entries);
  health_.disk().began_write(now, bytes);
  write_pace_.wrote(now);
  return batch;
}

/// SK3.
std::optional<proto::LogBatch> Store::probe_batch(Instant now) {
  if (!health_.wants_probe(now) || space_ == Space::none || is_leaving_) return std::nullopt;
  turn_.unflushed = true;  // only a flush frees the log
  return cover_batch(now);
}

proto::LogBatch Store::cover_batch(Instant now) {
  health_.disk().began_write(now);
  return outbox_.cover_batch();
}

// --- Flushes ---

Checkpoint Store::checkpoint(env::WriteBatch& out) {
  Checkpoint checkpoint = lifecycle_.checkpoint(out);
  checkpoint.installed = bulk_rows_.take_installed();
  return checkpoint;
}

void Store::flushed(const Checkpoint& checkpoint, Instant now) {
  turn_.now = now;
  appended_without_room_ = 0;
  lifecycle_.flushed(checkpoint);
  truncate_logs();
  bulk_rows_.flushed();
  scanner_.start_next();
  for (const uint64_t file : checkpoint.installed) files_.drop(file);
}

void Store::rewrite(const std::vector<proto::ReplicaKey>& pinning) {
  for (const auto& key : pinning) {
    Replica* replica = replicas_.find(key.range);
    if (replica == nullptr || replica->id() != key.replica) continue;
    if (!replica->is_base_flushed()) continue;  // recovery takes the configuration there from the flushed record
    gather(*replica);
    auto record = replica->rewrite();
    record.hard_state = replica->raft().hard_state();
    write(std::move(record));
  }
}

std::set<uint64_t> Store::snapshot_files() const {
  std::set<uint64_t> files;
  for (const auto& [range, replica] : replicas_) {
    if (const auto install = replica->record().install) files.insert(install->file);
  }
  return files;
}

proto::NodeStatusReply Store::status(const proto::NodeStatusRequest& of) const {
  proto::NodeStatusReply status{identity_.cluster, identity_.node,        identity_.store, identity_.incarnation, {},
                                replicas_.size(),  space_ != Space::ample};
  status.vitals = vitals();
  const bool of_all = of.ranges.empty() && of.keys.empty();
  std::set<RangeId> wanted{of.ranges.begin(), of.ranges.end()};
  for (const Bytes& key : of.keys) {
    if (const Replica* holder = replicas_.holder_of(key)) wanted.insert(holder->range());
  }
  for (auto at = replicas_.begin(); of_all && at != replicas_.end(); ++at) wanted.insert(wanted.end(), at->first);
  for (const RangeId range : wanted) {
    const Replica* replica = replicas_.find(range);
    if (replica == nullptr) continue;
    status.replicas.push_back(replica->status());
    if (quiescence_.misses_leader(*replica)) status.replicas.back().leader = {};
  }
  // N4: who goes on alone lives from the next flush on, and who he was is no more. Nobody is to take him for lost.
  for (const ReplicaRecord& born : lifecycle_.births()) {
    const auto holds = [&](const Bytes& key) { return codec::contains(born.descriptor.span, key); };
    if (of_all || wanted.contains(born.descriptor.id) || std::ranges::any_of(of.keys, holds))
      status.replicas.push_back(newborn_status(born));
  }
  return status;
}

proto::FiguresReply Store::figures(const proto::FiguresRequest& of, Instant now) {
  auto figures = figures_.tell(of, now);
  figures.node = identity_.node;
  figures.store = identity_.store;
  figures.full = space_ != Space::ample;
  figures.vitals = vitals();
  return figures;
}

proto::ChangedRangesReply Store::changed_ranges(const proto::ChangedRangesRequest& request, Instant now) {
  turn_.now = now;
  rest_rounds_.want_rounds(now);
  return list_changed_ranges(replicas_, request);
}

proto::LockedRangesReply Store::locked_ranges(const proto::LockedRangesRequest& request) const {
  proto::LockedRangesReply locked;
  for (const auto& [range, replica] : replicas_) {
    if (replica->has_row_locks(request.awaited)) locked.spans.push_back(replica->descriptor().span);
  }
  return locked;
}

void Store::find_cuts(RequestToken from, const proto::CutsRequest& request, Instant now) {
  turn_.now = now;
  cutter_.want(from, request);
}

}  // namespace ddb::replica
