// Runs a job of any kind: claims it, does the work, and records the outcome.
#pragma once

#include <optional>

#include "jobs/expirer.hpp"

namespace ddb::jobs {

/// What somebody has to be told of a run: its error, or else why rows have stayed. Nullopt: nothing.
std::optional<Error> trouble_of(const RunResult& result);

/// In a fiber of a gateway that is open on the main database, and has no clients.
class Runner {
 public:
  Runner(gateway::Gateway& gateway, RunOptions options) : gateway_{gateway}, options_{std::move(options)} {}

  /// Does nothing if the job is over by now. A run that is stopped records no outcome.
  RunResult run(const sql::Job& job);

 private:
  RunResult work(gateway::OpenDatabase& database, const sql::Job& job);

  gateway::Gateway& gateway_;
  const RunOptions options_;
  Expirer expirer_{gateway_, options_};
};

}  // namespace ddb::jobs
