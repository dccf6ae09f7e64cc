// The replicas of one data directory, and the one log and state that they share.
//
// Deterministic, one thread, no I/O: the shell (server/) and the simulator feed it, and do what it says.
//   inputs    peer, request, closed, oracle_answer, tick, batch_synced, flushed
//   outputs   take(): messages, replies, questions to the oracle
//             next_batch(): what to write and sync next, asked for whenever the log is idle
//             checkpoint(): at the switch of a flush
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "env/random.hpp"
#include "replica/bulk_rows.hpp"
#include "replica/cache_budget.hpp"
#include "replica/checker.hpp"
#include "replica/closer.hpp"
#include "replica/collection.hpp"
#include "replica/commit_wait.hpp"
#include "replica/split_key_finder.hpp"
#include "replica/figures.hpp"
#include "replica/founder.hpp"
#include "replica/loss_recovery.hpp"
#include "replica/old_image.hpp"
#include "replica/removals.hpp"
#include "replica/reporter.hpp"
#include "replica/snapshot_receiver.hpp"
#include "replica/store_health.hpp"
#include "replica/store_lease.hpp"
#include "replica/trailing_appends.hpp"
#include "replica/version_bounds.hpp"
#include "replica/write_pace.hpp"

namespace ddb::replica {

/// What the logs of all replicas together may keep in memory, once it is applied and flushed, for others that lack it.
struct TruncationOptions {
  size_t keep_bytes = 8 << 20;       // in any case: who lags a little needs no snapshot
  size_t keep_bytes_max = 32 << 20;  // for followers that lag much; beyond, they get snapshots
  size_t keep_bytes_active = 0;      // OV11: of entries that voters which answer still lack
};

struct StoreOptions {
  raft::Options raft;  // id and seed are set per replica
  TruncationOptions truncation;
  uint64_t seed = 0;
  bool has_oracle = true;  // false: this is an oracle's own store, without lease, map or first range
  // F3: what was overwritten or erased this long ago, in oracle time, may go, unless the metadata say otherwise. No read
  // reaches further back without protection, and no commit can be repeated later (P9: it must outlast any retry). Ten
  // minutes hold a long report, and bound what a row that changes all the time costs.
  Duration collect_age = std::chrono::minutes{10};
  // F5: what is older than this, and a little more, can be read on any replica. A commit that takes longer takes another timestamp.
  Duration closed_lag = std::chrono::milliseconds{250};
  Duration check_interval = std::chrono::hours{24};  // H1: of each range, unless the metadata say otherwise
  Duration load_step = Load::step_length;            // of what is measured (U1)
  Duration quiet_patience = std::chrono::hours{1};   // C4: a quiesced replica asks so often whether it is still one
  size_t lingering_max = 16;                         // Q4: leaders that stay awake for further requests
  regional::Source wall_clock{};                     // RC5
  size_t bulk_bytes = BulkRows::bytes_per_flush;     // of rows that are installed or cleared between two flushes
  size_t log_bytes_max = SIZE_MAX;                   // OV10: in memory; beyond, followers that wait for the disk or a snapshot take no more
  size_t cache_bytes_max = SIZE_MAX;                 // OV13
};

using proto::Space;

struct StoreOutputs {
  std::vector<proto::PeerBatch> messages;  // at most one per peer store
  std::vector<StoreReply> replies;
  std::vector<OracleCall> oracle_calls;
  std::vector<proto::Locked> orphans;  // V4: to be found out about at their anchors, in whatever range these are
  std::vector<std::string> warnings;    // one line each, for people
  std::optional<Error> failed;  // the store cannot go on: the process must end
};

class Store final : private ReplicaContext, private SnapshotHost {
 public:
  /// Recovers every replica from the state's records and the log, and applies at least the committed splits
  /// and merges before anything is answered (A5). bad_data: log and state disagree (W5), naming the range.
  /// `next` is the number of the first batch to come. `state` gets its fetcher only afterwards.
  static Result<std::unique_ptr<Store>> recover(const StoreOptions& options, const StoreIdentity& identity,
                                                env::State& state, env::SnapshotFiles& files,
                                                std::vector<proto::LogBatch> log, BatchNumber next,
                                                MachineFactory factory, Instant now);
  ~Store() override;

  /// Creates a replica with a descriptor that all its first replicas share: C5, and an oracle's own group.
  /// Does nothing when there is a trace of the range here, or of its keys. The replica lives from the next flush on: until its
  /// record is durable it takes part in nothing, so a crash leaves either no trace or a whole replica.
  void create(const proto::RangeDescriptor& descriptor);

