// A commit that writes a row which others have locked waits here, until it has locked that row itself (K8).
#pragma once

#include <functional>
#include <optional>

#include "base/result.hpp"
#include "proto/range.hpp"
#include "txn/calls.hpp"
#include "txn/lock_holder.hpp"
#include "txn/recovery.hpp"
#include "txn/timeline.hpp"

namespace ddb::txn {

class RowWait {
 public:
  /// An error is a deadlock. Without one the commit goes on, also if the range has failed to lock the row.
  using Done = std::function<void(std::optional<Error>)>;

  /// All arguments outlive it.
  RowWait(Calls& calls, Recovery& recovery, const Timeline& timeline, LockHolder& locks)
      : calls_{calls}, recovery_{recovery}, timeline_{timeline}, locks_{locks} {}
  RowWait(const RowWait&) = delete;  // callbacks point to it
  RowWait& operator=(const RowWait&) = delete;

  /// Asks for the row's lock until there is an outcome, and then calls `done` once.
  void await_row(const Bytes& key, Done done);
  /// True while a request for the row is under way.
  bool is_waiting() const { return row_call_ != 0; }
  const Bytes& key() const { return row_awaited_; }
  /// Cancels the request for the row, so `done` is not called. Returns the error with which the commit ends.
  Error stop_waiting(const Error& why);
  /// The commit is over, so it counts as waiting no longer.
  void forget() { row_call_ = 0; }

 private:
  void ask_row(Done done);
  void row_answered(proto::RangeReply reply, const Done& done);

  Calls& calls_;
  Recovery& recovery_;
  const Timeline& timeline_;
  LockHolder& locks_;

  Calls::CallId row_call_ = 0;
  Bytes row_awaited_;
};

}  // namespace ddb::txn
