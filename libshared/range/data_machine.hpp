// The state machine of a range: versions of rows, locks and records of transactions.
//
// The leader evaluates requests, and every replica applies commands. DataMachine moves each request through the steps below. Most state
// belongs to its parts. These refer to the parts that are declared before them, and never to the machine:
//
//   Applier            the replicated state, and what is derived from it
//   TaskTable          the requests under way, their latches, and the queue of those that may go on
//   LeaderFloors       what was read and committed in this term
//   OracleTimestamps   how far the oracle has got, and the questions to it
//   RowLocks           who has locked which rows; lock_requests.hpp applies it to requests, and LockHandover passes it to heirs
//   BlockedTasks       the requests that wait for a stored lock; AttemptOutcomes shortens that wait
//   Riders             the commands that wait for a later entry
//   ReadPromises       the promises to other replicas, and the writes that wait for their end
//   PastReads          the reads that any replica answers
//   OrphanWatch        the transactions and merges that seem to be abandoned
//   RangeUpkeep        the removal of old versions
//   QuestionRound      the requests that share one question to the oracle or a quorum
//   PageLimits         how much a read may return after a miss in memory
//
// The files evaluate_*.hpp decide what a request answers or proposes. Here is the order of things, and who waits for what:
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

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "env/disk_wait.hpp"
#include "proto/range.hpp"
#include "range/applier.hpp"
#include "range/attempt_outcomes.hpp"
#include "range/blocked_tasks.hpp"
#include "range/collector.hpp"
#include "range/data_command.hpp"
#include "range/data_options.hpp"
#include "range/evaluate_commit.hpp"
#include "range/leader_floors.hpp"
#include "range/lock_handover.hpp"
#include "range/oracle_timestamps.hpp"
#include "range/orphan_watch.hpp"
#include "range/page_limits.hpp"
#include "range/past_reads.hpp"
#include "range/question_round.hpp"
#include "range/range_upkeep.hpp"
#include "range/read_promises.hpp"
#include "range/riders.hpp"
#include "range/row_locks.hpp"
#include "range/tally.hpp"
#include "range/task.hpp"
#include "range/task_table.hpp"
#include "replica/machine.hpp"

namespace ddb::range {

class DataMachine : public replica::Machine {
 public:
  /// Calls nothing of the host: loaded() must follow before anything else.
  DataMachine(replica::MachineHost& host, const DataOptions& options);
  DataMachine(const DataMachine&) = delete;
  DataMachine& operator=(const DataMachine&) = delete;

  const replica::DataRecord& record() const { return applier_.record(); }

  void apply(LogIndex index, Term term, BytesView command, std::optional<uint64_t> cookie,
             env::WriteBatch& out) override;
  void request(replica::RequestToken from, BytesView body) override;
  bool answer_at_rest(replica::RequestToken from, BytesView body) override { return past_.answer_at_rest(from, body); }
  bool close(Timestamp ts) override;
  void look_ahead(Timestamp fresh, bool leased) override;
  bool looks_ahead() const override { return record().ahead_ms > 0; }
  void told(ReplicaId from, const proto::PeerBody& body) override;
  std::optional<proto::PeerBody> bequest(Heir heir) override { return handover_.bequest(heir); }
  Timestamp highest_used() const override { return oracle_.highest_used(); }
  void split_above(Timestamp used) override { oracle_.split_above(used); }
  void tell(proto::RangeFigures& out) const override;
  uint32_t level_wanted() const override;
  /// Nobody renews promises while it rests, or erases what was aborted, or copies row locks.
  bool busy() const override {
    if (handover_.needs_ticks()) return true;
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
  uint64_t hash() const override { return record().hash; }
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
  void tell_move(const Task& task, proto::ReadReply& reply);
  bool fit_rows(const Task& task);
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
  Tally tally_;
  PageLimits pages_;

  // The leader's.
  TaskTable tasks_;
  QuestionRound timestamps_;        // R1: tasks that wait for the oracle
  QuestionRound leases_;            // L1: tasks that wait for a quorum
  std::vector<TaskId> cold_tasks_;  // wait for the disk
  BlockedTasks blocked_;
  AttemptOutcomes outcomes_;
  RowLocks row_locks_;
  Riders riders_;
  OrphanWatch orphans_;
  LeaderFloors floors_;
  OracleTimestamps oracle_;
  ReadPromises promises_;
  bool met_damage_ = false;
  bool has_refused_writes_ = false;

  // These have work on followers too.
  LockHandover handover_;
  PastReads past_;
  RangeUpkeep upkeep_;
};

}  // namespace ddb::range
