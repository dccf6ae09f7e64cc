// One replica of one range: its Raft, its machine, and what joins them.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "proto/admin.hpp"
#include "proto/log.hpp"
#include "proto/wire.hpp"
#include "raft/raft.hpp"
#include "replica/closed_ts.hpp"
#include "replica/machine.hpp"
#include "replica/installer.hpp"
#include "replica/laggards.hpp"
#include "replica/membership.hpp"
#include "replica/rate.hpp"
#include "replica/record.hpp"

namespace ddb::replica {

class Replica;

/// What a replica gets from its store.
class ReplicaContext {
 public:
  virtual ~ReplicaContext() = default;
  virtual Instant now() const = 0;
  virtual uint64_t wall_millis() const = 0;
  virtual uint64_t random() = 0;
  virtual env::State& state() = 0;
  virtual bool store_lease_valid() const = 0;  // D5
  // A7, of a store and its disk, as last heard.
  virtual bool any_full() const { return false; }  // false: all have ample space
  virtual proto::Space space_of(StoreId) const { return proto::Space::ample; }
  virtual bool is_silent(StoreId) const { return false; }
  virtual bool is_congested(StoreId) const { return false; }  // OV11; false for this store
  virtual const proto::Vitals* vitals_of(StoreId) const { return nullptr; }  // as PeerWatch, and of this store too
  virtual bool may_have_fitter_peer() const { return false; }                // as StoreHealth
  virtual std::optional<uint32_t> level_of(StoreId store) const = 0;  // as PeerWatch
  /// As StoreLease has it.
  virtual std::optional<uint32_t> cluster_level() const { return std::nullopt; }
  virtual Incarnation incarnation_of(StoreId) const { return {}; }  // as last heard; of no store: this one's
  virtual void tell(const Replica& /*from*/, ReplicaId /*to*/, proto::PeerBody) {}
  virtual const Allowance& allowance() const = 0;
  virtual const proto::LoadLimits& load_limits() const = 0;
  virtual Duration load_step() const { return Load::step_length; }
  virtual void cleared(const env::KeySpan& span) = 0;
  virtual void reply(RequestToken to, Bytes body) = 0;
  /// Replica::timestamp(leadership, cookie, ts) when it comes, if the replica still lives.
  virtual void want_timestamp(Replica& replica, uint64_t leadership, uint64_t cookie) = 0;
  // As MachineHost.
  virtual const regional::Clock& regional_clock() const = 0;
  virtual void want_timestamp_above(Replica& replica, uint64_t leadership, uint64_t cookie, Timestamp above) = 0;
  virtual void reply_when_past(RequestToken to, Bytes body, Timestamp ts) = 0;
  virtual bool has_trace(RangeId range) const = 0;
  virtual void orphaned(proto::Locked locked) = 0;
  virtual const proto::RangeDescriptor* holder_of(BytesView key) const = 0;
  virtual std::optional<proto::ReplicaStatus> status_of(RangeId range) const = 0;
  virtual bool has_reached(const proto::Absorb& right) const = 0;
  /// Has settle() called once more before outputs are taken.
  virtual void touch(Replica& replica) = 0;
  /// Its members are others from now on.
  virtual void members_changed(const std::vector<proto::ReplicaInfo>& before, const std::vector<proto::ReplicaInfo>& now) = 0;
  /// OV6: has Replica::fetched() called when the next fetch is done.
  virtual void await_fetch(const Replica&) {}
  /// OV6: false while the store relies on entries being applied at once.
  virtual bool may_postpone_entries() const { return false; }
  /// False: that store is silent, stalled or about to stop, and is to be handed no leadership.
  virtual bool may_take_over(StoreId) const { return true; }
  /// As MachineHost::version_bound().
  virtual std::shared_ptr<const Timestamp> version_bound() { return nullptr; }
  /// F12: what was closed for it since it went to rest.
  virtual Timestamp closed_at_rest(const Replica&) const { return {}; }
};

using MachineFactory = std::function<std::unique_ptr<Machine>(MachineHost&)>;

/// OV9: requests, by the node whose disk they wait for; zero: this store's.
using DiskWaiters = std::map<NodeId, std::vector<RequestToken>>;

/// How much log one replica may keep for others of what it has applied and flushed.
struct KeptLog {
  size_t bytes = 0;                // its newest entries stay in any case
  bool slow_followers = false;     // a leader also keeps what any follower still lacks
  std::optional<LogIndex> pinned;  // a snapshot on its way ends here: what follows it stays
  bool active_voters = false;      // a leader keeps at least what the voters lack that answer (OV11)
};

/// Deterministic; one thread. Life, as far as the log tells:
///
///   uninitialised --snapshot installed--> serving
///   uninitialised --its left neighbour splits here--> serving
///   created with a descriptor (C5) --> serving
class Replica final : public MachineHost {
 public:
  /// `record` and `initial` agree: see Store's recovery.
  Replica(ReplicaContext& context, RangeId range, const raft::Options& options, ReplicaRecord record,
          raft::Initial initial, const MachineFactory& factory);
  ~Replica() override;

