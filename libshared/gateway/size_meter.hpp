// Measures databases as their size limits count them: live rows and index entries in one replica, by the nodes' samples.
// Old versions and dropped tables do not count; tables and indexes that are being filled do.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "client/admin_client.hpp"
#include "keeper/space.hpp"

namespace ddb::gateway {

/// For one command or measurement: it asks a node that has failed no second time. The arguments must outlive it.
class SizeMeter {
 public:
  static constexpr size_t databases_max = 32;

  SizeMeter(client::ClusterClient& cluster, client::Scheduler& scheduler)
      : cluster_{cluster}, scheduler_{scheduler}, admin_{cluster, scheduler} {}

  /// Bytes of each of 1 to databases_max databases, whose numbers ascend; nullopt: no node has answered for a part of it.
  /// Errors: of env::Meta.
  Result<std::vector<std::optional<uint64_t>>> measure(std::span<const uint64_t> databases);

 private:
  Result<keeper::DroppedSpans> read_dropped(std::span<const uint64_t> databases);
  Result<keeper::MeasuredSpace> ask_nodes(std::vector<env::KeySpan> spans);

  client::ClusterClient& cluster_;
  client::Scheduler& scheduler_;
  client::AdminClient admin_;
  std::optional<std::vector<proto::NodeInfo>> nodes_;
};

}  // namespace ddb::gateway
