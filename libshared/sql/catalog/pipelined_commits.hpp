// Keeps several commits of small transactions in flight at the same time.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "env/kv.hpp"

namespace ddb::sql {

/// For work that may be done in any order, and again. Not thread-safe.
class PipelinedCommits {
 public:
  /// `landed`: is told of each outcome, in the order in which they left; its errors are those of add() and land_all().
  using Landed = std::function<Result<void>(const Result<Timestamp>&)>;

  PipelinedCommits() = default;
  PipelinedCommits(const PipelinedCommits&) = delete;
  PipelinedCommits& operator=(const PipelinedCommits&) = delete;
  /// Waits for all: whoever gives up the work may next take away what it was for.
  ~PipelinedCommits();

  /// Waits for the oldest one where there are many. An error of `landed` is everybody's from then on: what that one was to write is missing.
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
