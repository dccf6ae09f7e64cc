#include "keeper/health.hpp"

#include <doctest/doctest.h>

using namespace ddb;
using namespace std::chrono_literals;
using keeper::Severity;

namespace {

/// Three oracles, and ranges on three nodes each, all well.
struct Watched {
  explicit Watched(uint64_t nodes = 3, uint64_t ranges = 2) {
    health.now = 1'000'000'000;
    health.keeper = "somebody";
    health.repair_after = 5min;
    health.replicas = 3;
    for (uint64_t id = 1; id <= 3; ++id)
      health.oracles.push_back({.id = id, .address = "o:" + std::to_string(id), .leads = id == 1});
    for (uint64_t id = 1; id <= nodes; ++id)
      health.nodes.push_back({.info = {NodeId{id}, {}, {}, "n:" + std::to_string(id), {}}, .disk_size = 100, .disk_free = 50});
    for (uint64_t id = 1; id <= ranges; ++id) {
      keeper::RangeHealth& range = health.ranges[RangeId{id}];
      range.descriptor.id = RangeId{id};
      range.descriptor.span = {Bytes(1, static_cast<char>('a' + id % 20)), Bytes(1, static_cast<char>('b' + id % 20))};
      range.mapped = true;
      for (uint64_t i = 0; i < 3; ++i) {
        range.leader = NodeId{(id - 1 + i) % nodes + 1};
        range.descriptor.replicas.push_back({ReplicaId{i + 1}, {}, range.leader});
        range.up.insert(range.leader);
      }
    }
  }
  void silence(uint64_t node) {
    health.nodes.at(node - 1).silence = Error{Code::unavailable, "silent", {}, {}};
    for (auto& [id, range] : health.ranges) range.up.erase(NodeId{node});
  }
  std::string said() const {
    std::string text;
    for (const auto& problem : keeper::diagnose(health, limits))
      text += (problem.severity == Severity::critical ? "!! " : "! ") + problem.text + "\n";
    return text;
  }

  keeper::ClusterHealth health;
  keeper::HealthLimits limits;
};

}  // namespace

TEST_CASE("a silent node: what it costs, and when copies begin") {
  CHECK(Watched{}.said().empty());
  Watched three;
  three.silence(2);
  CHECK(three.said() == "! node 2 (n:2) is silent: 2 of 2 ranges lack a replica; no other node can take copies\n");
  Watched four{4};
  four.silence(1);
  four.health.nodes[0].silent_for = 192s;
  CHECK(four.said() == "! node 1 (n:1) is silent for 3m12s: 1 of 2 ranges lacks a replica; copies begin in 1m48s\n");
  CHECK(keeper::diagnose(three.health, {}).at(0).remedy.ends_with("or add a node, and give this one up: ddb-split drain 2"));
  CHECK(keeper::diagnose(four.health, {}).at(0).remedy.ends_with("or give it up: ddb-split drain 1"));
}

TEST_CASE("a lost quorum comes first, with its tables; a leader that has yet to notice does not hide it") {
  Watched cluster{4};
  cluster.health.tables = {{"lost", {"b", "bb"}}, {"safe", {"c", "cc"}}};
  cluster.health.keeper.clear();
  cluster.silence(1);
  cluster.silence(2);
  CHECK(cluster.said().starts_with(
      "!! range 1, with table lost, has no quorum, and cannot be read or written\n! 2 nodes (1, 2) are silent"));
}

TEST_CASE("a joint configuration needs both halves; learners and remnants of merges do not count") {
  Watched cluster{5, 1};
  keeper::RangeHealth& range = cluster.health.ranges.begin()->second;
  range.descriptor.replicas[0].role = proto::ReplicaRole::outgoing;
  range.descriptor.replicas.push_back({ReplicaId{4}, {}, NodeId{4}, proto::ReplicaRole::incoming});
  range.descriptor.replicas.push_back({ReplicaId{5}, {}, NodeId{5}, proto::ReplicaRole::learner});
  range.up = {NodeId{1}, NodeId{2}, NodeId{5}};
  CHECK_FALSE(range.has_quorum());
  range.up.insert(NodeId{4});
  CHECK(range.has_quorum());
  range.up.clear();
  range.leader = {};
  range.mapped = false;
  CHECK(cluster.said().empty());
}

