// This class remembers how recent attempts have ended, so that a request that meets one of their locks need not wait for it (K4,
// K17).
#pragma once

#include <cstddef>
#include <optional>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "proto/range.hpp"
#include "range/task.hpp"
#include "range/txn_status_cache.hpp"
#include "replica/data_record.hpp"
#include "replica/machine.hpp"

namespace ddb::range {

class AttemptOutcomes {
 public:
  /// K4: notes the outcome that a request resolves locks with, if the leader may resolve the attempt's other locks in the same
  /// way.
  void note_resolved(const proto::ResolveRequest& request);
  /// Returns such an outcome, or null. The pointer is valid until the next note_resolved().
  const TxnStatusCache::Verdict* verdict_of(const proto::Attempt& attempt) const { return verdicts_.find(attempt); }

  /// K17: notes that the attempt has committed. Its locks may be read from now on, but not yet resolved (P9).
  void note_committed(const proto::Attempt& attempt, Timestamp commit_ts) { committed_.note(attempt, commit_ts); }
  /// K17: returns the row in the lock of a committed update, if the task is a read that has waited for it and has moved above the
  /// commit.
  std::optional<Bytes> committed_row(replica::MachineHost& host, const replica::DataRecord& record, const Task& task) const;

  /// OV13: returns the memory that clear() frees.
  size_t bytes() const { return verdicts_.bytes() + committed_.bytes(); }
  void clear();

 private:
  TxnStatusCache verdicts_;
  TxnStatusCache committed_;
};

}  // namespace ddb::range
