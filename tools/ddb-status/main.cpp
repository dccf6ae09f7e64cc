// ddb-status: say what is wrong with a cluster, and what helps. See ddb-status(1).
#include <unistd.h>

#include <fstream>

#include "report.hpp"
#include "status/look.hpp"
#include "tables.hpp"

namespace {

using namespace ddb;

/// Those of ddb-up's directory, if one is named.
Result<std::vector<net::Address>> oracles_of(const cli::Context& context, const std::string& directory) {
  if (directory.empty()) {
    auto named = context.oracles();
    if (!named && named.error().message == "no oracle given")
      named.error().hint = "name the directory given to ddb-up, or set DDB_ORACLE";
    return named;
  }
  if (context.names_oracle()) return fail(Code::usage, "a directory and --oracle both name a cluster", "give one of them");
  std::string line;
  std::ifstream file{directory + "/oracles"};
  if (!std::getline(file, line)) return fail(Code::usage, directory + " holds no cluster", "name the directory given to ddb-up");
  return net::parse_addresses(line);
}

}  // namespace

int main(int argc, char** argv) {
  cli::Tool tool{"ddb-status", "say what is wrong with a cluster, and what helps"};

  std::string directory;
  const auto with_cluster = [&](cli::Command& command) -> cli::Command& {
    return command.with_oracle().option("dir", directory, "directory given to ddb-up; default: the cluster in $DDB_ORACLE");
  };
  keeper::HealthLimits limits;
  std::chrono::microseconds backup_age{};
  const auto with_limits = [&](cli::Command& command) -> cli::Command& {
    return with_cluster(command)
        .option("--disk", limits.disk_percent, "warn of disks that are fuller than this, in percent")
        .between(1, 100)
        .option("--backup-age", backup_age, "warn if the last backup is older, or there is none; default: 26h, if there is one")
        .option("--key-days", limits.key_days, "warn of keys that end within this number of days")
        .between(0, 100'000)
        .option("--gateways", limits.gateways, "warn if fewer gateways serve clients");
  };
  const auto judged = [&](auto report) {
    return [&, report](cli::Context& context) -> Result<void> {
      const auto oracles = oracles_of(context, directory);
      if (!oracles) return std::unexpected(oracles.error());
      if (backup_age != Duration{}) limits.backup_age = backup_age;
      const keeper::ClusterHealth health = status::look_closely(*oracles, limits);
      report(context, health, keeper::diagnose(health, limits));
      return {};
    };
  };
  const cli::Action summary = judged(status::print_summary);
  const cli::Action tables = [&](cli::Context& context) -> Result<void> {
    const auto oracles = oracles_of(context, directory);
    return oracles ? status::print_tables(context, status::look(*oracles)) : std::unexpected(oracles.error());
  };

  bool quiet = false;
  with_limits(tool.command("summary", "print one screen, the worst first; the default on a terminal")).action(summary);
  with_limits(tool.command("check", "print a line for each problem; exit statuses as of a Nagios plugin"))
      .with_output()
      .flag("-q,--quiet", quiet, "print nothing if all is well")
      .action(judged([&](auto& context, const auto& health, const auto& problems) {
        status::print_check(context, health, problems, quiet);
      }));
  with_cluster(tool.command("tables", "print a line for each oracle and each range; the default in a pipe")).action(tables);
  with_cluster(tool.command("versions", "print the version of each oracle, node and gateway"))
      .with_output()
      .action([&](cli::Context& context) -> Result<void> {
        const auto oracles = oracles_of(context, directory);
        if (!oracles) return std::unexpected(oracles.error());
        const keeper::ClusterHealth health = status::look_closely(*oracles, limits);
        if (health.no_metadata) return std::unexpected(*health.no_metadata);
        status::print_versions(context, health);
        return {};
      });
  with_limits(tool);
  return tool.run(argc, argv, isatty(STDOUT_FILENO) == 1 ? summary : tables);
}
