// Hours of a cluster that looks after itself, under loads that people know.
#include "unit/support/setting.hpp"
#include "upkeep_model.hpp"

using namespace ddb;
using namespace ddb::policy;
using std::chrono::hours;
using std::chrono::minutes;
using test::ModelCluster;

TEST_CASE("steady load with figures wrong by up to a factor of two: quiet after the first hour (U9)") {
  for (uint64_t seed = 1; seed <= ddb::test::test_size(1, 3); ++seed) {
    ModelCluster cluster{4};
    cluster.seed = seed;
    cluster.noise = 2;
    cluster.add_keys(300, 250, 400'000);  // 75 000 requests a second, 120 MB
    Upkeep upkeep;
    CHECK(cluster.run(upkeep, hours{1}) > 0);
    const size_t so_far = cluster.log.size();
    CHECK(cluster.run(upkeep, hours{3}) == 0);
    for (size_t i = so_far; i < cluster.log.size(); ++i) MESSAGE(cluster.log[i]);
    for (const auto& node : cluster.nodes) CHECK(cluster.rate_led_by(node.node) > 75'000 / 4 / 2);
  }
}

TEST_CASE("load that comes and goes every 15 minutes is cut for ever less often (U8)") {
  ModelCluster cluster{3};
  cluster.add_keys(300, 0, 10'000);
  Upkeep upkeep;
  size_t first_half = 0;
  cluster.run(upkeep, hours{12}, [&](Duration time) {
    for (auto& key : cluster.keys) key.rate = time / minutes{15} % 2 == 0 ? 250 : 0;
    if (time == hours{6}) first_half = cluster.cuts;
  });
  CHECK(cluster.cuts > 0);
  CHECK(cluster.cuts < 100);
  CHECK(cluster.cuts - first_half < first_half / 2);
}

TEST_CASE("a fourth node fills, and then nothing (U9)") {
  ModelCluster cluster{3};
  cluster.add_keys(400, 10, 4'000'000);
  Upkeep upkeep;
  cluster.run(upkeep, hours{1});
  CHECK(cluster.ranges.size() > 10);
  cluster.add_node();
  CHECK(cluster.run(upkeep, hours{1}) > 0);
  CHECK(cluster.replicas_on(NodeId{4}) * 3 > cluster.ranges.size());
  CHECK(cluster.run(upkeep, hours{3}) == 0);
}

TEST_CASE("a dead node's replicas are built elsewhere after five minutes, and not before (U13)") {
  ModelCluster cluster{6};
  cluster.add_keys(400, 1, 4'000'000);
  Upkeep upkeep;
  cluster.run(upkeep, hours{2});
  const NodeId victim = cluster.ranges.front().descriptor.replicas.front().node;
  const uint64_t lost = cluster.replicas_on(victim);
  REQUIRE(lost > 0);
  cluster.down.insert(victim);
  CHECK(cluster.run(upkeep, minutes{4}) == 0);
  CHECK(cluster.replicas_on(victim) == lost);
  cluster.run(upkeep, minutes{10});
  CHECK(cluster.replicas_on(victim) == 0);
  for (const auto& range : cluster.ranges) CHECK(range.descriptor.replicas.size() == 3);
}

TEST_CASE("one hot counter: two cuts, and quiet after that (U7)") {
  ModelCluster cluster{3};
  cluster.add_keys(300, 1, 1000);
  cluster.keys[150].rate = 14'000;
  Upkeep upkeep;
  cluster.run(upkeep, hours{1});
  CHECK(cluster.cuts == 2);
  CHECK(cluster.run(upkeep, hours{4}) == 0);
}

TEST_CASE("rows in the order of their keys: all ranges but the last are well filled, and rest (U5)") {
  ModelCluster cluster{3};
  Upkeep upkeep;
  cluster.run(upkeep, minutes{10}, [&](Duration) {
    cluster.add_keys(20, 100, 1'000'000);
    for (auto& range : cluster.ranges) range.inserted = range.appended = range.descriptor.span.end.empty() ? 120 : 0;
  });
  CHECK(cluster.ranges.size() > 15);
  for (const auto& range : cluster.ranges) {
    if (range.descriptor.span.end.empty()) continue;
    const size_t megabytes = cluster.keys_of(range).size();
    CHECK(megabytes >= 48);
    CHECK(megabytes <= 72);
  }
}

TEST_CASE("reads of keys that do not exist make no empty ranges (U6)") {
  ModelCluster cluster{3};
  cluster.add_keys(300, 0, 1000);
  for (size_t i = 100; i < 300; ++i) cluster.keys[i].exists = false, cluster.keys[i].rate = 100;
  Upkeep upkeep;
  cluster.run(upkeep, hours{1});
  CHECK(cluster.ranges.size() == 1);
}

TEST_CASE("a small table sees nothing of all this, nor does a cluster of one node") {
  for (const uint64_t nodes : {1, 3}) {
    ModelCluster cluster{nodes, nodes};
    cluster.add_keys(100, 50, 100'000);
    Upkeep upkeep;
    CHECK(cluster.run(upkeep, hours{2}) == 0);
  }
}
