// Upkeep brings ranges where rules want them, and leaves them alone where none can be kept (Y2, Y4).
#include <doctest/doctest.h>

#include "codec/group_key.hpp"
#include "unit/policy/upkeep_model.hpp"

using namespace ddb;
using namespace ddb::test;
using namespace std::chrono_literals;

namespace {

/// Three regions with three zones each.
struct Regions : ModelCluster {
  Regions() : ModelCluster{9} {
    for (auto& node : nodes) {
      const uint64_t i = node.node.value - 1;
      node.locality = std::string{"region="} + names[i / 3] + ",zone=" + std::to_string(i % 3);
    }
    add_keys(1000, 1, 500'000);
  }

  /// Of the range that has the key: "eu3 us1", the leader's region first.
  std::string standing(const Bytes& key) {
    for (const Range& range : ranges) {
      if (!codec::contains(range.descriptor.span, key)) continue;
      std::map<std::string, int> count;
      for (const auto& replica : range.descriptor.replicas) ++count[region_of(nodes[replica.node.value - 1].locality)];
      const auto* leader = proto::find_replica(range.descriptor, range.leader);
      const std::string home = region_of(nodes[leader->node.value - 1].locality);
      std::string text = home + std::to_string(count.at(home));
      for (const auto& [region, replicas] : count) {
        if (region != home) text += " " + region + std::to_string(replicas);
      }
      return text;
    }
    return {};
  }
  /// Of all ranges with keys in [first, last).
  std::set<std::string> standings(size_t first, size_t last) {
    std::set<std::string> all;
    for (size_t i = first; i < last; ++i) all.insert(standing(keys[i].name));
    return all;
  }

  const std::array<const char*, 3> names{"apac", "eu", "us"};
};

}  // namespace

TEST_CASE("Y2: rows stay in their region, others survive one, and then there is rest") {
  Regions cluster;
  Upkeep upkeep;
  upkeep.rules = {{.prefix = "001", .regions = {"eu"}, .readers = {"us"}},
                  {.prefix = "004", .regions = {"us", "eu", "apac"}, .replicas = 5, .survives = true}};
  cluster.run(upkeep, 3h);
  CHECK(cluster.standings(100, 200) == std::set<std::string>{"eu3 us1"});
  CHECK(cluster.standings(400, 500) == std::set<std::string>{"us2 apac1 eu2"});
  const size_t actions = cluster.log.size();
  cluster.run(upkeep, 5h);
  CHECK(cluster.log.size() == actions);

  // Its nodes are emptied one by one: nothing leaves the region as long as there is room.
  cluster.add_node();
  cluster.nodes.back().locality = "region=eu,zone=0";
  cluster.drained.insert(NodeId{4});
  cluster.run(upkeep, 1h);
  CHECK(cluster.replicas_on(NodeId{4}) == 0);
  CHECK(cluster.standings(100, 200) == std::set<std::string>{"eu3 us1"});
}

TEST_CASE("U9: load and replicas of ranges with a rule are shared by the nodes of their region") {
  Regions cluster;
  Upkeep upkeep;
  upkeep.rules = {{.prefix = "0", .regions = {"eu"}}};
  for (auto& key : cluster.keys) key.rate = 30;
  cluster.run(upkeep, 5h);
  const auto led = [&] {
    std::map<uint64_t, size_t> count;
    for (const auto& range : cluster.ranges)
      if (range.descriptor.span.start.starts_with("0")) ++count[proto::find_replica(range.descriptor, range.leader)->node.value];
    return count;
  };
  REQUIRE(cluster.ranges.size() >= 6);
  const auto before = led();
  CHECK(before.size() == 3);
  for (const auto& [node, ranges] : before) CHECK((node >= 4 && node <= 6 && ranges * 5 > cluster.ranges.size()));

  cluster.add_node();
  cluster.nodes.back().locality = "region=eu,zone=3";
  cluster.run(upkeep, 2h);
  CHECK(cluster.replicas_on(NodeId{10}) * 3 > cluster.ranges.size());
  CHECK(cluster.standings(0, 1000) == std::set<std::string>{"eu3"});
  CHECK(cluster.run(upkeep, 3h) == 0);
}

TEST_CASE(
    "E1: all replicas tell the present once they stand where a global rule wants them, and the leader alone under another one") {
  Regions cluster;
  Upkeep upkeep;
  upkeep.rules = {{.prefix = "001", .regions = {"us", "apac", "eu"}, .replicas = 3, .survives = true, .global = true}};
  cluster.run(upkeep, 3h);
  CHECK(cluster.standings(100, 200) == std::set<std::string>{"us1 apac1 eu1"});
  std::vector<RangeId> ruled;
  for (auto& range : cluster.ranges) {
    const bool global = range.descriptor.span.start == "001" || range.descriptor.span.start.starts_with("001");
    CHECK(range.ahead_ms == (global ? global_ahead_ms : 0));
    if (global) ruled.push_back(range.descriptor.id);
  }
  REQUIRE(!ruled.empty());
  const size_t actions = cluster.log.size();
  cluster.run(upkeep, 5h);
  CHECK(cluster.log.size() == actions);

  // E4: who asks why hears what the writes cost.
  const auto why = [&] {
    for (const auto& decision : upkeep.decide(cluster.figures(), cluster.limits, cluster.now, ruled.front())) {
      if (decision.range == ruled.front() && decision.job == Job::place) return decision.reason;
    }
    return std::string{};
  };
  cluster.find(ruled.front()).ahead_per_1000 = 996;
  CHECK(why().starts_with("no: it stands as its rule says; 0.4 % of the time"));
  cluster.find(ruled.front()).ahead_per_1000 = 750;
  CHECK(why().starts_with("25.0 % of the time"));
  CHECK(why().contains("would serve it better"));

  upkeep.rules = {{.prefix = "001", .regions = {"us"}}};
  cluster.run(upkeep, 3h);
  for (const auto& range : cluster.ranges) CHECK(range.ahead_ms == 0);
}

TEST_CASE("Y2: a region's only node votes before, and is read from then on") {
  ModelCluster cluster{4};
  cluster.add_keys(10, 1);
  for (auto& node : cluster.nodes) node.locality = node.node == NodeId{1} ? "region=eu" : "region=us";
  Upkeep upkeep;
  upkeep.rules = {{.prefix = "000", .regions = {"us"}, .readers = {"eu"}}};
  cluster.run(upkeep, 10min);
  const auto& range = cluster.find(RangeId{3}).descriptor;
  REQUIRE(proto::find_replica(range, StoreId{101}) != nullptr);
  CHECK(proto::find_replica(range, StoreId{101})->role == proto::ReplicaRole::learner);
  CHECK(range.replicas.size() == 4);
  const size_t actions = cluster.log.size();
  cluster.run(upkeep, 1h);
  CHECK(cluster.log.size() == actions);
}

TEST_CASE("Y2: what a rule has cut is merged once the rule is gone, and not before") {
  ModelCluster cluster{3};
  cluster.add_keys(1000, 0.001);
  for (auto& node : cluster.nodes) node.locality = "region=eu";
  Upkeep upkeep;
  upkeep.rules = {{.prefix = "001", .regions = {"eu"}}};
  cluster.run(upkeep, 5h);
  CHECK(cluster.ranges.size() == 3);
  upkeep.rules.clear();
  cluster.run(upkeep, 5h);
  CHECK(cluster.ranges.size() == 1);
}

TEST_CASE("Y4: a rule for a region without nodes, or with too few: nothing moves, and the reason is told") {
  Regions cluster;
  Upkeep upkeep;
  cluster.run(upkeep, 3h);
  const auto before = cluster.standings(0, 1000);
  upkeep.rules = {{.prefix = "001", .regions = {"mars"}}, {.prefix = "002", .regions = {"eu"}, .replicas = 5}};
  cluster.run(upkeep, 10min);  // which cuts at their ends
  const size_t actions = cluster.log.size();
  cluster.run(upkeep, 1h);
  CHECK(cluster.standings(0, 1000) == before);
  CHECK(std::ranges::none_of(cluster.log,
                             [](const std::string& line) { return line.starts_with("place") && line.contains("wants"); }));
  CHECK(cluster.log.size() == actions);
  std::string reasons;
  for (const auto& decision : upkeep.decide(cluster.figures(), cluster.limits, cluster.now)) reasons += decision.reason + "\n";
  CHECK(reasons.contains("it stays: region mars has no nodes"));
  CHECK(reasons.contains("it stays: region eu has 3 nodes, not all of which can take a replica, and the rule wants 5 there"));
}

TEST_CASE("Y4: a region that is lost keeps its replicas in the rule's eyes, and its rows are led elsewhere until it is back") {
  Regions cluster;
  Upkeep upkeep;
  upkeep.rules = {{.prefix = "004", .regions = {"us", "eu", "apac"}, .replicas = 5, .survives = true}};
  cluster.run(upkeep, 3h);
  for (uint64_t id : {7, 8, 9}) cluster.down.insert(NodeId{id});
  cluster.run(upkeep, 10min);
  CHECK(cluster.standings(400, 500) == std::set<std::string>{"eu2 apac1 us2"});
  cluster.down.clear();
  cluster.run(upkeep, 10min);
  CHECK(cluster.standings(400, 500) == std::set<std::string>{"us2 apac1 eu2"});
}
