// Upkeep merges small neighbours that are on different nodes, and then rests (U17).
#include <doctest/doctest.h>

#include "unit/policy/upkeep_model.hpp"

using namespace ddb;
using namespace ddb::test;
using namespace std::chrono_literals;

namespace {

/// Nine nodes, over which 2 GB are spread.
struct Spread : ModelCluster {
  Spread() : ModelCluster{9} { add_keys(2000, 0, 1'000'000); }

  void label(const std::string& name) {
    for (auto& node : nodes) node.locality = name + std::to_string(node.node.value % 3);
  }
  void grow() {
    run(upkeep, 6h);
    REQUIRE(ranges.size() > 20);
    REQUIRE_FALSE(
        std::ranges::all_of(ranges, [&](const Range& one) { return proto::same_places(one.descriptor, ranges[0].descriptor); }));
    log.clear();
  }
  void delete_rows() {
    for (auto& key : keys) key.bytes = 100;
  }
  size_t done(std::string_view job) const {
    return static_cast<size_t>(std::ranges::count_if(log, [&](const std::string& line) { return line.starts_with(job); }));
  }
  /// The labels of each range's nodes.
  std::set<std::multiset<std::string>> standings() const {
    std::set<std::multiset<std::string>> all;
    for (const Range& range : ranges) {
      std::multiset<std::string> labels;
      for (const auto& replica : range.descriptor.replicas) labels.insert(nodes[replica.node.value - 1].locality);
      all.insert(labels);
    }
    return all;
  }

  Upkeep upkeep;
};

/// Two small ranges that upkeep has split, on nodes 1, 2, 3 and 1, 2, 4.
struct Neighbours : ModelCluster {
  Neighbours() : ModelCluster{4} {
    add_keys(100, 0);
    split(RangeId{1}, keys[50].name, upkeep);
    Range& right = find(RangeId{2});
    right.descriptor.replicas.back() = new_replica(right, 4);
    for (int i = 0; i < 70; ++i) pass();
  }

  std::string why(uint64_t range) {
    const auto said = upkeep.decide(figures(), limits, now, RangeId{range});
    return std::ranges::find_if(said, [&](const Decision& one) { return one.job == Job::merge && one.range.value == range; })
        ->reason;
  }

  Upkeep upkeep;
};

}  // namespace

TEST_CASE_FIXTURE(Spread, "U17: a table that has shrunk becomes one range again, with replicas as far apart all the time") {
  SUBCASE("without labels") {}
  SUBCASE("in three zones") { label("zone="); }
  SUBCASE("in three processes") { label("ddb-node="); }
  SUBCASE("in the regions of a rule") {
    label("region=r");
    upkeep.rules = {{.prefix = "0", .regions = {"r0", "r1", "r2"}, .survives = true}};
  }
  grow();
  const size_t before = ranges.size();
  const auto standing = standings();
  delete_rows();
  run(upkeep, 8h, [&](Duration) { REQUIRE(standings() == standing); });
  CHECK(ranges.size() == 1 + 2 * upkeep.rules.size());
  CHECK(done("apart") == 0);
  CHECK(log.size() < 6 * before);  // three moves and a merge for each, and some move twice
  CHECK(run(upkeep, 5h) == 0);
}

TEST_CASE_FIXTURE(Spread, "U17: ranges that are not small do not move for a merge") {
  grow();
  CHECK(run(upkeep, 5h) == 0);
}

TEST_CASE_FIXTURE(Neighbours, "U17: the right range moves, and both say so") {
  CHECK(why(1) == "with range 2, once that has moved to the same nodes");
  CHECK(why(2) == "it and range 1 are small and quiet, and a merge needs them on the same nodes");
  CHECK(run(upkeep, 10min) == 2);
  CHECK(ranges.size() == 1);
  CHECK(replicas_on(NodeId{4}) == 0);
}

TEST_CASE_FIXTURE(Neighbours, "U17: nothing moves for a merge that cannot follow") {
  std::string reason;
  SUBCASE("a node is silent") {
    down.insert(NodeId{4});
    reason = "a merge needs all their nodes, and one is silent";
  }
  SUBCASE("one has more replicas") {
    Range& right = find(RangeId{2});
    right.descriptor.replicas.push_back(new_replica(right, 3));
    reason = "they are on different nodes, and have readers or different numbers of replicas";
  }
  SUBCASE("they were split by hand") {
    upkeep.memory.cuts.clear();
    reason = "they were split by hand, and stay so";
  }
  CHECK(why(1) == "not with range 2: " + reason);
  CHECK(run(upkeep, 4min) == 0);
}
