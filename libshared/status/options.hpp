// The options that ddb-status and ddb-console share.
#pragma once

#include <string>
#include <vector>

#include "cli/tool.hpp"
#include "keeper/health.hpp"

namespace ddb::status {

/// Those of ddb-up's `directory`; if that is empty, those of --oracle or DDB_ORACLE. Errors: usage.
Result<std::vector<net::Address>> oracles_of(const cli::Context& context, const std::string& directory);

/// When a cluster counts as unwell. It must outlive the commands' run.
class LimitOptions {
 public:
  /// `lock_wait`: the default of that limit.
  explicit LimitOptions(Duration lock_wait = keeper::HealthLimits{}.lock_wait) { limits_.lock_wait = lock_wait; }

  cli::Command& add_to(cli::Command& command);
  keeper::HealthLimits chosen() const;

 private:
  keeper::HealthLimits limits_;
  Duration backup_age_{};
};

}  // namespace ddb::status
