// The cluster that a program works for: one that others serve, or one of its own in a directory.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/cluster.hpp"
#include "net/loop.hpp"
#include "server/local.hpp"

namespace ddb::server {

struct ClusterChoice {
  std::string directory;                                        // a database there; empty: the cluster of `oracles`
  std::function<Result<std::vector<net::Address>>()> oracles;   // asked for without a directory only
  Duration timeout;                                             // of a request; so long a directory that is in use is waited for
  std::function<void(const std::string& line)> warning;
  std::string locality{};  // where the program runs, see client::RouterOptions
};

/// One loop for the program and for the servers beside it, if it has any.
class Cluster {
 public:
  /// Errors: those of `oracles`; as Local::open.
  static Result<std::unique_ptr<Cluster>> open(const ClusterChoice& choice);
  /// The same, but it makes no new database: not_found.
  static Result<std::unique_ptr<Cluster>> open_existing(const ClusterChoice& choice);

  net::Loop& loop() { return loop_; }
  const client::ClusterOptions& options() const { return options_; }
  /// The directory, or the oracles' addresses.
  const std::string& name() const { return name_; }
  /// The program is done: stops what runs beside it. What made a server fail, else `done`.
  Result<void> close(Result<void> done);

 private:
  Cluster() = default;
  Result<void> serve(const ClusterChoice& choice);

  net::Loop loop_;
  client::ClusterOptions options_;
  std::string name_;
  std::unique_ptr<Local> local_;
  std::optional<Error> failure_;
};

}  // namespace ddb::server