  RangeId range() const { return range_; }
  const raft::Raft& raft() const { return raft_; }
  bool initialised() const { return static_cast<bool>(descriptor_.id); }
  proto::ReplicaStatus status() const;
  proto::RangeFigures figures(Instant now) const;
  Machine::Size size() const { return machine_->size(); }
  /// Starts to load into the processor's cache what most inputs read.
  void prefetch() const;
  size_t cache_bytes() const { return machine_->cache_bytes(); }
  void age_caches() { machine_->age_caches(); }
  const Load& measured() const { return load_; }
  uint64_t requests_per_1000s(Instant now) const { return requests_.per_1000s(now); }
  bool wants_threshold() const { return announced_ && machine_->wants_threshold(); }
  bool is_collecting() const { return announced_ && machine_->is_collecting(); }
  proto::RangeChange change_since(Timestamp since) const { return machine_->change_since(since); }
  bool has_row_locks(bool awaited) const { return machine_->has_row_locks(awaited); }
  bool has_refused_writes() const { return machine_->has_refused_writes(); }

  /// Where a member is: as the descriptor says, or the one that a change under way brings; or where it was heard from, if it
  /// came later than both.
  StoreId store_of(ReplicaId member) const;
  void heard(ReplicaId member, StoreId from) { if (!proto::lists(descriptor_, member)) heard_from_[member] = from; }

  // Inputs.
  void step(const proto::RaftMessage& message);
  void request(RequestToken from, BytesView body);
  /// False: others of its group are needed for that, and it has to wake.
  bool answer_at_rest(RequestToken from, BytesView body);
  void closed(ConnectionId connection);
  void tick();
  void timestamp(uint64_t leadership, uint64_t cookie, Timestamp ts);
  void synced(BatchNumber batch);
  void fetched() { machine_->fetched(); }
  /// OV6: its next entry waits for the disk.
  bool has_postponed_entry() const { return has_postponed_entry_; }
  /// As Machine::list_disk_waiters().
  void list_disk_waiters(DiskWaiters& out, Duration election_timeout) const;
  Laggards laggards() const { return {*this, context_}; }
  void bow_out();  // before it is no more (C3): whoever waits for it is told
  /// SK4, A7: whether another member is fitter to lead. Then make_way() asks it to, once it is near.
  bool should_make_way() const;
  void make_way();
  raft::Raft& raft() { return raft_; }

  // Closed timestamps.
  /// F5: promises `ts`, if it leads, and what may be promised ahead of time (E1). The oracle has given `fresh` by now, which is higher.
  void close(Timestamp ts, Timestamp fresh);
  bool looks_ahead() const { return announced_ && machine_->looks_ahead(); }
  void told(ReplicaId from, const proto::PeerBody& body) { machine_->told(from, body); }
  std::optional<proto::PeerBody> bequest(Machine::Heir heir) { return machine_->bequest(heir); }
  /// RC10: this is the right half of `left`, just split.
  void split_from(const Replica& left) { machine_->split_above(left.machine_->highest_used()); }
  std::optional<Timestamp> closed() const override;
  /// Where it is now, that much is closed: it has it from its left half (F9), or was told while it rested (F12).
  void know_closed(Timestamp ts) { closed_.hear({ts, {}}, raft_.applied_index()); }
  /// Nothing commits here at or below `ts` from now on.
  void raise_floor(Timestamp ts) { (void)machine_->close(ts); }
  Timestamp closed_at_split() const { return closed_at_split_; }

