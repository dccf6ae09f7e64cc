#include "status/options.hpp"

#include <fstream>

#include "base/cause.hpp"

namespace ddb::status {

Result<std::vector<net::Address>> oracles_of(const cli::Context& context, const std::string& directory) {
  if (directory.empty()) {
    auto named = context.oracles();
    if (!named && named.error().cause == Cause::no_oracle_given)
      named.error().hint = "name the directory given to ddb-up, or set DDB_ORACLE";
    return named;
  }
  if (context.names_oracle()) return fail(Code::usage, "a directory and --oracle both name a cluster", "give one of them");
  std::string line;
  std::ifstream file{directory + "/oracles"};
  if (!std::getline(file, line)) return fail(Code::usage, directory + " holds no cluster", "name the directory given to ddb-up");
  return net::parse_addresses(line);
}

cli::Command& LimitOptions::add_to(cli::Command& command) {
  return command.option("--disk", limits_.disk_percent, "warn of disks that are fuller than this, in percent")
      .between(1, 100)
      .option("--backup-age", backup_age_, "warn if the last backup is older, or there is none; default: 26h, if there is one")
      .option("--key-days", limits_.key_days, "warn of keys that end within this number of days")
      .between(0, 100'000)
      .option("--gateways", limits_.gateways, "warn if fewer gateways serve clients")
      .option("--lock-wait", limits_.lock_wait, "warn if a statement has waited this long for a lock; 0: never");
}

keeper::HealthLimits LimitOptions::chosen() const {
  keeper::HealthLimits limits = limits_;
  if (backup_age_ != Duration{}) limits.backup_age = backup_age_;
  return limits;
}

}  // namespace ddb::status