TEST_CASE("disks: filling, nearly full, and most of them full") {
  Watched cluster;
  cluster.health.nodes[0].disk_free = 10;
  CHECK(cluster.said().empty());
  cluster.health.nodes[0].disk_free = 4;
  CHECK(cluster.said() == "! the disk of node 1 is 96% full\n");
  cluster.health.nodes[0].full = true;
  cluster.health.ranges.begin()->second.full = {NodeId{1}};
  CHECK(cluster.said() == "! the disk of node 1 is nearly full: others that have room lead\n");
  cluster.health.ranges.begin()->second.full.insert(NodeId{2});
  CHECK(cluster.said().starts_with("!! range 1 takes no writes"));
}

TEST_CASE("replicas that are behind, too few, damaged or without a leader") {
  Watched cluster{3, 4};
  auto& ranges = cluster.health.ranges;
  ranges[RangeId{1}].last = LogIndex{20'000};
  ranges[RangeId{1}].applied = LogIndex{5};
  ranges[RangeId{2}].descriptor.replicas.pop_back();
  ranges[RangeId{3}].damaged = true;
  ranges[RangeId{4}].leader = {};
  CHECK(cluster.said() ==
        "!! range 4 has no leader, though most replicas are up\n! range 3 has a damaged replica\n"
        "! range 1 has a replica that is far behind\n! range 2 has fewer than 3 replicas\n");
}

TEST_CASE("U21: missing replicas are counted as upkeep counts them") {
  Watched cluster{3, 1};
  auto& range = cluster.health.ranges[RangeId{1}].descriptor;
  for (auto& replica : range.replicas) replica.store = StoreId{replica.node.value};
  for (auto& node : cluster.health.nodes) node.info.store = StoreId{node.info.node.value};
  const auto remedy = [&] { return keeper::diagnose(cluster.health, cluster.limits).at(0).remedy; };
  SUBCASE("a node was written off") {
    cluster.health.nodes.pop_back();
    CHECK(cluster.said() == "! range 1 has fewer than 3 replicas\n");
    CHECK(remedy().starts_with("too few nodes"));
  }
  SUBCASE("a number is chosen") {
    range.replicas.resize(1);
    CHECK(remedy().starts_with("upkeep adds them"));
    cluster.health.replica_counts.choose(range.span, 1);
    CHECK(cluster.said().empty());
    cluster.health.replica_counts.choose(range.span, 5);
    CHECK(cluster.said() == "! range 1 has fewer than 5 replicas\n");
  }
}

TEST_CASE("backups and keys") {
  Watched cluster;
  cluster.limits.backup_age = 2h;
  CHECK(cluster.said() == "! no backup is recorded\n");
  cluster.health.backup = keeper::parse_last_backup("999999940 broken 0");
  CHECK(cluster.said() == "! a backup file is missing or cut off: nothing of the last 1m00s can be restored\n");
  cluster.health.backup = keeper::parse_last_backup("999928000 incr 8400 later words");
  CHECK(cluster.said() == "! the last backup is 20h00m old\n");
  cluster.limits.backup_age.reset();
  cluster.health.keys = {{"node 1", cluster.health.now + 30 * 86'400}};
  CHECK(cluster.said().empty());
  cluster.health.keys.push_back({"node 2", cluster.health.now + 3 * 86'400});
  CHECK(cluster.said() == "! the key of node 2 ends in 3d\n");
  for (const char* bad : {"", "x full 1", "1 full", "-1 full 1", "99999999999999999 full 1"})
    CHECK_FALSE(keeper::parse_last_backup(bad));
}

TEST_CASE("the problems of a large cluster are few, and short") {
  Watched cluster{300, 5000};
  for (uint64_t node = 1; node <= 100; ++node) cluster.silence(node);
  for (auto& node : cluster.health.nodes) node.disk_free = 1;
  const auto problems = keeper::diagnose(cluster.health, {});
  CHECK(problems.size() == 3);
  for (const auto& problem : problems) CHECK(problem.text.size() < 160);
}

TEST_CASE("clocks that are minutes off are named; those of earlier releases are unknown") {
  Watched cluster;
  cluster.health.nodes[0].clock = cluster.health.now + 299;
  CHECK(cluster.said().empty());
  cluster.health.nodes[1].clock = cluster.health.now - 3599;
  CHECK(cluster.said() == "! the clock of node 2 is 1h00m behind the cluster's time\n");
  cluster.health.oracles[2].clock = cluster.health.now + 7200;
  CHECK(cluster.said() == "! the clock of oracle 3, node 2 is up to 2h00m ahead of the cluster's time\n");
}

TEST_CASE("releases: the rarest first, without those who are silent") {
  Watched cluster;
  for (auto& oracle : cluster.health.oracles) oracle.version = "2";
  cluster.health.nodes[0].version = "3";
  cluster.health.gateway_versions = {{"g:1", ""}, {"g:2", "2"}};
  cluster.silence(3);
  CHECK(keeper::releases_of(cluster.health) ==
        std::vector<keeper::Release>{
            {"3", {"node 1"}}, {"", {"node 2", "gateway g:1"}}, {"2", {"oracle 1", "oracle 2", "oracle 3", "gateway g:2"}}});
}

TEST_CASE("clocks are compared with the majority's, and so is the cluster's time") {
  Watched cluster;
  const int64_t now_ms = cluster.health.now * 1000;
  proto::ClusterTime& time = cluster.health.clocks.emplace().time;
  time = {.timestamps_ms = now_ms, .trusted_ms = now_ms, .has_majority = true, .clocks = {{"oracle 2", 120'000}}};
  CHECK(cluster.said().starts_with("! the clock of oracle 2 is 2m00s ahead of the cluster's time: nothing expires"));
  time.clocks.clear();
  cluster.health.gateway_probes["g:1"].wall_millis = now_ms - 3'600'000;
  CHECK(cluster.said() == "! the clock of gateway g:1 is 1h00m behind the cluster's time\n");
  time.trusted_ms -= 3'600'000;
  CHECK(cluster.said() == "! the cluster's time is 1h00m ahead of its clocks\n");
}

TEST_CASE("a range without a leader points to slow disks, and an oracle on hung disks is critical") {
  Watched cluster;
  cluster.health.ranges.at(RangeId{1}).leader = {};
  cluster.health.nodes[1].probe.emplace().store.sync_ms = 1500;
  for (const size_t i : {0, 2}) cluster.health.oracles[i].probe.emplace().store.stuck_ms = 9000;
  cluster.health.faults = keeper::find_faults(cluster.health);
  const auto problems = keeper::diagnose(cluster.health, {});
  CHECK(problems.at(0).remedy == "see to the disk of node 2 first");
  CHECK(cluster.said().contains("!! the oracle takes no writes"));
}

TEST_CASE("DG21: a range whose entries no replica applies is critical, whatever else the probes have found") {
  Watched cluster{3, 2};
  for (auto& [id, range] : cluster.health.ranges) {
    range.last = LogIndex{9};
    range.applied_by = {{NodeId{1}, LogIndex{7}}, {NodeId{2}, LogIndex{8}}};
  }
  keeper::ClusterHealth later = cluster.health;
  later.ranges.at(RangeId{2}).last = LogIndex{20};
  later.ranges.at(RangeId{2}).applied_by[NodeId{3}] = LogIndex{9};
  cluster.health.faults.push_back({keeper::Cause::starved, {keeper::Party::Role::node, 3, "n:3"}});
  cluster.health.stalled = keeper::find_stalled(cluster.health, later);
  CHECK(cluster.said().starts_with("!! range 1 takes no writes: no quorum confirms the entries of the leader\n! "));

  SUBCASE("an idle range is not") { later.ranges.at(RangeId{1}).last = LogIndex{8}; }
  SUBCASE("nor is one that a flush holds back") { cluster.health.nodes[0].resources.emplace().flush_lag_ms = 5000; }
  CHECK(keeper::find_stalled(cluster.health, later).empty());
}

TEST_CASE("DG22: failed statements count by their share, and refused logins at once") {
  Watched cluster{3, 1};
  auto& service = cluster.health.service;
  service["a:1"] = {.statements = 1000, .failed = 49, .overloaded = 49};
  service["b:1"] = {.statements = 2, .failed = 2};
  CHECK(cluster.said().empty());
  service["b:1"] = {.statements = 3, .failed = 3};
  CHECK(cluster.said().starts_with("! 3 of 3 statements at gateway b:1 failed"));
  service["a:1"].failed = 600;
  CHECK(cluster.said().starts_with("!! 603 of 1003 statements at gateways a:1, b:1 failed"));
  service = {{"a:1", {.statements = 1000, .overloaded = 50, .refused_logins = 1}}};
  CHECK(cluster.said() ==
        "! gateway a:1 refused 1 login in the last half minute, for lack of room\n"
        "! 50 of 1000 statements at gateway a:1 were refused in the last half minute, for overload\n");
}
