#include "keeper/survey.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/rule.hpp"

namespace ddb::keeper {

namespace {

constexpr Duration silence = std::chrono::seconds{10};
constexpr Duration look_interval = std::chrono::milliseconds{50};
constexpr Duration look_poll = std::chrono::milliseconds{10};  // while another fiber asks

RangeId range_of_status(const proto::ReplicaStatus& replica) { return replica.descriptor.id; }

Result<std::set<NodeId>> read_drained(Cluster& cluster) {
  const auto marks = cluster.meta().range(policy::drained_prefix, prefix_end(policy::drained_prefix));
  if (!marks) return std::unexpected(marks.error());
  return policy::drained_nodes(*marks);
}

}  // namespace

Survey::Survey(Cluster& cluster) : cluster_{cluster}, seen_{std::make_shared<Look>()} {}

Result<void> Survey::look(const std::vector<RangeId>& ranges) {
  if (!next_ || !DDB_KEEPS("U25")) next_ = std::make_shared<Look>();
  const std::shared_ptr<Look> ours = next_;
  ours->ranges.insert(ours->ranges.end(), ranges.begin(), ranges.end());
  ours->of_all |= ranges.empty();
  while (!ours->outcome && (asking_ || cluster_.now() < next_at_)) {
    if (auto waited = cluster_.pause(std::max<Duration>(next_at_ - cluster_.now(), look_poll)); !waited) return waited;
  }
  if (!ours->outcome) {
    next_.reset();
    asking_ = true;
    ours->outcome = ask(*ours);
    asking_ = false;
    next_at_ = cluster_.now() + look_interval;
  }
  if (*ours->outcome) seen_ = ours;
  return *ours->outcome;
}

Result<void> Survey::ask(Look& into) {
  auto nodes = read_nodes(cluster_);
  if (!nodes) return std::unexpected(nodes.error());
  auto drained = read_drained(cluster_);
  if (!drained) return std::unexpected(drained.error());
  into.nodes = *std::move(nodes);
  into.drained = *std::move(drained);
  if (into.of_all) into.ranges.clear();
  std::vector<proto::NodeInfo> asked;
  std::ranges::copy_if(into.nodes, std::back_inserter(asked),
                       [&](const auto& node) { return cluster_.now() >= silent_until_[node.node]; });
  auto replies = ask_status(cluster_, asked, {into.ranges, {}});
  for (size_t i = 0; i < asked.size(); ++i) {
    // At its address may be another store by now.
    if (replies[i] && replies[i]->store == asked[i].store) {
      std::ranges::sort(replies[i]->replicas, {}, range_of_status);
      into.said[asked[i].node] = *std::move(replies[i]);
    } else {
      expect(asked[i].node, false);
    }
  }
  return {};
}

void Survey::expect(NodeId node, bool answering) { silent_until_[node] = answering ? Instant{} : cluster_.now() + silence; }

Result<policy::RangeState> Survey::range(RangeId id) const {
  policy::RangeState state;
  Term term;
  bool known = false;
  for (const auto& [node, status] : seen_->said) {
    for (const auto& replica : std::ranges::equal_range(status.replicas, id, {}, range_of_status)) {
      known = true;
      state.applied.push_back({replica.replica, replica.applied});
      if (status.full || status.vitals.ailment != proto::Ailment::none) state.unfit.push_back(replica.replica);
      if (replica.leader != replica.replica || replica.term < term) continue;
      term = replica.term;
      state.range = replica.descriptor;
      state.leader = replica.replica;
      state.commit = replica.commit;
      state.bytes = replica.bytes;
    }
  }
  if (!known) return fail(Code::not_found, fmt::format("no node that answers has a replica of range {}", id.value), "see ddb-split list");
  if (!state.leader) return fail(Code::try_again, fmt::format("range {} has no leader", id.value), "see that most of its nodes are up");
  return state;
}

std::vector<policy::StoreState> Survey::stores() const {
  std::vector<policy::StoreState> stores;
  for (const auto& node : seen_->nodes) {
    const auto said = seen_->said.find(node.node);
    const bool answers = said != seen_->said.end();
    const bool full = answers && said->second.full;
    stores.push_back({{node.store, node.node},
                      answers,
                      seen_->drained.contains(node.node),
                      answers ? said->second.replica_count : 0,
                      full,
                      node.locality,
                      false,
                      full,
                      answers && said->second.vitals.is_slow()});
  }
  return stores;
}

/// By the newest descriptor that anybody has: who led may have been the one that is lost.
std::vector<RangeId> Survey::ranges_on(NodeId node) const {
  std::map<RangeId, const proto::RangeDescriptor*> newest;
  for (const auto& [_, status] : seen_->said) {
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
  const auto found = std::ranges::find(seen_->nodes, NodeId{id}, &proto::NodeInfo::node);
  if (found != seen_->nodes.end()) return *found;
  return fail(Code::not_found, fmt::format("there is no node {}", id), "see ddb-oracle stores");
}

}  // namespace ddb::keeper
