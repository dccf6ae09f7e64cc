// The coordinator of one transaction: which requests to send, and what their answers mean.
//
// The rules are in README.md, which also lists the parts of the coordinator. It passes reads on to reader.hpp, and runs the commit itself: P1, P8,
// P11, P14, K2, K22 and K23. attempt.hpp and its two kinds have P2 to P7 and K1, recovery.hpp V1 to V3, and calls.hpp of V5 the sender's half.
// Deterministic: no clock, no randomness, no I/O; the client and the simulator run it unchanged.
//
//                       .------ aborted, and nothing was read -------.
//                       v                                            |
//   open --commit--> starting --C0--> committing --no verdict--> settling --aborted--> refreshing
//     |                 |  ^             |                           |                  |      |
//     |                 |  '-------------+---------------------------+---- still true --'      |
//     '- no writes (P1) '- no timestamp  '- verdict                  '- verdict                '- not so ---> over
//
// Refreshing is K2: all that was read is validated at a fresh timestamp, and only then is that read_ts. A verdict is CommitReply or SettleReply, or all locks at C0. A conflict is none (P11): another copy of the same request may
// commit yet. What clears up after a verdict goes on when it is over.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "proto/range.hpp"
#include "txn/attempt.hpp"
#include "txn/commit_retries.hpp"
#include "txn/dependencies.hpp"
#include "txn/lock_holder.hpp"
#include "txn/lock_proofs.hpp"
#include "txn/one_range_commit.hpp"
#include "txn/options.hpp"
#include "txn/pending_read.hpp"
#include "txn/prefetched_rows.hpp"
#include "txn/reader.hpp"
#include "txn/revalidator.hpp"
#include "txn/row_wait.hpp"
#include "txn/timeline.hpp"
#include "txn/wanted_timestamp.hpp"
#include "txn/write_set.hpp"

namespace ddb::txn {

/// What the coordinator wants done, drained by take().
struct Effects {
  bool want_timestamp = false;  // fresh, asked for after this; answered by timestamp()
  Timestamp known_above;        // with that: not zero: any that the oracle has given, to anybody, will do if it is above this
  bool spare_will_do = false;   // with that: it may be answered by spare_timestamp() instead
  std::vector<Send> sends;
  std::vector<ReadDone> reads;
  std::optional<Result<Timestamp>> outcome;  // of commit(): the commit timestamp; read_ts where nothing was written
};

class Coordinator {
 public:
  explicit Coordinator(const Options& options = {});
  Coordinator(const Coordinator&) = delete;
  Coordinator& operator=(const Coordinator&) = delete;

  // What the transaction does. Until commit() any number of reads, also at the same time.