  // Quiescence (Q1): Raft's time stands still until wake(). The store says when: replica/quiescence.hpp.
  bool quiesced() const { return quiesced_; }
  void sleep() { quiesced_ = true; }
  void wake();
  /// True for a leader that has no request, entry or message under way.
  bool is_idle() const { return announced_ && raft_.is_idle() && !machine_->busy(); }
  /// What a leader tells the others, if nothing was asked of it since `since` and nothing is under way.
  /// `without`: members that cannot be reached.
  std::optional<proto::Rest> restful(Instant since, const std::vector<ReplicaId>& without) const;
  bool agrees(ReplicaId from, const proto::Rest& rest) const;

  /// What one batch gathers from this replica.
  struct Gathered {
    std::vector<proto::RaftMessage> now;         // B1: free
    std::vector<proto::RaftMessage> after_sync;  // B1: bound to the batch
    std::optional<proto::LogRecord> record;
    std::vector<ReplicaId> snapshots_wanted;
  };
  Gathered gather(BatchNumber batch);
  BatchNumber gathered() const { return gathered_; }  // the last batch that took anything from it
  /// Applies what is committed and synced here (A1), tells the machine what became of its wishes.
  void settle();

  /// S1: its left neighbour here has split. Term and vote of the time before stay (C1).
  void begin(const proto::RangeDescriptor& descriptor, const proto::Base& base, proto::Config config);
  std::optional<Instant> begun() const { return begun_; }  // when that was, in this life
  /// The members that what was applied since the last call has left out for good: to be told, by a leader (N3).
  std::vector<proto::ReplicaInfo> take_dismissed() { return std::exchange(dismissed_, {}); }
  /// When a leader of its group last spoke to it, or it was asked about, or woke (C4).
  Instant active() const { return active_; }  // when something was last asked of it
  Instant heard_leader() const { return heard_leader_; }
  void note_leader(Instant now) { heard_leader_ = now; }

  /// The ranges that what was applied since the last call split off.
  std::vector<proto::RangeDescriptor> take_split_off() { return std::exchange(split_off_, {}); }

  // Merges (M1, M2).
  const proto::Frozen* frozen() const { return machine_->frozen(); }
  UnappliedIds coming(BytesView command) const { return machine_->coming(command); }
  /// What its next entry waits for.
  const std::optional<proto::Absorb>& awaited() const { return awaited_; }
  /// The range that what was applied last has taken in.
  std::optional<RangeId> take_absorbed() { return std::exchange(absorbed_, {}); }
  /// FREEZE is applied, and the log does not say yet that it is committed (A5).
  bool owes_commit() const;
  /// For the batch, after gather().
  proto::LogRecord log_commit(BatchNumber batch);

  // Snapshots (I3). From start_switch() on nothing is applied and no message is heard until the flush that holds
  // the switch is durable; then the log begins anew, and rows follow in pieces.
  void start_switch(ReplicaId from, const proto::SnapshotChunk& head);
  bool switching() const { return switch_.has_value(); }
  /// What the snapshot makes of it; without one, what it is.
  const proto::RangeDescriptor& switching_to() const { return switch_ ? switch_->record.descriptor : descriptor_; }
  bool installing() const { return is_being_installed() || awaits_rows(); }
  bool is_being_installed() const { return switch_ || installer_; }
  /// It has lost some, and asks the leader for a snapshot. Until it is in place it votes and keeps the log, serves nobody, and
  /// applies what others here need of it (H4).
  bool awaits_rows() const { return lost_rows_.has_value(); }
  /// What it has just taken in, or come of, has lost rows.
  void lose_rows();
  /// Of one that awaits rows: its left neighbour takes it in as of that entry (M2).
  void apply_up_to(LogIndex last) { apply_max_ = std::max(apply_max_, last); }
  std::vector<env::TableSpan> spans() const { return spans(descriptor_); }
  std::vector<env::TableSpan> spans(const proto::RangeDescriptor& descriptor) const { return machine_->spans(descriptor); }
  /// Puts the next rows in place, about `bytes_max` of them. Returns the bytes put. An error stops the store.
  Result<size_t> install(env::SnapshotFiles& files, size_t bytes_max);

