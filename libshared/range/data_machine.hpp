// The state machine of a range: versions of rows, locks and records of transactions.
//
// The leader evaluates requests, every replica applies commands. Parts: data_state (what commands change),
// evaluate_read, evaluate_commit, evaluate_record, latches, lock_waits, riders, row_locks, sweeper, collector. Here is the order of things, and who
// waits for what:
//
//   request -> known -> latched -> leased -> evaluated -> answered                  a read, a settle, a refusal
//                          ^                    |
//                          |                    +-> proposed -> applied -> leased -> answered     a commit
//                          +-- fresh C (P8) ----+
//                 ^                             |
//                 +-- another's lock, gone (K1) +
//
// A read that locks rows has them (K5) before it is latched.
//
//   known    the oracle has given all its timestamps (R1); a write: the floor of this term is known too (L2)
//   latched  nothing that it must see is on its way (R1)
//   leased   this replica leads for certain: by lease, or else by asking a quorum once for all who wait (L1)
//
// A request whose rows are not in memory is evaluated again once they are; a write keeps its latches (OV6).
//
// With regional clocks, an answer then waits until what it tells of is past (RC4, reply_delay.hpp).
//
// None of this is for what is closed: that any replica can answer at once (F13, past_reads.hpp).
//
// Losing leadership fails everyone, with a redirect: in doubt for those who had proposed.
#pragma once

#include <optional>
#include <vector>

#include "env/disk_wait.hpp"
#include "range/applier.hpp"
#include "range/collector.hpp"
#include "range/data_options.hpp"
#include "range/evaluate_commit.hpp"
#include "range/evaluate_read.hpp"
#include "range/evaluate_record.hpp"
#include "range/leader_floors.hpp"
#include "range/lock_succession.hpp"
#include "range/lock_waits.hpp"
#include "range/merge.hpp"
#include "range/oracle_timestamps.hpp"
#include "range/orphan_watch.hpp"
#include "range/page_limits.hpp"
#include "range/past_reads.hpp"
#include "range/question_round.hpp"
#include "range/range_upkeep.hpp"
#include "range/read_promises.hpp"
#include "range/riders.hpp"
#include "range/row_locks.hpp"
#include "range/split.hpp"
#include "range/tally.hpp"
#include "range/task.hpp"
#include "range/task_table.hpp"
#include "range/txn_status_cache.hpp"
#include "replica/machine.hpp"

namespace ddb::range {

class DataMachine : public replica::Machine {
 public:
  /// Calls nothing of the host: loaded() must follow before anything else.
  DataMachine(replica::MachineHost& host, const DataOptions& options);

  const replica::DataRecord& record() const { return applier_.record(); }

  void apply(LogIndex index, Term term, BytesView command, std::optional<uint64_t> cookie,
             env::WriteBatch& out) override;
  void request(replica::RequestToken from, BytesView body) override;
  bool answer_at_rest(replica::RequestToken from, BytesView body) override { return past_.answer_at_rest(from, body); }
  bool close(Timestamp ts) override;
  void look_ahead(Timestamp fresh, bool leased) override;
  bool looks_ahead() const override { return record().ahead_ms > 0; }
  void told(ReplicaId from, const proto::PeerBody& body) override;
  std::optional<proto::PeerBody> bequest(Heir heir) override;
  Timestamp highest_used() const override { return oracle_.highest_used(); }
  void split_above(Timestamp used) override { oracle_.split_above(used); }
  void tell(proto::RangeFigures& out) const override;
  uint32_t level_wanted() const override;
  /// Nobody renews promises while it rests, or erases what was aborted, or copies row locks.
  bool busy() const override {
    if (options_.row_locks.copies && (!row_locks_.empty() || succession_.has_copy())) return true;
    return !tasks_.empty() || past_.any_waiting() || record().ahead_ms > 0 || record().tentatives.any(mvcc::Tentative::State::aborted);
  }
  void fetched() override;
  void list_disk_waiters(std::vector<replica::RequestToken>& out, bool is_log_slow) const override;
  void connection_closed(replica::ConnectionId connection) override;
  void became_leader() override;
  void lost_leadership() override;
  void dropped(uint64_t cookie) override;
  void confirmed(uint64_t cookie) override;
  void timestamp(uint64_t cookie, Timestamp ts) override;
  void applied() override;
  void config_applied(env::WriteBatch& out) override { applier_.forget_absent(out); }
  void replicas_changed(uint64_t cookie) override;
  void tick() override;
  bool is_collecting() const override { return upkeep_.is_collecting(); }
  bool has_refused_writes() const override { return has_refused_writes_; }
  std::vector<env::TableSpan> spans(const proto::RangeDescriptor& descriptor) const override;
  uint64_t hash() const override { return applier_.record().hash; }
  Size size() const override { return {record().rows, record().versions, record().bytes}; }
  void prefetch(bool leads) const override;
  size_t cache_bytes() const override;
  void age_caches() override;
  Timestamp threshold() const override { return record().lowest_threshold(host_.descriptor().span); }
  proto::RangeChange change_since(Timestamp since) const override;
  bool has_row_locks(bool awaited) const override { return !row_locks_.list({}, 1, host_.now(), awaited).empty(); }
  bool wants_threshold() const override {
    return Collector::has_garbage(record(), host_.descriptor().span, host_.allowance());
  }
  const proto::Frozen* frozen() const override { return record().frozen ? &*record().frozen : nullptr; }
  const proto::Health* health() const override { return &record().health; }
  bool met_damage() const override { return met_damage_; }
  void begin_check(Timestamp now) override;
  void conclude_check(LogIndex check, std::vector<ReplicaId> damaged, std::vector<ReplicaId> silent, bool stopped) override;
  replica::UnappliedIds coming(BytesView command) const override;
  bool is_split_or_merge(BytesView command) const override;
  void loaded() override;

