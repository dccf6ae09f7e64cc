#include "nodes.hpp"

#include "keeper/write_off.hpp"

namespace ddb::split {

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

Result<policy::Thresholds> read_limits(Session& session) {
  std::vector<std::string> complaints;
  auto limits = status::read_limits(session.hands.meta(), complaints);
  for (const auto& line : complaints) session.context.note(line);
  return limits;
}

Result<void> write_off(Session& session, const proto::NodeInfo& node) {
  client::MetaClient meta{session.cluster.oracle(), session.scheduler};
  const auto written = keeper::write_off_unchanged(meta, node);
  if (!written) return std::unexpected(written.error());
  if (*written) return {};
  return fail(Code::try_again, "node " + std::to_string(node.node.value) + " was started or written off meanwhile", "run the command again");
}

}  // namespace ddb::split
