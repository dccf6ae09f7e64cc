#include "keeper/merge.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <set>

#include "keeper/nodes.hpp"
#include "policy/merger.hpp"

namespace ddb::keeper {

namespace {

using policy::Merger;

constexpr Duration look_pause = std::chrono::milliseconds{5};
/// A range that is frozen while its replicas are down cannot be seen to before they are back.
constexpr Duration limit = std::chrono::seconds{60};
constexpr uint32_t repeats_max = 3;

using Nodes = std::vector<proto::NodeInfo>;
using Stores = std::vector<proto::NodeStatusReply>;

Stores look_at(Cluster& cluster, const Nodes& nodes, const proto::NodeStatusRequest& what) {
  Stores stores;
  for (auto& status : ask_status(cluster, nodes, what)) {
    if (status) stores.push_back(*std::move(status));
  }
  return stores;
}

/// The left half, and whoever has the keys where it has ended so far: `ends`, which grows.
Stores look_at_halves(Cluster& cluster, const Nodes& nodes, RangeId left, std::vector<Bytes>& ends) {
  for (;;) {
    Stores stores = look_at(cluster, nodes, {{left}, ends});
    const size_t known = ends.size();
    for (const auto& store : stores) {
      for (const auto& replica : store.replicas) {
        const Bytes& end = replica.descriptor.span.end;
        if (replica.descriptor.id == left && !end.empty() && std::ranges::find(ends, end) == ends.end()) ends.push_back(end);
      }
    }
    if (ends.size() == known) return stores;
  }
}

/// Those with a replica of either half: others may be long gone, and nobody waits for them.
Nodes concerned(const Nodes& nodes, const Stores& stores) {
  std::set<NodeId> members;
  for (const auto& store : stores) {
    for (const auto& replica : store.replicas) {
      for (const auto& member : replica.descriptor.replicas) members.insert(member.node);
    }
  }
  Nodes out;
  std::ranges::copy_if(nodes, std::back_inserter(out), [&](const auto& node) { return members.contains(node.node); });
  return out;
}

void ask_leader(Cluster& cluster, Merger& merger, const proto::MergeRequest& request) {
  const Instant deadline = cluster.now() + cluster.patience();
  for (uint32_t repeats = 0; repeats <= repeats_max && cluster.now() < deadline && !cluster.ending(); ++repeats) {
    const auto reply = cluster.send(request.key, request, repeats, deadline);
    if (!reply) return;  // the next look tells what has become of it
    if (!std::holds_alternative<proto::Redirect>(*reply)) return merger.answered(*reply);
  }
}

}  // namespace

Result<proto::RangeDescriptor> merge_with_next(Cluster& cluster, RangeId left, BytesView border) {
  const auto all = read_nodes(cluster);
  if (!all) return std::unexpected(all.error());
  Merger merger{left};
  std::vector<Bytes> ends;
  const Nodes nodes = concerned(*all, look_at_halves(cluster, *all, left, ends));
  for (const Instant end = cluster.now() + limit; cluster.now() < end;) {
    auto step = merger.next(look_at_halves(cluster, nodes, left, ends), cluster.now());
    if (auto* over = std::get_if<Merger::Over>(&step)) return std::move(*over);
    const auto* ask = std::get_if<Merger::Ask>(&step);
    const bool freezes = ask != nullptr && std::holds_alternative<proto::Freeze>(ask->request.step);
    if (freezes && !border.empty() && ask->request.key != border)
      return fail(Code::conflict, fmt::format("range {} has changed meanwhile", left.value), "see ddb-split list");
    if (ask != nullptr) ask_leader(cluster, merger, ask->request);
    else if (auto waited = cluster.pause(look_pause); !waited) return std::unexpected(waited.error());
    if (cluster.ending()) return fail(Code::unknown_outcome, "the program is to end");
  }
  return fail(Code::try_again,
              fmt::format("the merge of range {} did not come to its end, and its right neighbour may be frozen", left.value),
              "see ddb-split list for nodes that are down, and run this again");
}

}  // namespace ddb::keeper
