// The row locks that a commit has to prove, and the reads that only these locks protect (K21, K23).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "proto/range.hpp"
#include "txn/span_set.hpp"

namespace ddb::txn {

/// All proofs of an attempt, sorted by key; null if there are none.
using ProofList = std::shared_ptr<const std::vector<proto::LockProof>>;

/// Returns the proofs that go with a request for these writes and spans.
std::vector<proto::LockProof> proofs_in(const ProofList& all, std::span<const env::Write> writes,
                                        std::span<const env::KeySpan> spans);

class LockProofs {
 public:
  explicit LockProofs(size_t spans_max) : reads_{spans_max} {}

  /// The transaction has locked an existing row, and read it at `read_ts`. `since`: as proto::LockProof's.
  /// `step` orders the calls for forget_after(), and never falls.
  void note_lock(const Bytes& key, env::LockMode mode, Timestamp read_ts, Timestamp since, uint32_t step);
  /// A query has asked for this lock.
  void note_explicit(const Bytes& key);
  /// The locks of later steps were released.
  void forget_after(uint32_t step);
  /// True at 110 000 locks or 4 MB of keys. It notes no further ones, so these cannot be proven.
  bool is_full() const;
  bool has_locks() const { return !locks_.empty(); }
  /// These spans were read while the transaction had locks, and its isolation level does not validate them.
  void note_reads(const std::vector<env::KeySpan>& spans, Timestamp read_ts);

  /// At the commit, once, before the calls below. `has_spilled`: there are further writes, which are not known here.
  void note_writes(const std::vector<env::Write>& writes, bool has_spilled);
  /// True if only locks protect some reads. The commit then has to prove that it has never lost them.
  bool guards_reads() const { return !guarded_.empty(); }
  /// K23: returns these reads, which the caller validates from reads_since() on. They depend on no lock any more.
  std::vector<env::KeySpan> take_guarded_reads();
  Timestamp reads_since() const { return reads_since_; }

  struct Unwritten {
    Bytes key;
    env::LockMode mode;
    Timestamp read_ts;
  };
  /// The locks of rows that the commit does not write. Their proofs travel only with a validation of these rows.
  std::vector<Unwritten> unwritten() const;
  ProofList list() const;

 private:
  struct Lock {
    env::LockMode mode;
    Timestamp read_ts;
    Timestamp since;
    uint32_t step = 0;
    bool is_explicit = false;
    env::LockMode written = env::LockMode::none;  // the mode that K8 checks for the row's write
  };
  using Locks = std::multimap<Bytes, Lock>;  // those of one row in ascending order of their modes

  const Lock* strongest(const Bytes& key) const;

  Locks locks_;
  std::vector<Locks::iterator> order_;
  size_t key_bytes_ = 0;
  SpanSet reads_;
  Timestamp reads_since_;
  std::vector<env::KeySpan> guarded_;
};

}  // namespace ddb::txn