  // Inputs. `now` never goes back; wall clock in Unix milliseconds.
  void tick(Instant now, uint64_t wall_millis);  // at next_tick(), or earlier
  void peer(const proto::PeerBatch& batch, Instant now);
  void request(RequestToken from, RangeId range, BytesView body, Instant now);
  /// U11, to be asked before that of who has waited so long for the core: when it is worth asking again; nullopt: it is let in.
  std::optional<Duration> turn_away(RangeId range, proto::Errand errand, BytesView body, Duration waited, Instant now);
  void closed(ConnectionId connection, Instant now);
  void oracle_answer(uint64_t token, Result<proto::OracleReply> reply, Instant now);
  void batch_synced(BatchNumber batch, Instant now);
  void unreachable(StoreId peer, Instant now);
  /// SK6: the link to `peer` keeps losing packets. To be repeated with each heartbeat while that lasts.
  void loses_packets(StoreId peer) { health_.loses_packets(peer); }
  void snapshot_made(uint64_t id, Result<env::SnapshotMade> made, Instant now);
  void snapshot_sealed(uint64_t id, Result<void> done, Instant now);
  void scanned(uint64_t id, Result<RowSum> sum, Instant now);
  void space(Space left, Instant now);
  /// OV6: a fetch is done, or more of a snapshot file is cached.
  void fetched(Instant now);
  /// A8: the disk has ended no read for seconds. To be repeated while that lasts.
  void reads_stall(Instant now) { health_.disk().reads_stall(now); }
  /// OV10: from now on, followers drop appends whose entries have more bytes than this.
  void limit_appends(size_t bytes) { append_bytes_max_ = bytes; }
  /// OV11: tells the other stores whether flushes lag here.
  void set_congested(bool is_congested);
  /// Hands over every leadership. Returns how many are still led.
  size_t drain(Instant now);
  /// UP5, before a clean stop: as drain(), and from now on the store takes over no leadership. Ranges without a successor do not count.
  size_t leave(Instant now);

  /// DG1: proposes an empty entry, if the range is led here.
  void append_noop(RangeId range, Instant now);
  /// DG5: the last heartbeats of a store whose disk has failed. They acknowledge nothing.
  std::vector<proto::PeerBatch> disk_failed();

  /// H1: begins a check of those of the ranges that are led here; none named: of all. Returns how many.
  size_t check(const std::vector<RangeId>& ranges, Instant now);

  /// N4: as the oracle orders; of an oracle's own group, as people do. What cannot be done yet is to be ordered again: it is done once
  /// the replica is gone, and the one in its place lives from the next flush on.
  void go_alone(const proto::GoAlone& order) { loss_.go_alone(order); }

  /// Carries out what the inputs caused. Call once per turn, before taking outputs.
  void settle(Instant now);
  StoreOutputs take();
  /// The next group commit, or nullopt when there is nothing to make durable.
  std::optional<proto::LogBatch> next_batch(Instant now);
  bool next_batch_pending() const { return outbox_.has_records(); }
  /// When tick() has something to do; later inputs may bring it forward.
  Instant next_tick() const;
  /// When settle() has something to do, even without input: a timestamp or a reply waits for the regional clock (RC4, RC6).
  Instant next_settle() const {
    if (commit_wait_.empty() && !timestamps_.wants_regional()) return Instant::max();
    return std::min(commit_wait_.due(turn_.now), timestamps_.regional_due());
  }
  /// A batch without records, for a log that has gone idle: it covers the last one (W2).
  proto::LogBatch cover_batch(Instant now);

  /// Adds the replicas' records to the generation that is about to be flushed (A2).
  Checkpoint checkpoint(env::WriteBatch& out);
  void flushed(const Checkpoint& checkpoint, Instant now);
  /// W8: these replicas pin old segments of the log.
  void rewrite(const std::vector<proto::ReplicaKey>& pinning);

  std::set<uint64_t> snapshot_files() const;  // that replicas are being installed from
  proto::NodeStatusReply status(const proto::NodeStatusRequest& of = {}) const;
  /// J38.
  proto::ChangedRangesReply changed_ranges(const proto::ChangedRangesRequest& request, Instant now);
  proto::LockedRangesReply locked_ranges(const proto::LockedRangesRequest& request) const;
  /// What its ranges are asked and hold. The shell adds how large the disk is.
  proto::FiguresReply figures(const proto::FiguresRequest& of, Instant now);
  /// The shell has computed for so long since it last said so: that is shared out among those replicas that had something to do.
  void worked(Duration time, Instant now);
  /// Answered by a reply as others are.
  void find_cuts(RequestToken from, const proto::CutsRequest& request, Instant now);
  const Replica* replica(RangeId range) const { return replicas_.find(range); }
  // For the log of whoever runs it.
  const Replicas& replicas() const { return replicas_; }
  const PeerWatch& peers() const { return quiescence_.peers(); }
  const proto::Vitals& vitals() const { return health_.vitals(); }
  Duration last_sync_time() const { return health_.disk().last_sync_time(); }
  bool is_from_old_image() const { return old_image_.is_recent(); }  // N8
  bool has_lease() const { return store_lease_valid(); }
  const regional::Clock& regional_clock() const override { return timestamps_.clock(); }
  uint64_t commit_waits() const { return commit_wait_.count(); }

