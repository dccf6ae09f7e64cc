// The options by which ddb-backup and ddb-changes locate the cluster.
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "backup/connection.hpp"
#include "cli/tool.hpp"

namespace ddb::backup {

/// Must outlive the tool's run().
class ClusterArguments {
 public:
  /// Adds --oracle, --certs, --data and --timeout.
  cli::Command& add_to(cli::Command& command);
  /// Runs a job there. `creates`: a directory that --data names need not hold a database yet.
  Result<void> run(cli::Context& context, bool creates, const std::function<Result<void>(Connection& connection)>& job) const;

  /// Adds --oracle, --certs and --data for a command that works without a cluster. Nothing of them is read before run_if_named().
  cli::Command& add_optional_to(cli::Command& command);
  /// As run(), with a short timeout. Does nothing if neither an option nor the environment names a cluster.
  Result<void> run_if_named(cli::Context& context, const std::function<Result<void>(Connection& connection)>& job);

  /// Whether --data was given.
  bool is_embedded() const { return !directory_.empty(); }
  /// Has the effect of --data.
  void set_directory(const std::string& directory) { directory_ = directory; }

 private:
  std::string directory_;
  std::string oracles_;  // these two of add_optional_to()
  std::string certs_;
  std::chrono::microseconds timeout_ = std::chrono::seconds{10};
};

/// As parse_moment(), with ages by the oracle's clock; zero for the empty text.
Result<Timestamp> read_moment(Connection& connection, const std::string& option, const std::string& text);

}  // namespace ddb::backup
