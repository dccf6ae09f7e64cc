// One member of one Raft group: consensus and nothing else.
//
// Sources: "paper" is Ongaro and Ousterhout, In Search of an Understandable Consensus Algorithm (2014);
// "thesis" is Ongaro, Consensus: Bridging Theory and Practice (2014). Rules named by a letter and a number,
// as L1, are found by libshared/README.md.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "base/result.hpp"
#include "env/clock.hpp"
#include "proto/raft.hpp"

namespace ddb::raft {

using proto::Base;
using proto::Config;
using proto::ConfigChange;
using proto::Entry;
using proto::EntryKind;
using proto::HardState;
using proto::RaftMessage;

enum class Role : uint8_t { follower, pre_candidate, candidate, leader };

struct Options {
  ReplicaId id;
  Duration heartbeat_interval = std::chrono::milliseconds{100};
  Duration election_timeout = std::chrono::milliseconds{1000};  // silence until a member campaigns: drawn up to 3T/2
  Duration clock_drift_max = std::chrono::milliseconds{100};    // over one election timeout; shortens the lease (L1)
  bool pre_vote = true;
  bool check_quorum = true;
  bool prompt_commits = true;  // tells followers at once; else with the next append or heartbeat: half the messages
  /// B4: followers that a quorum can do without are sent at most one append in this time, with all entries since. If a follower that
  /// was counted on hangs, commits wait so long, once. Zero: entries leave at once, to everyone.
  Duration trail_interval{};
  /// The same while the others commit in time and the entries are small, if it is longer.
  Duration trail_max{};
  /// A few small proposals wait for the commit of the entries before them, at most so long, and are then written and sent together (B3). Only
  /// while commits take less than this. Zero: they never wait.
  Duration gather_max{};
  Duration defer_max{};  // that a deferred proposal waits for another one (B5)
  size_t append_bytes_max = 256 << 10;      // entries in one message, at least one entry
  uint32_t inflight_messages_max = 64;      // un-acknowledged appends to one follower
  size_t inflight_bytes_max = 2 << 20;      // the same, by size; so many may go at once, and nobody else is served meanwhile
  size_t uncommitted_bytes_max = 64 << 20;  // proposals beyond are refused with try_again
  uint64_t seed = 0;
};

/// What a member starts from: new, or recovered from its log.
struct Initial {
  HardState hard;              // commit <= the last entry: a log that lost some must not be started (W5)
  Base base;                   // the log starts after it
  Config config;               // in force at `base`
  std::vector<Entry> entries;  // contiguous, from base.index + 1; all durable
  LogIndex applied;            // at or above base.index
  bool restarted = false;      // neither votes nor campaigns for one full election timeout (L1)
};

/// A linearizable read may be served once everything up to `index` is applied (thesis 6.4).
struct ReadReady {
  uint64_t context = 0;
  LogIndex index;
};

/// What the member wants done, drained by take().
struct Effects {
  std::vector<RaftMessage> now;         // free messages (B1)
  std::optional<HardState> hard_state;  // to make durable in this batch; a new commit index alone does not ask for it
  std::optional<Base> begin;            // a snapshot replaced the log: switch, then BEGIN(base) before `entries` (I3, W5)
  std::vector<Entry> entries;           // to append in this batch; voids all at and above the first's index (W5)
  std::vector<RaftMessage> after_sync;  // to send once this batch is synced (B1)
  std::vector<ReadReady> reads;
  std::vector<uint64_t> reads_failed;         // leadership lost before they were confirmed: contexts
  std::vector<ReplicaId> snapshots_wanted;    // these lag behind base: send each a snapshot

  bool must_sync() const { return hard_state || begin || !entries.empty() || !after_sync.empty(); }
};

/// Single-threaded, free of I/O and clocks. `now` never goes back.
/// Call order of a host: any inputs; take(batch); make it durable; synced(batch).
class Raft {
 public:
  Raft(const Options& options, Initial initial, Instant now);
  ~Raft();
  Raft(Raft&&) noexcept;

