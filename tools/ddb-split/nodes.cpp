#include "nodes.hpp"

#include <algorithm>

#include "keeper/write_off.hpp"
#include "policy/retired.hpp"

namespace ddb::split {

NodeId node_of(const proto::RangeDescriptor& range, ReplicaId replica) {
  const auto found = std::ranges::find(range.replicas, replica, &proto::ReplicaInfo::id);
  return found == range.replicas.end() ? NodeId{} : found->node;
}

std::string nodes_of(const proto::RangeDescriptor& range, const std::vector<ReplicaId>& replicas) {
  std::string text;
  for (const ReplicaId replica : replicas) {
    if (!text.empty()) text += ",";
    text += std::to_string(node_of(range, replica).value);
  }
  return text;
}

std::string nodes_of(const proto::RangeDescriptor& range) {
  std::vector<ReplicaId> all;
  for (const auto& replica : range.replicas) all.push_back(replica.id);
  return nodes_of(range, all);
}

std::string state_of(const proto::RangeDescriptor& range, const proto::Health& health) {
  std::string state = health.stopped ? "stopped" : "ok";
  if (!health.damaged.empty()) state = (health.stopped ? "stopped,damaged:" : "damaged:") + nodes_of(range, health.damaged);
  return state;
}

Result<std::set<NodeId>> read_retired_nodes(Session& session) {
  client::MetaClient meta{session.cluster.oracle(), session.scheduler};
  const auto marks = meta.range(policy::drained_prefix, prefix_end(policy::drained_prefix));
  if (!marks) return std::unexpected(marks.error());
  if (marks->entries.empty()) return std::set<NodeId>{};
  const auto ranges = meta.range(proto::range_prefix, prefix_end(proto::range_prefix));
  if (!ranges) return std::unexpected(ranges.error());
  return policy::retired_nodes(*marks, *ranges);
}

Result<void> write_off(Session& session, const proto::NodeInfo& node) {
  client::MetaClient meta{session.cluster.oracle(), session.scheduler};
  const auto written = meta.txn({}, keeper::write_off_ops(node));
  return written ? Result<void>{} : std::unexpected(written.error());
}

}  // namespace ddb::split
