// Takes snapshots of a cluster, by the code of the command-line tools. It writes nothing.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "client/admin_client.hpp"
#include "console/recent.hpp"
#include "console/snapshot.hpp"
#include "status/schemas.hpp"

namespace ddb::console {

struct ObserverOptions {
  std::vector<net::Address> oracles{};
  keeper::HealthLimits limits{};
  std::string backups{};   // their directory; empty: none
  bool has_values = true;  // false: statements lose their constants and comments, and rows their keys
};

/// For one thread at a time, which runs no loop.
class Observer {
 public:
  explicit Observer(ObserverOptions options) : options_{std::move(options)} {}

  /// Blocks for some milliseconds, and for up to 20 seconds if members are silent. What costs more is renewed less often: the load
  /// of ranges every 10 seconds, space and backups every 30.
  Snapshot take();

 private:
  void ask_cluster(Snapshot& snapshot, bool with_load, bool with_space);
  void measure_load(client::AdminClient& cluster, status::Schemas& schemas, int64_t now);

  const ObserverOptions options_;
  Recent recent_;
  Instant load_due_{};
  Instant slow_due_{};
  Result<status::SpaceReport> space_;  // these three as last read
  Result<backup::HistoryRows> history_;
  std::shared_ptr<const sql::Access> access_;
};

}  // namespace ddb::console