  /// Reads keys, then a page of a scan, all within the range that holds `key`. request.read_ts is filled in. Returns an id.
  /// Errors of reads: conflict, too_old, unavailable, try_again, and what the range says.
  uint64_t read(Bytes key, proto::ReadRequest request) { return reader_.read(std::move(key), std::move(request)); }
  /// R7: the same, but nothing joins the read set before note_read().
  uint64_t read_speculatively(Bytes key, proto::ReadRequest request) {
    return reader_.read_speculatively(std::move(key), std::move(request));
  }
  void note_read(env::KeySpan span) { dependencies_.note_span(std::move(span), reader_.validates_reads()); }
  /// As env::KvTxn.
  env::ReadSet read_set() { return {dependencies_.spans(), dependencies_.steps().keys()}; }
  void add_reads(env::ReadSet reads) { dependencies_.add_reads(std::move(reads), reader_.validates_reads()); }
  /// Reads one key as it is now, without a timestamp: the first read of a transaction that is likely to read and write nothing
  /// else. If it does, it takes a timestamp then, at which the key has to be unchanged (K2). `asked`: the caller has sent this request
  /// already, as the transaction's first, and will answer the one that is to be sent with what came.
  uint64_t read_now(Bytes key, bool asked = false) { return reader_.read_now(std::move(key), asked); }
  /// Locks keys of one range and reads them; read_ts moves up where one has changed since, all earlier reads with it (K2, K6). One key is
  /// waited for if `waits`; else the reply names the first that others have locked, and all after it. try_again: too many wait for it; deadlock.
  uint64_t lock(std::vector<Bytes> keys, env::Lock mode, bool waits) { return reader_.add_lock(std::move(keys), mode, waits, Guess::no); }
  uint64_t read_for_update(Bytes key) { return lock({std::move(key)}, env::LockMode::no_key_update, true); }
  /// PF1 to PF3: reads keys of one range for later reads, with the lock that lock_to_prefetch() has named. Its reply says nothing.
  /// `may_move`: nothing depends on read_ts yet.
  uint64_t prefetch(std::vector<Bytes> keys, env::Lock mode, bool may_move);
  /// Nullopt: the key is not to be prefetched.
  std::optional<env::Lock> lock_to_prefetch(const env::KeyGuess& guess) const { return reader_.lock_to_prefetch(guess); }
  const PrefetchedRows& prefetched() const { return reader_.prefetched(); }
  /// As env::KvTxn. Discarding also ends the guesses that are under way.
  bool has_prefetched() const { return prefetched().has_rows_at(has_read() ? read_ts() : timeline_.latest_read()); }
  void discard_prefetched() { reader_.discard_prefetched(); }
  /// The transaction has begun a read; at read committed, its statement.
  bool has_read() const { return timeline_.has_read(); }
  /// K10: says that it lives, where it has locks. To be called every few seconds while it has.
  void keep_locks() { locks_.keep_locks(); }
  bool has_locks() const { return !locks_.rows().empty(); }
  /// As env::KvTxn. No read may be under way; take_locks() comes before the first.
  env::LockMark lock_mark() const { return {locks_.rows().size(), dependencies_.step()}; }
  void unlock_since(env::LockMark mark);
  env::HeldLocks pass_locks();
  void take_locks(const env::HeldLocks& locks);
  void read_anew() { reader_.read_anew(); }
  /// Something waits for a lock, or may do so.
  bool is_waiting() const { return row_wait_.is_waiting() || reader_.is_waiting(); }
  /// That ends with this error; of `busy` the key is filled in.
  void stop_waiting(const Error& why);
  /// P12: as env::KvTxn::validate_reads().
  void validate_reads(bool on) { reader_.validate_reads(on); }
  bool validates_reads() const { return reader_.validates_reads(); }
  /// CV1: as env::KvTxn, for the keys of read().
  void read_cells(env::Cells cells) { reader_.read_cells(cells); }
  /// P13: as env::KvTxn. No read may be under way.
  void next_statement(bool again) { reader_.next_statement(again); }
  /// P16: as env::KvTxn. No read may be under way.
  void choose_snapshot(env::Snapshot source) { reader_.choose_snapshot(source); }
  /// P20: before the first read of a lone query. `known`: any timestamp that the oracle has given. choose_snapshot(fresh) ends it.
  void read_current(Timestamp known);
  bool reuses_snapshot() const { return timeline_.reuses_snapshot(); }
  void keep(std::span<const Bytes> keys, bool alone) { dependencies_.keep(keys, alone); }
  /// Nobody wants its answer any more. An id that was answered: nothing.
  void drop(uint64_t id) { reader_.drop(id); }

  /// Ends the transaction; no read may be under way. No key twice.
  /// Errors: conflict, exists (certain: it is aborted), unavailable and try_again (nothing was done), unknown_outcome, and
  /// what the range refuses. A conflict is heard of only where what was read has changed (K2), or after many of them: else
  /// the commit starts over, with the transaction's writes as they are.
  void commit(std::vector<env::Write> writes);
  /// As env::KvTxn::attach(). The commit is then a LargeAttempt, and can also fail with io.
  void attach(Spilled more) { writes_.attach(std::move(more)); }

  // What the world answers. Unknown tokens are late, and ignored. A request that does not lie in one range (any more) is
  // answered with the Error wrong_range: reads have to be sent in pieces then, commits are cut anew.

  /// `latest`: of a commit under a lease, what it may commit at if it starts with this timestamp (SC5); zero: anything. An error ends it.
  void timestamp(Result<Timestamp> ts, Timestamp latest = {});
  /// P14. `spare`: the oracle gave it at any time before, and nobody has used it, or will. `latest`: as above.
  void spare_timestamp(Timestamp spare, Timestamp latest = {});
  void reply(uint64_t token, proto::RangeReply reply);
  /// unknown_outcome: sent, perhaps received. Any other code: it was not sent.
  void no_answer(uint64_t token, const Error& why);
  /// V4: the commit takes its time, and its caller still waits. To be called every few seconds.
  void renew();
  /// J3: the commit is a large one that readers of the past wait for, unless postpone() and renew() are called often.
  bool may_postpone() const { return phase_ == Phase::committing && attempt_ && attempt_->may_postpone(); }
  /// J3. `given`: by the oracle, lately.
  void postpone(Timestamp given);
  /// Nothing more will be asked for: who waits for what it has locked need wait no longer.
  void leave() { leave(false); }
  /// The caller waits no longer: everything under way ends now, as uncertain as it is, clearing up included. Requests that
  /// were not taken never leave; one that left should be answered before, by no_answer(), if it is known not to have been sent.
  void give_up();

