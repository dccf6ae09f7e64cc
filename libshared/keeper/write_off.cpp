#include "keeper/write_off.hpp"

#include <algorithm>

#include "codec/archive.hpp"
#include "keeper/survey.hpp"
#include "policy/replaced.hpp"
#include "proto/mapped_nodes.hpp"
#include "proto/recovery.hpp"

namespace ddb::keeper {

namespace {

/// A node that has only lost its address to another one registers its new address within this time.
constexpr Duration restart_allowance = std::chrono::seconds{30};

/// The map may lag behind a change of replicas, so every node that could know of one must be heard too.
Result<bool> holds_nothing(Cluster& cluster, NodeId node, const policy::Replacements& replaced) {
  const auto ranges = cluster.meta().range(proto::range_prefix, prefix_end(proto::range_prefix));
  if (!ranges) return std::unexpected(ranges.error());
  const std::set<NodeId> mapped = proto::mapped_nodes(*ranges);
  if (mapped.empty() || mapped.contains(node)) return false;
  Survey survey{cluster};
  if (auto looked = survey.look(); !looked) return std::unexpected(looked.error());
  const auto is_missed = [&](const policy::StoreState& store) {
    const NodeId id = store.place.node;
    return !store.answers && (mapped.contains(id) || !(store.draining || replaced.contains(id)));
  };
  return std::ranges::none_of(survey.stores(), is_missed) && survey.ranges_on(node).empty();
}

}  // namespace

Result<bool> write_off_unchanged(env::Meta& meta, const proto::NodeInfo& node) {
  const Bytes key = proto::node_prefix + proto::meta_id(node.node.value);
  const auto read = meta.range(key, {});
  if (!read) return std::unexpected(read.error());
  if (read->entries.empty()) return false;
  const env::MetaEntry& entry = read->entries.front();
  if (codec::decode<proto::NodeInfo>(entry.value).value_or(proto::NodeInfo{}) != node) return false;
  const auto written = meta.txn({{key, entry.mod_revision}}, write_off_ops(node));
  if (!written) return std::unexpected(written.error());
  return written->succeeded;
}

std::vector<env::MetaOp> write_off_ops(const proto::NodeInfo& node) {
  const std::string id = proto::meta_id(node.node.value);
  return {{proto::written_off_key(node.store), codec::encode(node), {}, {}},
          {proto::node_prefix + id, std::nullopt, {}, {}},
          {policy::drained_prefix + id, std::nullopt, {}, {}}};
}

Result<std::vector<proto::NodeInfo>> write_off_replaced(Cluster& cluster, const Gathered& gathered,
                                                        const policy::Memory& memory) {
  const policy::Replacements replaced = policy::find_replacements(gathered.figures);
  const Duration allowance = std::min(restart_allowance, gathered.limits.repair_after);
  std::vector<proto::NodeInfo> due;  // `memory` may change while the cluster is asked
  for (const proto::NodeInfo& node : gathered.figures.nodes) {
    const auto silence = memory.silent.find(node.node);
    if (!replaced.contains(node.node) || silence == memory.silent.end()) continue;
    if (policy::time_since(silence->second.since, gathered.now) >= allowance) due.push_back(node);
  }
  std::vector<proto::NodeInfo> written_off;
  for (const proto::NodeInfo& node : due) {
    auto done = holds_nothing(cluster, node.node, replaced);
    if (done && *done) done = write_off_unchanged(cluster.meta(), node);
    if (!done) return std::unexpected(done.error());
    if (*done) written_off.push_back(node);
  }
  return written_off;
}

}  // namespace ddb::keeper
