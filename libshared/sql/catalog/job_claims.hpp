// Tells the cluster which jobs a gateway runs, so that upkeep takes over all others (JB2).
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <vector>

#include "sql/catalog/gateway_lease.hpp"
#include "sql/catalog/job_record.hpp"

namespace ddb::sql {

/// Whether the table has a second copy, or an index that cannot be read.
bool has_unfinished_change(const Table& table);

/// Of one gateway and database. Thread-safe. Errors of all calls: of env::Meta.
class JobClaims {
 public:
  /// The gateway keeps its claims while any of these exists.
  class Scope {
   public:
    explicit Scope(JobClaims& claims) : claims_{claims} { ++claims_.scopes_; }
    ~Scope() { --claims_.scopes_; }
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;

   private:
    JobClaims& claims_;
  };

  /// Borrows both arguments.
  JobClaims(env::Meta& meta, const GatewayLease& lease) : meta_{meta}, lease_{lease} {}

  /// Adds the writes that go with this schema version: it claims the jobs that it begins or advances, and erases those that it ends.
  void add_writes(const Schema& before, const Schema& after, std::vector<env::MetaOp>& ops);
  /// Claims the job with this key. Sends nothing if it has done so under its present lease. try_again: jobs are to stop.
  Result<void> claim(const Bytes& key);
  /// The job's checkpoint if it is of this target and version, and otherwise one at their beginning.
  Result<BackfillCheckpoint> checkpoint(const Bytes& key, uint64_t target, uint64_t version);
  /// Records the checkpoint, unless the job has ended or another gateway has claimed it.
  Result<void> save(const Bytes& key, const BackfillCheckpoint& checkpoint);
  /// Gives up the claim, and records the outcome.
  Result<void> end(const Bytes& key, const JobOutcome& outcome);
  /// Erases the job's record.
  Result<void> forget(const Bytes& key);
  /// Gives up the claims that failed statements have left, unless a Scope exists.
  Result<void> release_unused();
  /// Makes claim() fail whenever `is_stopping` returns true; empty: never. Call it while no job runs.
  void stop_when(std::function<bool()> is_stopping) { is_stopping_ = std::move(is_stopping); }

 private:
  bool note_claim(const Bytes& key, LeaseId lease);
  Result<void> update(const Bytes& key, const std::function<bool(JobRecord&)>& edit);

  env::Meta& meta_;
  const GatewayLease& lease_;
  std::function<bool()> is_stopping_;
  std::atomic<int> scopes_ = 0;
  std::mutex mutex_;                  // guards claimed_
  std::map<Bytes, LeaseId> claimed_;  // by key; noted before the write, whose outcome may stay unknown
};

}  // namespace ddb::sql
