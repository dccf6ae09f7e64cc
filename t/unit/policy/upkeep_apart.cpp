// Upkeep parts replicas that stand close together, and then rests (Y1).
#include <doctest/doctest.h>

#include "unit/policy/upkeep_model.hpp"

using namespace ddb;
using namespace ddb::test;
using namespace std::chrono_literals;

TEST_CASE("Y1: six nodes get labels of three zones: each range has a replica in each of them, and stays so") {
  ModelCluster cluster{6};
  cluster.add_keys(1000, 1, 500'000);
  Upkeep upkeep;
  cluster.run(upkeep, 1h);
  REQUIRE(cluster.ranges.size() > 1);
  for (auto& node : cluster.nodes) node.locality = "region=eu,zone=" + std::to_string((node.node.value - 1) / 2);
  const auto close = [&] {
    return std::ranges::count_if(cluster.ranges, [&](const auto& range) {
      std::set<std::string> zones;
      for (const auto& replica : range.descriptor.replicas) zones.insert(cluster.nodes[replica.node.value - 1].locality);
      return zones.size() < range.descriptor.replicas.size();
    });
  };
  CHECK(close() > 0);
  cluster.run(upkeep, 2h);
  CHECK(close() == 0);
  const size_t actions = cluster.log.size();
  cluster.run(upkeep, 5h);
  CHECK(cluster.log.size() == actions);
  // A third of the keys is asked for much more: that is evened out between zones, and never by two replicas in one.
  for (size_t i = 0; i < cluster.keys.size() / 3; ++i) cluster.keys[i].rate = 60;
  cluster.run(upkeep, 5h);
  CHECK(cluster.log.size() > actions);
  CHECK(close() == 0);
  CHECK(std::ranges::none_of(
      cluster.log, [&, i = size_t{0}](const std::string& line) mutable { return ++i > actions && line.starts_with("apart"); }));
}

namespace {

/// Nodes 1, 2 and 3 have everything at first, and each has three others beside it.
struct ThreeGroups {
  explicit ThreeGroups(const std::string& label) {
    for (auto& node : cluster.nodes) node.locality = label + std::to_string(node.node.value % 3);
    cluster.add_keys(4000, 0, 500'000);
  }

  size_t replicas_on(NodeId node) const {
    const auto is_there = [&](const auto& range) {
      return std::ranges::count(range.descriptor.replicas, node, &proto::ReplicaInfo::node) > 0;
    };
    return static_cast<size_t>(std::ranges::count_if(cluster.ranges, is_there));
  }
  bool are_apart() const {
    return std::ranges::all_of(cluster.ranges, [](const auto& range) {
      std::set<uint64_t> groups;
      for (const auto& replica : range.descriptor.replicas) groups.insert(replica.node.value % 3);
      return groups.size() == range.descriptor.replicas.size();
    });
  }

  ModelCluster cluster{12};
  Upkeep upkeep;
};

}  // namespace

TEST_CASE("U9: data and load spread over the nodes of each zone and the stores of each process, and then stay") {
  for (const char* label : {"zone=", "ddb-node="}) {
    CAPTURE(label);
    ThreeGroups groups{label};
    ModelCluster& cluster = groups.cluster;
    cluster.run(groups.upkeep, 3h);
    REQUIRE(cluster.ranges.size() >= 24);
    for (const auto& node : cluster.nodes) CHECK(groups.replicas_on(node.node) >= cluster.ranges.size() / 6);
    for (auto& key : cluster.keys) key.rate = 10;
    cluster.run(groups.upkeep, 5h);
    std::set<NodeId> leading;
    for (const auto& range : cluster.ranges) leading.insert(proto::find_replica(range.descriptor, range.leader)->node);
    CHECK(leading.size() >= 10);
    CHECK(groups.are_apart());
    const size_t actions = cluster.log.size();
    cluster.run(groups.upkeep, 3h);
    CHECK(cluster.log.size() == actions);
  }
}

TEST_CASE("U9: a zone with a single node, which is always the fullest, does not keep the others uneven") {
  ThreeGroups groups{"zone="};
  ModelCluster& cluster = groups.cluster;
  cluster.drained = {NodeId{6}, NodeId{9}, NodeId{12}};
  cluster.run(groups.upkeep, 3h);
  for (const auto& node : cluster.nodes) {
    if (!cluster.drained.contains(node.node)) CHECK(groups.replicas_on(node.node) >= cluster.ranges.size() / 6);
  }
  CHECK(groups.are_apart());
}

TEST_CASE("Y5: the replicas of a lost process are not copied to the others, and those of a lost store go to its siblings") {
  ThreeGroups groups{"ddb-node="};
  ModelCluster& cluster = groups.cluster;
  cluster.run(groups.upkeep, 3h);
  cluster.down = {NodeId{3}, NodeId{6}, NodeId{9}, NodeId{12}};
  cluster.run(groups.upkeep, 2h);
  CHECK(groups.are_apart());
  cluster.down = {NodeId{3}};
  cluster.run(groups.upkeep, 2h);
  CHECK(groups.replicas_on(NodeId{3}) == 0);
  CHECK(groups.are_apart());
}

TEST_CASE("U19: data spreads from three stores to 48, and each shares ranges with few of the others") {
  constexpr size_t stores = 48;
  ModelCluster cluster{stores};
  for (auto& node : cluster.nodes) node.locality = "ddb-node=" + std::to_string(node.node.value % 3);
  cluster.add_keys(40 * stores, 0, 16'000'000);
  Upkeep upkeep;
  cluster.run(upkeep, 2h);
  std::set<std::pair<NodeId, NodeId>> pairs;
  for (const auto& range : cluster.ranges) {
    for (const auto& one : range.descriptor.replicas)
      for (const auto& other : range.descriptor.replicas) pairs.emplace(one.node, other.node);
  }
  CHECK(pairs.size() < 21 * stores);  // 25 if partners do not count
  for (const auto& node : cluster.nodes) CHECK(cluster.replicas_on(node.node) >= 2 * cluster.ranges.size() / stores);
}