  // Inputs.
  void tick(Instant now);  // at least every heartbeat_interval / 2, unless the group is quiet (Q1)
  /// The host has not looked at its clock, nor at what came, for so long, for it was busy or stood still itself: that is nobody's silence.
  /// An election is postponed only a few times in a row (Q7).
  void forgive(Duration late, Instant now);
  /// The group was quiet, and tick() not called: timers begin anew. A leader's heartbeats are due at once.
  void wake(Instant now);
  /// Q4, after wake(): a leader's first heartbeats are due at `due` instead.
  void postpone_heartbeats(Instant due);
  /// Q6, after wake(): a follower's election timer runs from `since` instead, as far as L1 allows.
  void backdate_timer(Instant since);
  /// L5: a heartbeat that the hosts have exchanged in this term. At a leader, `member` has answered one that was sent at `at`. At a
  /// follower, one of its leader was answered at `at`.
  void note_contact(ReplicaId member, Instant at, Instant now);
  void step(RaftMessage message, Instant now);  // move it in: its entries go into the log
  /// A pre-election at once (S3). Nothing on a learner, a leader or a non-member, nor while a leader heard from or
  /// the life before a restart may rely on our vote being withheld (L1).
  void campaign(Instant now);
  /// Whether it stands back: it never campaigns, nor takes over, and votes as ever (H1). Not in the log: the host tells.
  void stand_back(bool yes);
  /// Whether it hesitates: it campaigns only if nobody has led for two election timeouts more than others wait (A7, SK4). The host tells, as
  /// before.
  void hesitate(bool yes);
  /// Members without room for entries (A7): they are sent none as long as the others that answer are a quorum.
  void spare(std::vector<ReplicaId> members);
  /// A split gives a member that has nothing but a hard state its first log (C1, S1): term and vote stay, or are raised
  /// to the base's. BEGIN(base) goes into the next batch.
  void initialise(const Base& base, Config config, Instant now);
  /// The index it will have if it commits. not_leader; try_again: too much uncommitted, or handing over.
  Result<LogIndex> propose(Bytes data, Instant now);
  /// As propose(), of an entry that the state machine does not see.
  Result<LogIndex> propose_noop(Instant now);
  /// B5: nobody waits for the last proposal, so it may wait for the next one, or for hurry().
  void defer();
  void hurry();
  bool defers() const;  // entries wait for that
  /// One change at a time, after an entry of the own term (thesis 4.1, raft-dev 2015).
  /// not_leader; refused: says why (one in flight, no entry of the own term yet, no voters left, illegal step).
  Result<LogIndex> propose_config(ConfigChange change, Instant now);
  /// Leadership to `to` (thesis 3.10); gives up after an election timeout and `extra` (SK8). refused: unknown, self, learner.
  Result<void> transfer(ReplicaId to, Instant now, Duration extra = {});
  /// Asks a quorum whether we still lead (thesis 6.4); answered in Effects::reads or reads_failed. The caller
  /// bounds how many it has waiting; those between two take() share one heartbeat round.
  void read_index(uint64_t context, Instant now);
  void synced(BatchNumber batch);      // every take() up to this batch is synced
  void applied(LogIndex index);        // applied by the host, in order
  void hurry_followers();              // tells them of what is committed now as prompt_commits would
  /// What it holds durably is committed, with nobody's consent (N4: all who could say otherwise are gone for ever). A leader's
  /// next entries need a quorum as ever.
  void presume_committed();
  void compact(LogIndex index);        // forget entries at or below; index <= applied
  /// The host had lost what it applied, and has it from a snapshot that ends at `base`, an index of the log: what follows is applied
  /// anew. Not a leader. applied <= base: a member that lost its state starts as if it had applied nothing of its log.
  void restored(LogIndex base);
  void unreachable(ReplicaId peer);    // its connection broke: back to probing
  void snapshot_failed(ReplicaId peer);  // its snapshot was not delivered: probe again later
  /// L7: its store has lost something, so it may have too. It neither votes nor campaigns until it is in step with a leader. A leader
  /// ignores this.
  void doubt();

  /// Everything since the last call; what is to be durable belongs to `batch`, which never goes back.
  Effects take(BatchNumber batch);
  bool has_effects() const;

  // What is known.
  Role role() const;
  Term term() const;
  ReplicaId leader() const;  // zero: unknown
  void prefetch() const;  // its state, into the processor's cache
  ReplicaId id() const;
  const Config& config() const;  // in force: the last appended
  LogIndex config_index() const;  // of the entry that set it, or of the base; uncommitted while above commit_index()
  const Config& config_at(LogIndex index) const;  // base <= index <= last; for a snapshot taken there
  HardState hard_state() const;
  Base base() const;
  Base last() const;
  LogIndex commit_index() const;
  LogIndex durable_index() const;    // the last own entry that is durable (B2)
  LogIndex applied_index() const;
  /// Committed and synced here (A1): what the host may apply, up to and including.
  LogIndex applicable() const;
  const Entry& entry(LogIndex index) const;  // base < index <= last
  Term term_at(LogIndex index) const;        // base <= index <= last
  bool in_own_term() const;   // leads, and has applied an entry of its own term
  bool lease_valid(Instant now) const;  // L1, but for the store's lease; false after TimeoutNow was sent
  Instant next_deadline() const;  // tick() does nothing before it
  /// Leads a group that may become quiet (Q1): every member holds everything, it is applied here, and nothing is under
  /// way. The host tells the followers that it is committed.
  /// `without`: members that cannot be reached, and need not have it, as long as the others are a quorum.
  bool at_rest(const std::vector<ReplicaId>& without = {}) const;
  bool is_idle() const;  // leads, and has no effects, no entry to apply, no read to confirm and no transfer under way
  bool is_active(ReplicaId member) const;  // as Progress::active
  bool is_in_doubt() const;                // L7: by doubt(), or because it has lost entries
  bool has_lost_entries() const;           // L7: a heartbeat has proved it, and no entries have come since
  bool is_fenced(ReplicaId member) const;  // L6: it leads, and ignores that member, which has lost entries
  size_t log_bytes() const;       // entries held in memory
  struct Progress {
    ReplicaId id;
    LogIndex match;
    LogIndex next;
    bool snapshot = false;   // waiting for a snapshot to arrive
    bool active = false;     // heard from within an election timeout
    bool learner = false;
  };
  std::vector<Progress> progress() const;  // of a leader: every other member, by id

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace ddb::raft
