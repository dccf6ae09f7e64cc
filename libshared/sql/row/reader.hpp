// What a transaction sees: its snapshot with its own uncommitted writes on top (R5).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "env/kv.hpp"
#include "env/span.hpp"
#include "sql/row/write_buffer.hpp"

namespace ddb::sql {

/// Merges a write buffer over a snapshot: the newest own write wins, deletions hide. Borrows both. Not thread-safe.
class Reader {
 public:
  static constexpr size_t locked_max = 100'000;  // rows of a transaction; beyond, P3 decides

  Reader(env::KvTxn& txn, const WriteBuffer& own) : txn_{txn}, own_{own} {}

  /// One answer per key, in order. No request when own writes answer them all, else one.
  /// `select`: as env::KvTxn::get_columns; empty: all is wanted.
  Result<std::vector<std::optional<Bytes>>> get(std::span<const Bytes> keys, const Bytes& select = {});
  Result<std::optional<Bytes>> get(const Bytes& key);
  /// CV3: returns the whole row, but only `cells` count as read. The caller must not use the others.
  Result<std::optional<Bytes>> get_cells(const Bytes& key, env::Cells cells);
  /// Locks the row, as one that is about to be changed (K5).
  Result<std::optional<Bytes>> get_locked(const Bytes& key, env::LockMode mode = env::LockMode::no_key_update);
  /// The same of keys that an INSERT has to look at, all of one table. After many thousands they are only read.
  Result<std::vector<std::optional<Bytes>>> get_locked(std::span<const Bytes> keys, env::Lock how);
  /// K18: the same, and in that round trip `parents` are locked and read as a reference needs, unless something has to be waited for.
  Result<std::vector<std::optional<Bytes>>> get_locked(std::span<const Bytes> keys, env::Lock how, std::vector<Bytes> parents);
  /// Whether that has found this parent in the snapshot, since forget_parents().
  bool has_parent(const Bytes& key) const { return parents_.contains(key); }
  void forget_parents() { parents_.clear(); }
  /// Locks rows that a statement has come to; of many thousands only the first (K5). Where one of them has changed since they were read, what
  /// the statement has read is looked at again: conflict, if it would be otherwise by now (K6).
  /// `written`: also rows that the transaction has changed, which may be locked in a weaker mode.
  Result<void> lock(std::span<const Bytes> keys, env::LockMode mode, bool written = false);
  /// K5: runs `take`, which locks `keys` as `how` says, and the rows that entries among them name. If one is another transaction's, it waits
  /// for that one without the others, and runs `take` again. So the holder of a row can commit, although its entries are among the keys.
  Result<void> lock_together(std::span<const Bytes> keys, env::Lock how, const std::function<Result<void>()>& take);
  /// The rows that lock() and get_locked() of one key have locked since forget_locks(), with their modes.
  const std::map<Bytes, env::LockMode, std::less<>>& locked() const { return locked_; }
  /// Some of its locks were given back.
  void forget_locks() {
    locked_.clear();
    forget_parents();
    drop_prefetched();
  }
  /// They are to be as they were read when the transaction commits: as env::KvTxn::keep().
  void keep(std::span<const Bytes> keys, bool alone);
  /// From now on, what is read by its key is only referred to: it is enough that it stays there (P12).
  void refer(bool on) {
    if (std::exchange(refers_, on) != on) drop_prefetched();
  }
  /// From now on, a scan locks each key that it passes, also those that its selection leaves out, up to locked_max (K13).
  void lock_scans() { locks_scans_ = true; }
  bool locks_scans() const { return locks_scans_; }
  /// Some are kept: the commit has something to write.
  bool keeps_rows() const { return keeps_rows_; }
  /// Of what is likely to be all that the transaction reads: see env::KvTxn.
  Result<std::optional<Bytes>> get_now(const Bytes& key);
  /// One page. Own writes count neither towards rows_max nor bytes_max. Where there are any, nothing is read ahead: a page's
  /// rest may begin before that of the snapshot's page.
  Result<env::ScanPage> scan(env::ScanRequest request);
  /// One page of the snapshot, without own writes.
  Result<env::ScanPage> scan_stored(const env::ScanRequest& request);
  /// The keys of the span in the snapshot, without own writes.
  Result<uint64_t> count_stored(const env::KeySpan& span);
  /// As env::KvTxn::leave.
  void leave(const env::KeySpan& rest) { txn_.leave(rest); }

  /// R7: as env::KvTxn, without own writes.
  Result<env::BatchPage> read_batch(const env::BatchRequest& request);
  void note_read(env::KeySpan span) { txn_.note_read(std::move(span)); }
  /// R7: as scan(), but the page need not be in the read set before note_read().
  Result<env::ScanPage> scan_speculatively(const env::ScanRequest& request);
  /// Turns the snapshot's page for this request into the one that scan() returns.
  void add_own_writes(const env::ScanRequest& request, env::ScanPage& page);
  bool has_own(const env::KeySpan& span) const;

  /// get() would answer without a request.
  bool knows(const Bytes& key) const { return own_.find(key) != nullptr; }
  void drop_prefetched() { ++era_; }
  /// Changes with each drop_prefetched(): what others have read in advance must be read again, too.
  uint64_t era() const { return era_; }
  /// Reads by key lock their rows: see refer().
  bool refers() const { return refers_; }

  /// Zero before the first read.
  Timestamp read_ts() const { return txn_.read_ts(); }
  const WriteBuffer& own() const { return own_; }
  /// Requests made to the snapshot so far.
  uint64_t requests() const { return requests_; }

 private:
  Result<std::vector<std::optional<Bytes>>> fetch(std::span<const Bytes> keys, const Bytes& select = {});
  Result<void> lock_span(env::KeySpan span);

  env::KvTxn& txn_;
  const WriteBuffer& own_;
  uint64_t era_ = 0;
  uint64_t requests_ = 0;
  void note_locked(const Bytes& key, env::LockMode mode);

  std::map<Bytes, env::LockMode, std::less<>> locked_;  // the statement may not want that row in the end
  std::set<Bytes> parents_;                             // see has_parent()
  size_t claimed_ = 0;                                  // keys
  bool refers_ = false;
  bool keeps_rows_ = false;
  bool locks_scans_ = false;
};

}  // namespace ddb::sql
