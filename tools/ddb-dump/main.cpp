// ddb-dump: one snapshot of the tables, for SQLite or for another cluster. See ddb-dump(1).
#include <filesystem>

#include "dump.hpp"
#include "gateway/user_option.hpp"
#include "pg/routine/library.hpp"
#include "server/cluster.hpp"

int main(int argc, char** argv) {
  using namespace ddb;
  pg::share_functions();
  cli::Tool tool{"ddb-dump", "export a snapshot of the database as SQL, or to a SQLite file"};

  DumpArguments arguments;
  std::chrono::microseconds timeout = std::chrono::seconds{10};
  std::string directory;
  net::Address remote;
  std::optional<std::string> user;
  tool.with_oracle_or_data(directory)
      .option("-r,--remote", remote, "connect to the gateway at this address instead of a cluster, as the user of -U")
      .option("-U,--user", user, "user name for --remote; default: your login name")
      .option("-t,--table", arguments.tables, "only this table, with its indexes and triggers, or this view; can be repeated")
      .option("--as-of", arguments.as_of, "the rows as of this time: an age such as -10s, a date and time in UTC, or an oracle timestamp")
      .option("--sqlite", arguments.sqlite, "write this SQLite database, which appears when it is complete; default: SQL on stdout")
      .option("--database", arguments.database, "database created by CREATE DATABASE; default: the main one")
      .option("--timeout", timeout, "timeout of a request to the cluster");
  return tool.run(argc, argv, [&](cli::Context& context) -> Result<void> {
    if (auto fits = gateway::check_user_option(user, remote); !fits) return fits;
    if (!directory.empty() && !std::filesystem::is_directory(directory + "/oracle-1")) return fail(Code::not_found, "there is no database in " + directory);
    if (!remote.host.empty()) {
      net::Loop loop;
      const std::string who = user.value_or(gateway::system_user());
      const auto source = gateway::served_gateway(loop, {.gateway = remote, .user = who, .password = [&] { return gateway::find_password(remote, "ddb", who); }, .timeout = timeout});
      return dump(context, {loop, *source, net::to_string(remote)}, arguments);
    }
    auto cluster = server::Cluster::open({.directory = directory, .oracles = [&] { return context.oracles(); }, .timeout = timeout,
                                          .warning = [&](const std::string& line) { context.note(line); }});
    if (!cluster) return std::unexpected(cluster.error());
    const auto work = [&] {
      const auto source = gateway::own_gateway((*cluster)->loop(), (*cluster)->options());
      return dump(context, {(*cluster)->loop(), *source, (*cluster)->name()}, arguments);
    };
    return (*cluster)->close(work());
  });
}