  Effects take();
  bool has_effects() const;

  Timestamp read_ts() const { return timeline_.read_ts(); }  // zero: not known yet; of the newest that there is, it rises with the first answer
  /// RC6: the next timestamp has to be above this. The oracle's is anyway, unless regional clocks are on.
  Timestamp highest_used() const;
  /// What was written since then matters to it; zero: not known yet.
  Timestamp oldest_ts() const { return timeline_.oldest(); }
  const Bytes& anchor() const { return writes_.anchor(); }  // after a commit() that writes
  uint32_t restarts() const { return retries_.restarts(); }
  bool over_several_ranges() const { return several_ranges_; }  // the last attempt was
  /// V4: the commit under way has to be renewed.
  bool has_attempt() const { return attempt_ != nullptr; }
  /// Rises while a large commit, or what clears up after one, gets on.
  uint64_t steps() const { return calls_.steps(); }
  uint64_t recovered() const { return recovery_.recovered(); }
  /// The outcome is out, and nothing is left to be cleared up.
  bool idle() const { return phase_ == Phase::over && calls_.idle(); }

 private:
  enum class Phase { open, starting, committing, settling, refreshing, over };

  void leave(bool committed);
  void rest_on_statements();
  void start_attempt(Timestamp c0);
  bool renews_leases(const std::vector<env::KeySpan>& spans, const env::KeySpan& own);
  void send_commit();
  void commit_answered(Answer answer);
  void commit_refused(Error error);
  void row_refused(Error why);
  void start_over(Timestamp known_above = {});
  void settle(Error reason);
  void settle_answered(proto::RangeReply reply);
  void settled(std::optional<Timestamp> commit_ts);
  Error note_unproven(const proto::UnprovenLock& lock);
  bool is_unproven(const Error& refusal) const;
  void retry_unproven();
  bool may_be_repeatable() const;
  void refresh();
  void refresh_at(Timestamp fresh);
  void finish(Result<Timestamp> outcome);
  Error uncertainty(const Error& trouble, bool in_doubt) const;
  Error unsettled(const Error& trouble) const;
  proto::Attempt attempt_id() const { return {timeline_.id(), c0_}; }
  proto::Errand errand() const { return retries_.restarts() > 0 ? proto::Errand::goes_on : reader_.errand(); }
  bool is_read_committed() const { return options_.isolation == env::Isolation::read_committed; }
  bool is_blind();
  bool in_one_range(const std::vector<env::KeySpan>& spans) const;
  ReadCache* cache() const { return usable_cache(options_); }
  bool fits_one_request() const { return !dependencies_.has_read_much() && writes_.fits_one_request(); }
  std::shared_ptr<Attempt> make_attempt(Timestamp read_ts);
  ProofList add_read_times(ProofList proofs, Timestamp read_ts);

  Phase phase_ = Phase::open;
  const OneRange one_range_;
  const Ranges& ranges_;
  const Options options_;
  Calls calls_;
  Recovery recovery_{calls_, ranges_};

  // A part refers only to those before it.
  Timeline timeline_{options_};
  WantedTimestamp wanted_;
  LockHolder locks_{calls_, ranges_, options_, timeline_};
  Dependencies dependencies_{ranges_, options_};
  Revalidator revalidator_{calls_, recovery_, ranges_, options_, timeline_, dependencies_};
  Reader reader_{calls_, recovery_, ranges_, options_, timeline_, wanted_, locks_, dependencies_, revalidator_};

  // The commit.
  WriteSet writes_{options_};
  RowWait row_wait_{calls_, recovery_, timeline_, locks_};
  Timestamp c0_;                             // of the attempt under way
  Timestamp latest_;                         // that its range may commit it at by itself; zero: any
  std::shared_ptr<Attempt> attempt_;         // by locks; null: P8
  OneRangeCommit one_range_commit_{calls_};
  bool several_ranges_ = false;
  bool c0_is_spare_ = false;                 // P14
  Calls::CallId settle_call_ = 0;
  Error refusal_{};         // what the client hears once the attempt is settled as aborted
  CommitRetries retries_;
  std::optional<proto::UnprovenLock> unproven_;  // the first of the present attempt
  std::optional<Result<Timestamp>> outcome_;  // until take()
};

}  // namespace ddb::txn
