#include "keeper/survey.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace ddb::keeper {

namespace {

constexpr Duration silence = std::chrono::seconds{10};

Result<std::set<NodeId>> read_drained(Cluster& cluster) {
  const auto marks = cluster.meta().range(policy::drained_prefix, prefix_end(policy::drained_prefix));
  if (!marks) return std::unexpected(marks.error());
  return policy::drained_nodes(*marks);
}

}  // namespace

Result<void> Survey::look(std::vector<RangeId> ranges) {
  auto nodes = read_nodes(cluster_);
  if (!nodes) return std::unexpected(nodes.error());
  auto drained = read_drained(cluster_);
  if (!drained) return std::unexpected(drained.error());
  nodes_ = *std::move(nodes);
  drained_ = *std::move(drained);
  said_.clear();
  std::vector<proto::NodeInfo> asked;
  std::ranges::copy_if(nodes_, std::back_inserter(asked), [&](const auto& node) { return cluster_.now() >= silent_until_[node.node]; });
  auto answers = ask_status(cluster_, asked, {std::move(ranges), {}});
  for (size_t i = 0; i < asked.size(); ++i) {
    // At its address may be another store by now.
    if (answers[i] && answers[i]->store == asked[i].store) {
      said_[asked[i].node] = *std::move(answers[i]);
    } else {
      silent_until_[asked[i].node] = cluster_.now() + silence;
    }
  }
  return {};
}

Result<policy::RangeState> Survey::range(RangeId id) const {
  policy::RangeState state;
  Term term;
  bool known = false;
  for (const auto& [node, status] : said_) {
    for (const auto& replica : status.replicas) {
      if (replica.descriptor.id != id) continue;
      known = true;
      state.applied.push_back({replica.replica, replica.applied});
      if (status.full || status.vitals.ailment != proto::Ailment::none) state.unfit.push_back(replica.replica);
      if (replica.leader != replica.replica || replica.term < term) continue;
      term = replica.term;
      state.range = replica.descriptor;
      state.leader = replica.replica;
      state.commit = replica.commit;
    }
  }
  if (!known) return fail(Code::not_found, fmt::format("no node that answers has a replica of range {}", id.value), "see ddb-split list");
  if (!state.leader) return fail(Code::try_again, fmt::format("range {} has no leader", id.value), "see that most of its nodes are up");
  return state;
}

std::vector<policy::StoreState> Survey::stores() const {
  std::vector<policy::StoreState> stores;
  for (const auto& node : nodes_) {
    const auto said = said_.find(node.node);
    const bool answers = said != said_.end();
    const bool full = answers && said->second.full;
    stores.push_back({{node.store, node.node}, answers, drained_.contains(node.node), answers ? said->second.replica_count : 0, full,
                      node.locality, false, full, answers && said->second.vitals.is_slow()});
  }
  return stores;
}

/// By the newest descriptor that anybody has: who led may have been the one that is lost.
std::vector<RangeId> Survey::ranges_on(NodeId node) const {
  std::map<RangeId, const proto::RangeDescriptor*> newest;
  for (const auto& [_, status] : said_) {
    for (const auto& replica : status.replicas) {
      const auto*& known = newest[replica.descriptor.id];
      if (known == nullptr || known->epoch.conf < replica.descriptor.epoch.conf) known = &replica.descriptor;
    }
  }
  std::vector<RangeId> ranges;
  for (const auto& [range, known] : newest) {
    if (std::ranges::find(known->replicas, node, &proto::ReplicaInfo::node) != known->replicas.end()) ranges.push_back(range);
  }
  return ranges;
}

Result<policy::Place> Survey::node(uint64_t id) const {
  const auto found = info(id);
  if (!found) return std::unexpected(found.error());
  return policy::Place{found->store, found->node};
}

Result<proto::NodeInfo> Survey::info(uint64_t id) const {
  const auto found = std::ranges::find(nodes_, NodeId{id}, &proto::NodeInfo::node);
  if (found != nodes_.end()) return *found;
  return fail(Code::not_found, fmt::format("there is no node {}", id), "see ddb-oracle stores");
}

}  // namespace ddb::keeper