  /// A11, for a store that runs only as long as its client: a last look at what may be collected.
  void collect_last() { collection_.look_last(); }
  /// That look is under way, or a write was refused and there is garbage to remove.
  bool is_making_room() const;
  /// A11, for a write that waits for space: looks at once at what may be collected.
  void collect_soon() { collection_.look_soon(); }
  bool is_collecting() const;

  /// OV9: the requests that wait for the disk, or may be queued behind one that does.
  DiskWaiters disk_waiters() const;
  size_t cache_bytes() const { return caches_.bytes(); }  // OV13
  size_t log_bytes() const { return log_bytes_; }  // of all replicas, in memory

  bool has_unflushed() const { return turn_.unflushed; }
  bool wants_flush() const { return turn_.wants_flush; }  // now, rather than in its time
  /// UP1: what may be written; nullopt: the oracle has not said.
  std::optional<uint32_t> cluster_level() const override { return lease_.level(); }

 private:
  Store(const StoreOptions& options, const StoreIdentity& identity, env::State& state, env::SnapshotFiles& files,
        MachineFactory factory, BatchNumber next, Instant now);

  // ReplicaContext.
  Instant now() const override { return turn_.now; }
  uint64_t wall_millis() const override { return wall_millis_; }
  uint64_t random() override { return random_.next(); }
  env::State& state() override { return state_; }
  bool store_lease_valid() const override { return !options_.has_oracle || lease_.is_valid(); }
  bool any_full() const override { return space_ != Space::ample || quiescence_.peers().any_full(); }
  Space space_of(StoreId store) const override { return is_here(store) ? space_ : quiescence_.peers().space_of(store); }
  bool is_silent(StoreId store) const override { return !is_here(store) && quiescence_.peers().is_silent(store); }
  bool is_congested(StoreId store) const override { return quiescence_.peers().is_congested(store); }
  const proto::Vitals* vitals_of(StoreId store) const override { return is_here(store) ? &vitals() : peers().vitals_of(store); }
  bool may_have_fitter_peer() const override { return health_.may_have_fitter_peer(); }
  std::optional<uint32_t> level_of(StoreId store) const override {
    return is_here(store) ? std::optional{identity_.knows} : quiescence_.peers().level_of(store);
  }
  Incarnation incarnation_of(StoreId store) const override { return store ? quiescence_.peers().incarnation_of(store) : identity_.incarnation; }
  void tell(const Replica& from, ReplicaId to, proto::PeerBody body) override { outbox_.send(from, to, std::move(body)); }
  const Allowance& allowance() const override { return collection_.allowance(); }
  const proto::LoadLimits& load_limits() const override { return figures_.limits(); }
  Duration load_step() const override { return options_.load_step; }
  void cleared(const env::KeySpan& span) override { collection_.cleared(span); }
  void reply(RequestToken to, Bytes body) override { replies_.push_back({to, std::move(body)}); }
  void want_timestamp(Replica& replica, uint64_t leadership, uint64_t cookie) override;
  void want_timestamp_above(Replica& replica, uint64_t leadership, uint64_t cookie, Timestamp above) override;
  void reply_when_past(RequestToken to, Bytes body, Timestamp ts) override;
  bool has_trace(RangeId range) const override { return splits_.expects(range) || lifecycle_.has_trace(range); }
  void orphaned(proto::Locked locked) override { orphans_.push_back(std::move(locked)); }
  const proto::RangeDescriptor* holder_of(BytesView key) const override;
  std::optional<proto::ReplicaStatus> status_of(RangeId range) const override;
  bool has_reached(const proto::Absorb& right) const override { return merges_.has_reached(right); }
  void touch(Replica& replica) override { replicas_.touch(replica.range()); }
  void members_changed(const std::vector<proto::ReplicaInfo>& before, const std::vector<proto::ReplicaInfo>& now) override {
    quiescence_.members_changed(before, now);
  }
  void await_fetch(const Replica& replica) override { fetching_.insert(replica.range()); }
  bool may_postpone_entries() const override { return !merges_.has_survivor(); }  // N4
  bool may_take_over(StoreId store) const override { return !is_leaving_ || quiescence_.peers().is_well(store); }
  std::shared_ptr<const Timestamp> version_bound() override { return version_bounds_.want(turn_.now); }
  Timestamp closed_at_rest(const Replica& replica) const override { return rest_rounds_.closed(replica); }

