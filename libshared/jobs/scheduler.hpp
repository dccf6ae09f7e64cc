// Upkeep's part in jobs: it finishes schema changes that nobody runs, applies the rules of expiry, binds the definitions of earlier
// releases (JB7), and copies schemas to the nodes (N7).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "cli/log.hpp"
#include "jobs/runner.hpp"

namespace ddb::jobs {

/// Belongs to the loop's thread. It holds a lease on a schema only while a job runs, so DDL does not wait for it otherwise.
class Scheduler {
 public:
  struct Duties {
    bool expires = true;
    bool copies_schemas = true;
  };
  Scheduler(net::Loop& loop, client::ClusterOptions cluster, cli::Log& log, Duties duties)
      : loop_{loop}, cluster_{std::move(cluster)}, log_{log}, duties_{duties} {}

  /// Begins a round in the background, unless one is under way: it starts the jobs that are due.
  void start_round();
  /// Does that at this interval, until stop().
  void repeat(Duration interval);
  /// Tells the running jobs to stop, because another program is in charge.
  void stand_by();
  /// Runs the loop until the round and its jobs have ended. Call it outside of fibers.
  void wait();
  /// Stops all work, and runs the loop until then. Call it outside of fibers, before the destructor.
  void stop();

 private:
  /// Does one thing at a time, on a gateway of its own, so that hours of expiry do not delay a move.
  struct Lane {
    std::unique_ptr<gateway::Gateway> gateway;
    bool is_stopping = false;

    bool is_busy() const { return gateway && gateway->fibers().count() > 0; }
  };

  Result<void> round();
  Result<void> tidy(const sql::JobList& list);
  Result<void> start_binding(const sql::JobList& list);
  void bind(const sql::JobList::Database& database);
  void spawn(Lane& lane, std::function<void()> work);
  void start(Lane& lane, std::vector<sql::Job> jobs, uint64_t rows_per_second);
  void run(Lane& lane, const std::vector<sql::Job>& jobs, uint64_t rows_per_second);
  void tell(const sql::Job& job, const RunResult& result);

  net::Loop& loop_;
  const client::ClusterOptions cluster_;
  cli::Log& log_;
  const Duties duties_;
  net::Timer timer_{loop_};
  Lane rounds_, changes_, expiry_;
  std::optional<sql::JobLister> lister_;  // on the gateway of `rounds_`
  Instant full_search_due_{};
  std::optional<Instant> expired_at_;             // when the last run of all rules ended
  Duration expiry_search_time_{};                 // of that run
  std::map<uint64_t, uint64_t> copied_versions_;  // of schemas, by database
  std::map<uint64_t, uint64_t> bound_versions_;   // that need no binding, by database
};

}  // namespace ddb::jobs
