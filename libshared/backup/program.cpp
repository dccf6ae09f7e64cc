#include "backup/program.hpp"

#include <filesystem>

#include "backup/times.hpp"
#include "server/cluster.hpp"

namespace ddb::backup {

cli::Command& ClusterArguments::add_to(cli::Command& command) {
  return command.with_oracle_or_data(directory_).option("--timeout", timeout_, "timeout of a request to the cluster");
}

Result<void> ClusterArguments::run(cli::Context& context, bool creates,
                                   const std::function<Result<void>(Connection& connection)>& job) const {
  if (!directory_.empty() && !creates && !std::filesystem::is_directory(directory_ + "/oracle-1"))
    return fail(Code::not_found, "there is no database in " + directory_);
  const auto cluster = server::Cluster::open({.directory = directory_,
                                              .oracles = [&] { return context.oracles(); },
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
