// Replicas that stand closer together than they have to: labels came later, or nodes did (Y1).
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "policy/round.hpp"

namespace ddb::policy {

namespace {

std::string locality_of(const Round& round, NodeId node) { return round.snapshot.nodes.at(node).store.locality; }

}  // namespace

void part_replicas(Round& round) {
  std::vector<StoreState> stores = round.snapshot.stores();
  const bool labelled = std::ranges::any_of(stores, [](const StoreState& store) { return !store.locality.empty(); });
  if (!labelled) {
    for (const RangeView& range : round.snapshot.ranges) round.explain(Job::apart, range, "no: nodes have no --locality");
    return;
  }
  // Very many ranges stand on the same few nodes, by the same rule.
  std::map<std::pair<std::vector<StoreId>, Bytes>, std::optional<Change>> known;
  for (RangeView& range : round.snapshot.ranges) {
    if (range.busy && !round.is_asked(range)) continue;
    std::vector<StoreId> on;
    for (const auto& replica : range.range.replicas) on.push_back(replica.store);
    const auto& area = round.places.at(range.range.span.start);
    const auto [place, is_new] = known.try_emplace({std::move(on), area.start});
    if (is_new) place->second = find_apart({range.range, range.leader, {}, {}}, stores, area.rule);
    const auto& change = place->second;
    if (!change) {
      round.explain(Job::apart, range, "no: its replicas stand as far apart as nodes do");
    } else if (!round.can_copy(range, change->to.node)) {
      round.postpone(Job::apart, range);
    } else if (round.is_free(Job::apart, range)) {
      round.act(Job::apart, range,
                fmt::format("node {} stands in {}, near another replica, and node {} in {}", change->from.node.value,
                            locality_of(round, change->from.node), change->to.node.value, locality_of(round, change->to.node)),
                MoveAction{change->from, change->to, readers_of(round, range)});
      stores = round.snapshot.stores();  // another one may have the fewest replicas now
      known.erase(place);
    }
  }
}

}  // namespace ddb::policy
