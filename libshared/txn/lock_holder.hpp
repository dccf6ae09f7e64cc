// The lock holder is a transaction's side of its row locks (K7, K10, K11).
//
// It remembers which rows are locked, confirms that to their leaders, finds out whether a wait is a deadlock, and gives the locks
// back. It asks for none itself: a read takes its lock on its way (reader.hpp), and a commit may wait for one (row_wait.hpp).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <span>

#include "base/result.hpp"
#include "env/kv.hpp"
#include "proto/range.hpp"
#include "txn/calls.hpp"
#include "txn/deadlock_probe.hpp"
#include "txn/locked_rows.hpp"
#include "txn/options.hpp"
#include "txn/ranges.hpp"
#include "txn/timeline.hpp"

namespace ddb::txn {

/// Others have locked the key.
Error busy(const Bytes& key);

class LockHolder {
 public:
  /// All arguments outlive it.
  LockHolder(Calls& calls, const Ranges& ranges, const Options& options, const Timeline& timeline)
      : calls_{calls}, ranges_{ranges}, options_{options}, timeline_{timeline} {}
  LockHolder(const LockHolder&) = delete;  // callbacks point to it
  LockHolder& operator=(const LockHolder&) = delete;

  /// Returns the locked rows. Of very many these are not all, but some of each range.
  const LockedRows& rows() const { return locked_; }
  /// Fills in who asks for a lock, and gives the request its number.
  void stamp(proto::ReadRequest& request);
  void note_locked(std::span<const Bytes> keys);
  /// K10, K11: tells the leaders of its locks that the transaction lives, and for whom it waits.
  void keep_locks();

  // Waits.

  void begin_wait() { circle_.begin(); }
  void end_wait() { circle_.end(); }
  /// K11: a leader has said who is in the way of `key`. An error is a deadlock, and ends the wait. Otherwise the caller asks
  /// again.
  std::optional<Error> must_wait(const Bytes& key, const proto::GiveWay& way);
  /// Ends the wait for `key`, and gives up its place there. A lock that the transaction had before stays.
  void unlock(const Bytes& key);
  /// Calls unlock(). Returns `why`, in which the key is filled in if it is `busy`.
  Error stop_waiting(const Bytes& key, const Error& why);

  // Releases.

  /// PF3: gives back those of `keys` that no read has used. `number` is that of the last request that may have locked them.
  void release_unused(std::set<Bytes> keys, uint32_t number);
  /// Gives back all but the first `count` rows.
  void release_after(size_t count);
  /// K7: gives back all rows. `committed` has the writes of a commit that has succeeded.
  void leave(std::span<const env::Write> committed);
  /// All calls were dropped. `locked` has the rows that leave() has yet to give back.
  void restore(LockedRows locked);

  // K13: a transaction passes its locks to the one that repeats it.

  env::HeldLocks pass_locks();
  void take_locks(const env::HeldLocks& locks);
  bool has_taken_locks() const { return has_taken_locks_; }

 private:
  void give_back(std::set<Bytes> keys, bool all, uint32_t number);

  Calls& calls_;
  const Ranges& ranges_;
  const Options& options_;
  const Timeline& timeline_;

  LockedRows locked_;
  std::set<Bytes> keeping_;  // ranges that have yet to answer keep_locks()
  bool has_taken_locks_ = false;
  DeadlockProbe circle_;
  uint32_t lock_requests_ = 0;
};

}  // namespace ddb::txn
