// The dependencies of a transaction are the reads and locks that must still hold when it commits.
//
// At serializable these are all its reads (P4). Below that, they are only the reads that P12 names, at read committed each since
// its own statement (P13), and the locks that guard the other reads (K21, K23). This class collects them, undoes them for
// ROLLBACK TO, and turns them into the spans and proofs of a commit. It sends nothing.
#pragma once

#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "env/kv.hpp"
#include "proto/range.hpp"
#include "txn/lock_proofs.hpp"
#include "txn/options.hpp"
#include "txn/pending_read.hpp"
#include "txn/ranges.hpp"
#include "txn/span_set.hpp"
#include "txn/statements.hpp"
#include "txn/steps.hpp"
#include "txn/validated_reads.hpp"
#include "txn/write_set.hpp"

namespace ddb::txn {

class Dependencies {
 public:
  /// Both arguments outlive it.
  Dependencies(const Ranges& ranges, const Options& options) : ranges_{ranges}, options_{options} {}

  // While the transaction reads.

  /// Notes the spans that a read has covered at `read_ts`, and the locks that it has taken.
  void note_reply(const PendingRead& read, const proto::ReadReply& reply, Timestamp read_ts);
  /// `validated`: as env::KvTxn::validate_reads().
  void note_span(env::KeySpan span, bool validated);
  void add_reads(env::ReadSet reads, bool validated);
  /// As env::KvTxn::keep().
  void keep(std::span<const Bytes> keys, bool alone);
  /// P13: the statement has read at `read_ts`. `again`: it will run again, so its reads do not count.
  void end_statement(bool again, Timestamp read_ts);
  /// Returns the step for an env::LockMark.
  uint32_t step() const { return step_; }
  /// ROLLBACK TO: forgets the locks since the mark, and below serializable also the reads, if the mark undoes them.
  void forget_after(env::LockMark mark);

  // What was read; at read committed, by the present statement.

  const std::vector<env::KeySpan>& spans() { return spans_.spans(); }
  bool covers(BytesView key) const { return spans_.covers(key); }
  const Steps& steps() const { return steps_; }
  /// K16: returns all that was read, if that is a few single keys; else none.
  std::pair<std::vector<Bytes>, std::vector<env::Cells>> few_keys_read();
  /// True if its validation is too much work for one request.
  bool has_read_much() const { return steps_.size() > options_.whole_steps_max && isolation_ == env::Isolation::serializable; }

  // The commit.

  /// Decides what the commit validates and proves. Call it once, with all writes that are in memory.
  void plan_commit(const std::vector<env::Write>& writes, bool has_spilled, Timestamp read_ts);
  /// K23: the commit validates the reads that only locks have guarded.
  void validate_guarded_reads();
  /// P13: at read committed, this has to follow plan_commit() and validate_guarded_reads().
  /// Returns the timestamp of the oldest read; zero: there is none.
  Timestamp rest_on_statements();
  /// Returns the spans that the commit validates.
  const std::vector<env::KeySpan>& commit_spans();
  ProofList proofs() const { return proofs_.list(); }
  /// P13: returns what the statements that are over depend on.
  Statements& statements() { return statements_; }
  /// A validation will also look at these writes, so it is cut at their keys too.
  void add_write_steps(const WriteSet& writes) { writes.add_steps(steps_); }

 private:
  void note_spans(const PendingRead& read, const proto::ReadReply& reply);
  bool is_long(const proto::ReadRequest& request, const proto::ReadReply& reply) const;
  void note_proofs(const PendingRead& read, const proto::ReadReply& reply, Timestamp read_ts);
  void plan_proofs(const std::vector<env::Write>& writes, bool has_spilled, Timestamp read_ts);
  void depend_on(env::KeySpan span, Timestamp since);
  uint32_t next_step() { return step_ < UINT32_MAX ? ++step_ : step_; }  // beyond that, nothing can be undone

  const Ranges& ranges_;
  const Options& options_;
  const env::Isolation isolation_ = options_.isolation;

  SpanSet spans_{options_.read_spans_max};
  Steps steps_;                                     // of these
  SpanSet validated_{options_.read_spans_max};      // P12, P13: what a commit rests on that is not serializable; else empty
  ValidatedReads checks_{options_.read_spans_max};  // the same until the commit, and the rows that have to exist
  Statements statements_;                           // P13: those that are over
  std::vector<env::KeySpan> commit_spans_;          // with the rows that only have to exist; empty: not known yet
  uint32_t step_ = 0;                               // as env::LockMark's

  LockProofs proofs_{options_.read_spans_max};
  bool reads_under_locks_ = false;    // the present statement may rely on locks
  bool has_unprovable_lock_ = false;  // E1
};

}  // namespace ddb::txn