  // SnapshotHost.
  Replica* find(RangeId range) override { return replicas_.find(range); }
  void send(const Replica& from, ReplicaId to, proto::PeerBody body) override { outbox_.send(from, to, std::move(body)); }
  bool overlaps(const proto::RangeDescriptor& range) const override { return merges_.overlaps(range); }
  void give_up(const Replica& replica, const proto::RangeDescriptor& next) override;
  void copy_failed(const Replica& replica, ReplicaId to, const Error& error) override { checker_.copy_failed(replica, to, error); }

  bool is_here(StoreId store) const { return store == identity_.store; }
  TimestampQueue::Done timestamp_for(const Replica& replica, uint64_t leadership, uint64_t cookie);
  void follow_clock();
  void tell_space(bool full);
  bool may_make_way() const { return space_ != Space::ample || may_have_fitter_peer(); }
  void make_way();
  std::optional<proto::LogBatch> probe_batch(Instant now);
  bool has_memory(const Replica& replica, const proto::AppendEntries& append) const;
  bool has_room(const proto::AppendEntries& append);
  std::unique_ptr<Replica> make_replica(RangeId range, ReplicaRecord record, raft::Initial initial);
  void restart(RecoveredReplica replica, ReplicaRecord record);
  void forget(const Replica& replica);
  void deliver(StoreId from, const proto::PeerMessage& message);
  void step(Replica& replica, const proto::PeerMessage& message);
  void commit_before_rest(Replica& replica, ReplicaId leader, const proto::Rest& rest);
  Bytes nowhere(BytesView request) const;
  void look_at(Replica& replica);
  void release_deferred();
  void gather(Replica& replica);
  void log_commit(Replica& replica);
  void write(proto::LogRecord record);
  void truncate_logs();
  void count_log(Replica& replica);
  bool busy() const;

  const StoreOptions options_;
  const StoreIdentity identity_;
  env::State& state_;
  env::SnapshotFiles& files_;
  const MachineFactory factory_;
  Random random_;
  uint64_t wall_millis_ = 0;
  Space space_ = Space::ample;
  size_t appended_without_room_ = 0;  // bytes, since a flush gave log back
  Instant make_way_due_{};
  size_t append_bytes_max_ = SIZE_MAX;
  bool is_congested_ = false;
  bool is_leaving_ = false;
  bool has_new_vitals_ = false;  // for the next messages

  // What all of them work on.
  StoreTurn turn_;
  Replicas replicas_;
  CacheBudget caches_{replicas_, options_.cache_bytes_max};
  Shedding shedding_;
  Figures figures_{replicas_, shedding_};
  Outbox outbox_;
  std::vector<StoreReply> replies_;
  std::vector<proto::Locked> orphans_;
  size_t log_bytes_ = 0;        // of all replicas, in memory
  size_t truncated_to_ = 0;     // as they were when truncation was last thought of
  RangeSet unsynced_;  // took part in batches that may not be synced yet
  TrailingAppends trailing_;
  WritePace write_pace_;
  RangeSet deferring_;  // those that may have deferred entries (B5)
  std::set<RangeId> fetching_;  // those that wait for a fetch (OV6)

  // The life of replicas.
  ClosedTsSideTransport rest_rounds_{outbox_, timestamps_};
  Quiescence quiescence_;
  Clearings clearings_;
  BulkRows bulk_rows_;
  Lifecycle lifecycle_;
  Splits splits_;
  Merges merges_;

  // What the oracle is asked, and told.
  OracleCalls calls_;
  TimestampQueue timestamps_;
  VersionBounds version_bounds_{timestamps_};
  CommitWait commit_wait_{timestamps_.clock()};
  StoreHealth health_{identity_.store, quiescence_.peers(), timestamps_};
  StoreLease lease_;
  Founder founder_;
  Reporter reporter_{calls_};
  Collection collection_;
  Closer closer_;
  Removals removals_;
  LossRecovery loss_;

  SnapshotSender sender_;
  SnapshotReceiver receiver_;
  Scanner scanner_;
  Checker checker_;
  SplitKeyFinder cutter_;
  OldImage old_image_{turn_, replicas_, outbox_};
};

}  // namespace ddb::replica
