// Keeps several commits of small transactions in flight at the same time.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "env/kv.hpp"

namespace ddb::sql {

/// For idempotent work that may commit in any order. Not thread-safe.
class PipelinedCommits {
 public:
  /// Receives each outcome, in the order of submission. add() and land_all() return its errors.
  using Landed = std::function<Result<void>(const Result<Timestamp>&)>;

  PipelinedCommits() = default;
  PipelinedCommits(const PipelinedCommits&) = delete;
  PipelinedCommits& operator=(const PipelinedCommits&) = delete;
  /// Waits for all commits, because a caller that abandons the work may next delete what they write to.
  ~PipelinedCommits();

  /// Waits for the oldest commit if the pipeline is full. After an error of `landed` all calls fail, because its writes are
  /// missing.
  Result<void> add(std::unique_ptr<env::KvTxn> txn, std::vector<env::Write> writes, Landed landed);
  Result<void> land_all();
  bool failed() const { return !outcome_; }

 private:
  struct Flight {
    std::unique_ptr<env::KvTxn> txn;
    Landed landed;
    std::function<Result<Timestamp>()> outcome;
  };
  Result<void> land();

  std::deque<Flight> pipeline_;
  Result<void> outcome_;
};

}  // namespace ddb::sql
