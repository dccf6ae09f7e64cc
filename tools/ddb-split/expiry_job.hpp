// Upkeep's part in the expiry of rows: it applies all rules from time to time, with a gateway that lives only as long as that takes.
#pragma once

#include <memory>

#include "cli/log.hpp"
#include "gateway/expiry.hpp"

namespace ddb::split {

/// Belongs to the loop's thread.
class ExpiryJob {
 public:
  ExpiryJob(net::Loop& loop, client::ClusterOptions cluster, cli::Log& log)
      : loop_{loop}, cluster_{std::move(cluster)}, log_{log} {}

  /// After each round. Begins a run if one is due, and ends one if it is not in charge any more or the setting says never.
  /// In a fiber that `meta` suspends.
  void look(env::Meta& meta, bool is_in_charge);
  /// Outside of fibers, before it is destroyed: ends the run, and runs the loop until then.
  void stop();

 private:
  void run(const std::vector<gateway::ExpiringColumn>& rules, uint64_t rows_per_second);
  void tell(const gateway::ExpiringColumn& column, const gateway::ExpiryOutcome& outcome);

  net::Loop& loop_;
  const client::ClusterOptions cluster_;
  cli::Log& log_;
  std::unique_ptr<gateway::Gateway> gateway_;  // until its last fiber has ended
  bool is_stopping_ = false;
  std::optional<Instant> ended_at_;  // of the last run
  Duration work_{};                  // for which that run has searched
};

}  // namespace ddb::split