 private:
  void request(replica::RequestToken from, BytesView body, env::DiskWait disk);
  void await_disk(TaskId id, Task& task);

  void note_applied(const CommandBody& command, bool is_own);
  void go_on_alone();
  void admit(TaskId id, Task& task);
  void begin_term(Timestamp fresh);
  void ask_timestamp();
  void admit_known(const std::vector<TaskId>& waiting, bool asked);
  bool awaits_rows(TaskId id, Task& task);
  void pass_rows(RowLocks::Changes changes, bool committed = false);
  void move_read(TaskId id, Task& task, Timestamp to);
  bool catches_up(TaskId id, Task& task);
  void note_committed(const proto::RangeRequestBody& request);
  std::optional<Bytes> committed_row(const Task& task);
  void tell_move(const Task& task, proto::ReadReply& reply);
  bool fit_rows(const Task& task);
  void inherit();
  void hear_of_locks(ReplicaId from, const proto::LockTable& table);
  void tell_followers(const proto::LockTable& table);
  void copy_locks();
  bool passes_holders(TaskId id, Task& task);
  std::optional<proto::UnprovenLock> prove_locks(const proto::RangeRequestBody& request, const CommandBody* command);
  void follow_rows(const CommandBody& applied, bool own);
  std::vector<TaskId> shrink_rows();
  void unlock_written(const proto::RangeRequestBody& request, const proto::RangeReply& reply);
  std::optional<proto::GiveWay> held_up(const proto::RangeRequestBody& request, const Bytes* existing = nullptr) const;
  std::optional<proto::RangeReply> about_rows(const proto::RangeRequestBody& request);
  void latch(TaskId id, Task& task);
  void run();
  bool may_defer(TaskId id, const CommandBody& command) const;
  void proceed(TaskId id);
  void await_lease(TaskId id);
  void ask_lease();
  void evaluate(TaskId id, Task& task);
  Verdict verdict_of(const Task& task, mvcc::KeySampler* passed);
  Verdict verdict_of_read(const CommitContext& context, const proto::ReadRequest& read, mvcc::KeySampler* passed);
  void refuse_full(TaskId id, Task& task, Error full);
  void propose(TaskId id, Task& task, CommandBody command);
  void proposed(TaskId id, Task& task, const Result<LogIndex>& index);
  void hand_over(TaskId id, Task& task, const proto::LeadRequest& request);
  void answer(TaskId id, Task& task, proto::RangeReply&& reply);
  void await_lock(TaskId id, Task& task, const proto::Locked& locked);
  void hasten(const proto::Locked& locked);
  void relatch(const std::vector<TaskId>& waiters, bool waited);
  bool takes_riders() const;
  void hold_rider(TaskId id, Task& task, CommandBody command);
  Result<LogIndex> propose_with_riders(TaskId cookie, CommandBody command);
  bool flush_riders();
  void answer_riders(const std::vector<Riders::Rider>& riders, bool are_applied);
  void finish(TaskId id, const proto::RangeReply& what);
  void begin_anew();

  replica::MachineHost& host_;
  const DataOptions options_;
  Applier applier_;
  LockSuccession succession_;
  PageLimits pages_;

  // All below is the leader's.
  Tally tally_;
  TaskTable tasks_;
  LockWaits lock_waits_;
  std::vector<TaskId> cold_tasks_;  // wait for the disk
  TxnStatusCache verdicts_;
  TxnStatusCache committed_;  // K17: their locks may be read, but not yet resolved (P9)
  RowLocks row_locks_;
  std::vector<proto::RowLock> split_off_;     // K12: those beyond the last split
  bool split_lately_ = false;                 // since the last applied()
  std::vector<Bytes> unlocked_;               // keys whose locks went since the last applied()
  bool all_unlocked_ = false;                 // or any key's may have
  OrphanWatch orphans_;
  Riders riders_;
  Instant contended_until_{};                 // P21: a request has waited for the outcome of an attempt shortly before
  LeaderFloors floors_;
  OracleTimestamps oracle_;
  QuestionRound timestamps_;
  QuestionRound leases_;

  ReadPromises promises_;
  PastReads past_;

  bool met_damage_ = false;

  RangeUpkeep upkeep_;
  bool has_refused_writes_ = false;
};

}  // namespace ddb::range
