#include "loss.hpp"

#include <algorithm>

#include "codec/archive.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"
#include "proto/neighbours.hpp"
#include "proto/replicas.hpp"

namespace sim {

namespace {

using ddb::proto::RangeDescriptor;

std::vector<ddb::policy::ReachedReplica> reach(const Processes& processes) {
  std::vector<ddb::policy::ReachedReplica> reached;
  for (const auto& process : processes) {
    if (process->is_oracle() || !process->serving()) continue;
    for (const auto& replica : process->core()->status().replicas) reached.push_back({process->store(), replica});
  }
  return reached;
}

/// The ranges there are, as those know them who know most.
std::map<ddb::RangeId, RangeDescriptor> newest_of(const std::vector<ddb::policy::ReachedReplica>& reached) {
  std::map<ddb::RangeId, RangeDescriptor> ranges;
  for (const auto& [store, replica] : reached) {
    auto& known = ranges[replica.descriptor.id];
    if (!known.id || ddb::proto::is_newer(replica.descriptor.epoch, known.epoch)) known = replica.descriptor;
  }
  ranges.erase(ddb::RangeId{});
  std::erase_if(ranges, [&, all = ranges](const auto& one) {
    return std::ranges::any_of(all, [&](const auto& other) {
      return other.first != one.first && other.second.epoch.split > one.second.epoch.split && ddb::codec::contains(other.second.span, one.second.span.start);
    });
  });
  return ranges;
}

}  // namespace

std::vector<Process*> draw_lost(World& world, const Processes& processes) {
  std::vector<Process*> lost;
  for (const auto& process : processes) {
    if (!process->is_oracle() && world.chance(0.6)) lost.push_back(process.get());
  }
  const auto is_lost = [&](ddb::StoreId store) { return std::ranges::find(lost, store, &Process::store) != lost.end(); };
  const auto reached = reach(processes);
  for (const auto& [id, range] : newest_of(reached)) {
    const bool goes_on = std::ranges::any_of(reached, [&](const auto& one) {
      return one.replica.descriptor.id == id && !one.replica.installing && ddb::proto::lists(range, one.replica.replica) && !is_lost(one.store);
    });
    if (!goes_on) return {};
  }
  return lost;
}

std::vector<ddb::StoreId> stores_of(const std::vector<Process*>& processes) {
  std::vector<ddb::StoreId> stores;
  for (const Process* process : processes) stores.push_back(process->store());
  return stores;
}

ddb::proto::MetaTxnRequest write_off(const std::vector<ddb::StoreId>& lost) {
  ddb::proto::MetaTxnRequest request;
  for (const ddb::StoreId store : lost) {
    const ddb::proto::NodeInfo info{{}, store, {}, {}, {}};
    request.ops.push_back({ddb::proto::written_off_key(store), ddb::codec::encode(info), {}, {}});
  }
  return request;
}

std::vector<ddb::proto::MetaTxnRequest> next_decisions(const Processes& processes, const ddb::policy::RecoveryNotes& notes) {
  std::vector<ddb::proto::MetaTxnRequest> decisions;
  for (const auto& recovery : ddb::policy::plan_recovery(notes, reach(processes))) {
    if (recovery.survivor) decisions.push_back(ddb::policy::decide(recovery));
  }
  return decisions;
}

}  // namespace sim