  // H1. A damaged replica serves nobody and stands back from leading; it votes and applies on.
  const proto::Health* health() const { return machine_->health(); }
  bool damaged() const { return damaged_; }
  bool met_damage() const { return machine_->met_damage(); }
  void begin_check(Timestamp now) { machine_->begin_check(now); }
  void conclude_check(LogIndex check, std::vector<ReplicaId> damaged, std::vector<ReplicaId> silent, bool stopped);
  LogIndex flushed_applied() const { return flushed_applied_; }
  /// I1: a snapshot lists its receiver only if the flush that it is made of does. Later changes may be waiting for him.
  bool flushed_as_member(ReplicaId id) const;

  // Flush.
  ReplicaRecord record() const;
  /// What the flush that is about to begin is to say of it; nullopt: that is in the state.
  std::optional<ReplicaRecord> checkpoint();
  void flushed(const ReplicaRecord& record);  // now durable in the state
  /// The log begins where the last flush says, so that it can be written anew.
  bool is_base_flushed() const { return flushed_base_ == raft_.base(); }
  /// Truncates the log down to what may be kept, as far as the last flush allows.
  void truncate(const KeptLog& kept);
  /// By how much its log in memory has grown, or shrunk, since the last call.
  ptrdiff_t log_growth();
  size_t counted_log_bytes() const { return counted_log_bytes_; }
  /// W8: everything the log holds of this replica, to be written anew at its head.
  proto::LogRecord rewrite();

  // MachineHost.
  Instant now() const override { return context_.now(); }
  uint64_t wall_millis() const override { return context_.wall_millis(); }
  uint64_t random() override { return context_.random(); }
  env::State& state() override { return context_.state(); }
  const proto::RangeDescriptor& descriptor() const override { return descriptor_; }
  ReplicaId id() const override { return raft_.id(); }
  bool leads() const override { return announced_; }
  Term term() const override { return raft_.term(); }
  ReplicaId leader() const override { return raft_.leader(); }
  bool lease_valid() const override;
  LogIndex reached() const override { return raft_.applied_index(); }
  LogIndex last() const override { return raft_.last().index; }
  Incarnation incarnation() const override { return context_.incarnation_of({}); }
  Incarnation incarnation_of(ReplicaId member) const override;
  void tell(ReplicaId to, proto::PeerBody body) override { context_.tell(*this, to, std::move(body)); }
  std::optional<Error> no_room() const override;
  std::optional<Error> no_room_to_delete() const override;
  std::optional<Error> no_room_from(proto::Space mark) const;
  bool is_quorum_of(const std::function<bool(StoreId)>& counts) const;
  uint32_t level() const override;
  std::optional<uint32_t> level_of(ReplicaId member) const override;
  const Allowance& allowance() const override { return context_.allowance(); }
  void cleared(const env::KeySpan& span) override { context_.cleared(span); }
  bool config_settled() const override;
  std::vector<Follower> followers() const override;
  bool has_congested_voter() const override { return static_cast<bool>(laggards().congested_voter()); }
  Result<LogIndex> propose_members(const proto::RangeDescriptor& next) override;
  void transfer_away() override;
  bool has_trace(RangeId range) const override { return context_.has_trace(range); }
  void orphaned(proto::Locked locked) override { context_.orphaned(std::move(locked)); }
  const proto::RangeDescriptor* holder_of(BytesView key) const override { return context_.holder_of(key); }
  void split(const proto::RangeDescriptor& left, const proto::RangeDescriptor& right) override;
  std::optional<proto::ReplicaStatus> status_of(RangeId range) const override { return context_.status_of(range); }
  bool has_reached(const proto::Absorb& right) override;
  void defer() override { raft_.defer(); }
  void hurry() override;
  void hurry_followers() override { raft_.hurry_followers(); }
  void become(const proto::RangeDescriptor& next, std::optional<RangeId> absorbed) override;
  Result<LogIndex> propose(Bytes command, uint64_t cookie) override;
  Result<LogIndex> change_replicas(const proto::ChangeReplicasRequest& request, uint64_t cookie) override;
  Result<void> hand_over(ReplicaId to) override;
  void confirm(uint64_t cookie) override;
  void want_timestamp(uint64_t cookie) override;
  std::shared_ptr<const Timestamp> version_bound() override { return context_.version_bound(); }
  const regional::Clock& regional_clock() const override { return context_.regional_clock(); }
  void want_timestamp_above(uint64_t cookie, Timestamp above) override {
    context_.want_timestamp_above(*this, leadership_, cookie, above);
  }
  void reply_when_past(RequestToken to, Bytes body, Timestamp ts) override;
  void await_fetch() override { context_.await_fetch(*this); }
  bool may_postpone_entry() const override;
  void postpone_entry() override;
  std::vector<BytesView> next_commands() const override;
  Load* load() override { return &load_; }
  void reply(RequestToken to, Bytes body) override;

