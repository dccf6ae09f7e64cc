// Upkeep reaches the stored number of replicas (U21).
#include "policy/replica_counts.hpp"

#include <doctest/doctest.h>

#include "unit/policy/upkeep_model.hpp"

using namespace ddb;
using namespace ddb::test;
using namespace std::chrono_literals;

namespace {

/// One range with one replica, as recover-quorum leaves it.
struct RecoveredCluster : ModelCluster {
  explicit RecoveredCluster(uint64_t node_count) : ModelCluster{node_count, 1} {
    limits.replicas = 3;
    add_keys(100, 0);
  }
  size_t copies(uint64_t range = 1) { return find(RangeId{range}).descriptor.replicas.size(); }
  std::string why() { return upkeep.decide(figures(), limits, now, RangeId{1}).front().reason; }
  size_t settle() { return run(upkeep, 1min); }

  Upkeep upkeep;
};

}  // namespace

TEST_CASE("U21: choices belong to keys, and a span has the highest of its keys") {
  ReplicaCounts counts;
  counts.choose({"b", "f"}, 1);
  counts.choose({"d", ""}, 5);
  counts.choose({"m", "p"}, 0);
  counts = ReplicaCounts::read({{}, {{replica_counts_key, counts.encode(), {}, {}, 1, {}}}});
  CHECK(counts.highest({"", "b"}, 3) == 3);
  CHECK(counts.highest({"b", "d"}, 3) == 1);
  CHECK(counts.highest({"a", "d"}, 3) == 3);
  CHECK(counts.highest({"c", "e"}, 3) == 5);
  CHECK(counts.highest({"m", "p"}, 3) == 3);
  CHECK(counts.highest({"p", ""}, 3) == 5);
  counts.choose({}, 0);
  CHECK(counts.encode() == ReplicaCounts{}.encode());
  CHECK(ReplicaCounts::read({{}, {{replica_counts_key, "rubbish", {}, {}, 1, {}}}}).highest({}, 3) == 3);
}

TEST_CASE("U21: a range and its parts get a replica for each new node, up to the setting") {
  RecoveredCluster cluster{1};
  CHECK(cluster.settle() == 0);
  CHECK(cluster.why().starts_with("it has 1 of the 3 replicas that config/replicas asks for, and no node can take another"));
  cluster.cut(RangeId{1}, "00050");
  for (const size_t copies : {2, 3, 3}) {
    cluster.add_node();
    cluster.settle();
    CHECK(cluster.copies(1) == copies);
    CHECK(cluster.copies(2) == copies);
  }
  cluster.limits.replicas = 1;
  cluster.settle();
  CHECK(cluster.copies() == 3);
}

TEST_CASE("U21: a chosen number outlasts a loss and a split, and no merge ends it") {
  RecoveredCluster cluster{1};
  cluster.split(RangeId{1}, "00050", cluster.upkeep);
  cluster.upkeep.counts.choose({"", "00050"}, 1);
  cluster.upkeep.counts.choose({"00050", ""}, 5);
  CHECK(cluster.run(cluster.upkeep, 20min) == 0);
  cluster.cut(RangeId{1}, "00020");
  while (cluster.nodes.size() < 6) cluster.add_node();
  cluster.settle();
  CHECK(std::vector{cluster.copies(1), cluster.copies(2), cluster.copies(3)} == std::vector<size_t>{1, 5, 1});
  CHECK(cluster.why().ends_with("ddb-split replicas asks for 1"));
}

TEST_CASE("U21: a rule that cannot be kept still gets the copies that its region can take") {
  RecoveredCluster cluster{4};
  for (auto& node : cluster.nodes) node.locality = node.node.value <= 2 ? "region=eu" : "region=us";
  cluster.cut(RangeId{1}, "00010");
  cluster.cut(RangeId{2}, "00011");
  cluster.upkeep.rules = {{.prefix = "0001", .regions = {"eu"}}};
  cluster.run(cluster.upkeep, 3min);
  CHECK(cluster.copies(2) == 2);
}

TEST_CASE("U21: a replica that is written off or damaged is replaced at once") {
  RecoveredCluster cluster{4};
  cluster.settle();
  REQUIRE(cluster.replicas_on(NodeId{3}) == 1);
  SUBCASE("written off") { cluster.nodes.erase(cluster.nodes.begin() + 2); }
  SUBCASE("damaged") {
    cluster.adjust = [](proto::RangeFigures& figures) { figures.damaged = {ReplicaId{3}}; };
  }
  CHECK(cluster.settle() == 1);
  CHECK(cluster.replicas_on(NodeId{3}) == 0);
  CHECK(cluster.copies() == 3);
}
