#include "backup/program.hpp"

#include <filesystem>

#include "backup/times.hpp"
#include "base/cause.hpp"
#include "cli/settings.hpp"
#include "net/keys.hpp"
#include "server/cluster.hpp"

namespace ddb::backup {

cli::Command& ClusterArguments::add_to(cli::Command& command) {
  return command.with_oracle_or_data(directory_).option("--timeout", timeout_, "timeout of a request to the cluster");
}

cli::Command& ClusterArguments::add_optional_to(cli::Command& command) {
  return command
      .option("-o,--oracle", oracles_, "addresses of the oracles of the cluster to tell of damage; default: $DDB_ORACLE")
      .option("--certs", certs_, "directory with this program's keys, see ddb-keys(1); default: $DDB_CERTS")
      .option("-d,--data", directory_, "tell the database in this directory instead of a cluster");
}

Result<void> ClusterArguments::run_if_named(cli::Context& context,
                                            const std::function<Result<void>(Connection& connection)>& job) {
  if (const auto named = cli::oracle_addresses(oracles_); directory_.empty() && !named)
    return named.error().cause == Cause::no_oracle_given ? Result<void>{} : std::unexpected(named.error());
  if (const auto place = certs_.empty() ? cli::setting("DDB_CERTS") : certs_; place && directory_.empty()) {
    auto keys = net::Keys::open(*place);
    if (!keys) return std::unexpected(keys.error());
    if (certs_.empty()) (*keys)->may_be_missing();
    net::Keys::use(*std::move(keys));
  }
  timeout_ = std::chrono::seconds{5};
  return run(context, false, job);
}

Result<void> ClusterArguments::run(cli::Context& context, bool creates,
                                   const std::function<Result<void>(Connection& connection)>& job) const {
  if (!directory_.empty() && !creates && !std::filesystem::is_directory(directory_ + "/oracle-1"))
    return fail(Code::not_found, "there is no database in " + directory_);
  const auto cluster =
      server::Cluster::open({.directory = directory_,
                             .oracles = [&] { return oracles_.empty() ? context.oracles() : cli::oracle_addresses(oracles_); },
                             .timeout = timeout_,
                             .warning = [&](const std::string& line) { context.note(line); }});
  if (!cluster) return std::unexpected(cluster.error());
  const auto work = [&] {
    Connection connection{(*cluster)->loop(), (*cluster)->options()};
    return connection.run([&] { return job(connection); });
  };
  return (*cluster)->close(work());
}

Result<Timestamp> read_moment(Connection& connection, const std::string& option, const std::string& text) {
  if (text.empty()) return Timestamp{};
  const auto now = connection.kv().now();
  return now ? parse_moment(option, text, *now) : now;
}

}  // namespace ddb::backup
