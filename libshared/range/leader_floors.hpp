// A leader's floors say below which timestamp nothing may commit, because somebody has read there. Beside them it remembers what
// was committed in its term, so that validation need not walk over rows.
//
// All of this is in memory. A new leader knows no floors, and evaluates no write before begin_term() (L2).
#pragma once

#include <algorithm>
#include <cstddef>

#include "base/ids.hpp"
#include "env/clock.hpp"
#include "env/state.hpp"
#include "mvcc/recent_writes.hpp"
#include "mvcc/timestamp_cache.hpp"
#include "proto/range.hpp"
#include "range/data_command.hpp"
#include "range/evaluate_commit.hpp"
#include "range/task.hpp"
#include "replica/data_record.hpp"

namespace ddb::range {

class LeaderFloors {
 public:
  explicit LeaderFloors(size_t recent_writes_max) : recent_{recent_writes_max} {}

  /// L2: raises all floors to `fresh`. No earlier leader has committed above `highest_possible`. A merge calls it again (M2).
  void begin_term(Timestamp fresh, Timestamp highest_possible, Instant now);
  /// Forgets the floors and the recent writes when leadership is lost. last_commit() and term_floor() stay.
  void end_term(size_t recent_writes_max);
  /// Returns true between begin_term() and end_term().
  bool are_known() const { return are_known_; }
  /// Returns the time of the last begin_term().
  Instant term_began() const { return term_began_; }
  /// Returns a timestamp above the commits that last_commit() does not know.
  Timestamp term_floor() const { return term_floor_; }
  /// K6: returns the highest commit timestamp that this leader has applied, or holds as a rider.
  Timestamp last_commit() const { return last_commit_; }
  /// While are_known(), no version of the range is above this timestamp, except those that earlier leaders have committed
  /// by regional clocks, up to `highest_possible` of begin_term().
  Timestamp newest() const { return std::max(last_commit_, term_floor_); }

  mvcc::TimestampCache& of_keys() { return floor_; }
  mvcc::RecentWrites& recent() { return recent_; }
  /// Returns the context in which a request is evaluated.
  CommitContext context(env::State& state, const replica::DataRecord& record, Timestamp fresh, CommitProgress* progress,
                        const Riders& riders) {
    return {state, floor_, record_floor_, recent_, record, fresh, progress, &riders};
  }

  /// R3: raises the floors of what a waiting task reads, so that nobody who gets a latch meanwhile commits at or below it.
  void raise_for(const Task& task);
  /// V5: keeps later copies of a refused request from committing.
  void bar_attempt(const proto::CommitRequest& commit);

  void note_commit(Timestamp commit_ts) { last_commit_ = std::max(last_commit_, commit_ts); }
  /// Notes the versions that an applied command has written.
  void remember_writes(const CommandBody& command);
  /// T1: notes that tentative versions were decided. Nobody knows their keys.
  void note_decided(const replica::DataRecord& record);

  /// OV13: returns the memory that age() can free.
  size_t bytes() const;
  void age();

 private:
  mvcc::TimestampCache floor_;
  mvcc::TimestampCache record_floor_;  // by transaction_key()
  mvcc::RecentWrites recent_;
  bool are_known_ = false;
  Instant term_began_{};
  Timestamp term_floor_;
  Timestamp last_commit_;
};

}  // namespace ddb::range