 private:
  struct Proposal {
    Term term;
    uint64_t cookie;
    Instant at{};
  };
  struct Switch {
    ReplicaId from;
    ReplicaRecord record;
    proto::Config config;
  };
  struct PendingHardState {
    BatchNumber batch;
    proto::HardState hard;
  };

  void finish_switch();
  void follow_role();
  Result<void> transfer(ReplicaId to);
  void follow_health();
  bool is_damaged(ReplicaId member) const;
  void resign();
  void change_descriptor(proto::RangeDescriptor next);
  LogIndex applicable() const;
  LogIndex last_split_or_merge() const;
  bool apply_next();
  bool apply_command(const proto::Entry& entry, env::WriteBatch& out);
  bool holds_freeze() const;
  void apply_config(const proto::Entry& entry, env::WriteBatch& out);
  void release_removed();
  Membership membership() const;
  void note_proposal(LogIndex index, uint64_t cookie);
  std::optional<uint64_t> own_cookie(const proto::Entry& entry);
  void serve_confirmed();
  void add_promise(std::vector<proto::RaftMessage>& messages) const;

  ReplicaContext& context_;
  const RangeId range_;
  proto::RangeDescriptor descriptor_;
  raft::Raft raft_;
  std::unique_ptr<Machine> machine_;

  Term led_term_;           // of the leadership that the machine's wishes belong to; zero: not leading
  uint64_t leadership_ = 0;  // counts leaderships: answers to older ones are dropped
  bool announced_ = false;  // the machine was told became_leader

  std::map<LogIndex, Proposal> proposals_;
  std::map<uint64_t, uint64_t> confirming_;     // read context -> cookie
  std::multimap<LogIndex, uint64_t> confirmed_;  // waits for apply -> cookie
  uint64_t last_context_ = 0;

  std::optional<Instant> begun_;
  std::optional<proto::RangeDescriptor> next_;  // what this range is once the entry in hand is applied
  std::vector<proto::RangeDescriptor> split_off_;
  Timestamp closed_at_split_;
  std::optional<RangeId> absorbed_;
  std::optional<proto::Absorb> awaited_;
  bool has_postponed_entry_ = false;
  LogIndex recovery_end_;  // A5: no entry up to this one is postponed
  std::vector<proto::ReplicaInfo> dismissed_;
  ClosedTimestamps closed_;
  proto::Closed promise_;         // the newest that was made here, to be told the others
  Term applied_term_;
  BatchNumber gathered_;          // the last one that took from this replica
  proto::HardState proven_hard_;  // W6: a flush carries only this
  std::vector<PendingHardState> unproven_hard_;
  ReplicaRecord checkpointed_;    // what the state says, or will after the flush under way
  proto::Base flushed_base_;
  LogIndex flushed_applied_;
  bool flushed_installing_;
  std::optional<Install> lost_rows_;  // as the record has it
  LogIndex apply_max_;                // while it awaits rows
  size_t counted_log_bytes_ = 0;
  std::map<ReplicaId, StoreId> heard_from_;
  bool quiesced_ = false;
  bool damaged_ = false;
  Instant active_;  // when something was last asked of it
  Instant heard_leader_;
  Instant make_way_due_{};
  Rate requests_;
  Load load_;
  std::optional<Switch> switch_;
  std::optional<Installer> installer_;
};

}  // namespace ddb::replica
