// How row locks outlast their leader: what a replica keeps for the case that it leads next (K12), and when a leader sends a copy (K24).
#pragma once

#include <vector>

#include "env/clock.hpp"
#include "proto/range.hpp"

namespace ddb::range {

class LockSuccession {
 public:
  /// Locks that were received longer ago are outdated.
  static constexpr Duration lasts = std::chrono::seconds{5};

  /// Replaces the locks that it keeps. Their floors are valid only for the leader of `term`; zero: for none.
  void receive(std::vector<proto::RowLock> locks, Term term, Instant now);
  /// The transaction has committed.
  void forget(Timestamp id);
  /// Returns the locks for the leader of this term, and keeps none.
  std::vector<proto::RowLock> take(Term term, Instant now);

  /// K24: returns true if the leader has to send this copy now, because it differs from the last one or that gets old. It then
  /// keeps the copy too, because it may be elected again.
  bool renews_copy(const std::vector<proto::RowLock>& locks, Instant now);
  /// K24: followers may have a copy that is not empty.
  bool has_copy() const { return has_copy_; }
  /// The leader has sent all its locks to a successor, where no copy may replace them.
  void handed_over(Instant now);

 private:
  std::vector<proto::RowLock> locks_;
  Term term_;
  Instant received_at_{};
  bool has_copy_ = false;
  Instant no_copy_until_{};
};

}  // namespace ddb::range
