// ddb-status: say what is wrong with a cluster, and what helps. See ddb-status(1).
#include <unistd.h>

#include <algorithm>

#include "backlog.hpp"
#include "can_stop.hpp"
#include "clocks.hpp"
#include "codec/time_text.hpp"
#include "database_rows.hpp"
#include "event_rows.hpp"
#include "job_rows.hpp"
#include "report.hpp"
#include "space.hpp"
#include "status/look.hpp"
#include "status/options.hpp"
#include "tables.hpp"

using namespace ddb;
using status::oracles_of;

namespace {

/// A number without a unit means seconds, as in other options.
Result<Duration> age_of(const std::string& since) {
  const bool is_number = since.find_first_not_of("0123456789.") == std::string::npos;
  if (const auto span = codec::parse_time_span(is_number ? since + "s" : since)) return *span;
  if (const auto age = codec::parse_age(since)) return *age;
  const auto now = std::chrono::ceil<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch());
  if (const auto time = codec::parse_date_time(since)) return now - std::clamp(*time, {}, now);
  return fail(Code::usage, "--since: \"" + since + "\" is not a duration or a time", "write 10m, 7d or '2026-11-22 10:00:00+01'");
}

}  // namespace

int main(int argc, char** argv) {
  cli::Tool tool{"ddb-status", "say what is wrong with a cluster, and what helps"};

  std::string directory;
  const auto with_cluster = [&](cli::Command& command) -> cli::Command& {
    return command.with_oracle().option("dir", directory, "directory given to ddb-up; default: the cluster in $DDB_ORACLE");
  };
  status::LimitOptions limit_options;
  const auto with_limits = [&](cli::Command& command) -> cli::Command& { return limit_options.add_to(with_cluster(command)); };
  const auto judged = [&](auto report) {
    return [&, report](cli::Context& context) -> Result<void> {
      const auto oracles = oracles_of(context, directory);
      if (!oracles) return std::unexpected(oracles.error());
      const keeper::HealthLimits limits = limit_options.chosen();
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
  with_limits(tool.command("summary", "print one screen, the worst first; the default on a terminal"))
      .with_output()
      .action(summary);
  with_limits(tool.command("check", "print a line for each problem; exit statuses as of a Nagios plugin"))
      .with_output()
      .flag("-q,--quiet", quiet, "print nothing if all is well")
      .action(judged([&](auto& context, const auto& health, const auto& problems) {
        status::print_check(context, health, problems, quiet);
      }));
  with_cluster(tool.command("tables", "print a line for each oracle and each range; the default in a pipe")).action(tables);
  std::string servers;
  with_cluster(tool.command("can-stop", "succeed if the oracle and all ranges keep a healthy majority without some servers")
                   .option("servers", servers, "HOST[:PORT],... of oracles and nodes")
                   .required())
      .action([&](cli::Context& context) -> Result<void> {
        const auto oracles = oracles_of(context, directory);
        return oracles ? status::can_stop(*oracles, servers) : std::unexpected(oracles.error());
      });
  std::string since = "24h";
  with_cluster(tool.command("events", "print what has happened in the whole cluster, and the work under way"))
      .with_output()
      .option("--since", since, "how far back to go: a duration, or a date and time")
      .action([&](cli::Context& context) -> Result<void> {
        const auto age = age_of(since);
        if (!age) return std::unexpected(age.error());
        const auto oracles = oracles_of(context, directory);
        return oracles ? status::print_events(context, *oracles, *age) : std::unexpected(oracles.error());
      });
  const auto listed = [&](auto print) {
    return [&, print](cli::Context& context) -> Result<void> {
      const auto oracles = oracles_of(context, directory);
      if (!oracles) return std::unexpected(oracles.error());
      const keeper::ClusterHealth health = status::look_without_probes(*oracles);
      if (health.no_metadata) return std::unexpected(*health.no_metadata);
      print(context, health);
      return {};
    };
  };
  with_cluster(tool.command("versions", "print the version of each oracle, node and gateway"))
      .with_output()
      .action(listed(status::print_versions));
  with_cluster(tool.command("resources", "print the memory, processor time, disk waits and flush lag of each node"))
      .with_output()
      .action(listed(status::print_resources));
  std::string data;
  tool.command("jobs", "print the unfinished schema changes, and the rules of expiry")
      .with_oracle_or_data(data)
      .option("dir", directory, "directory given to ddb-up; default: the cluster in $DDB_ORACLE")
      .with_output()
      .action([&](cli::Context& context) {
        return status::print_jobs(context, data, [&] { return oracles_of(context, directory); });
      });
  tool.command("databases", "print the size, size limit and load of each database")
      .with_oracle_or_data(data)
      .option("dir", directory, "directory given to ddb-up; default: the cluster in $DDB_ORACLE")
      .with_output()
      .action([&](cli::Context& context) {
        return status::print_databases(context, data, [&] { return oracles_of(context, directory); });
      });
  status::SpaceOptions space;
  tool.command("space", "print what fills the disks, by table, database and node")
      .with_oracle_or_data(space.data)
      .option("dir", directory, "directory given to ddb-up; default: the cluster in $DDB_ORACLE")
      .option("--by", space.by, "print only this list; default: all on a terminal, the tables in a pipe")
      .one_of(status::space_lists)
      .with_output()
      .action([&](cli::Context& context) {
        return status::print_space(context, space, [&] { return oracles_of(context, directory); });
      });
  with_cluster(tool.command("clocks", "print the error of each clock, and what regional clocks gain"))
      .with_output()
      .action([&](cli::Context& context) -> Result<void> {
        const auto oracles = oracles_of(context, directory);
        return oracles ? status::print_clocks(context, status::look(*oracles)) : std::unexpected(oracles.error());
      });
  with_cluster(tool.command("copies", "print how many copies of ranges remain to be made, and the time for them"))
      .with_output()
      .action([&](cli::Context& context) -> Result<void> {
        const auto oracles = oracles_of(context, directory);
        return oracles ? status::print_backlog(context, *oracles) : std::unexpected(oracles.error());
      });
  with_limits(tool);
  return tool.run(argc, argv, isatty(STDOUT_FILENO) == 1 ? summary : tables);
}
