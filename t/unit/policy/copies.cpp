// How many copies a round plans, in which order, and what remains (U22, U24).
#include "upkeep_model.hpp"

using namespace ddb;
using namespace ddb::policy;

namespace {

/// Its ranges have one row each, and are on nodes 1 to 3.
struct CopyingCluster : test::ModelCluster {
  CopyingCluster(uint64_t node_count, size_t range_count, uint64_t bytes = 1) : ModelCluster{node_count} {
    limits.repair_after = limits.balance_after = std::chrono::seconds{10};
    add_keys(range_count, 0, bytes);
    for (size_t i = range_count - 1; i > 0; --i) cut(RangeId{1}, keys[i].name);
  }

  /// A round whose actions all stay in the queue.
  std::vector<Decision> plan() {
    pass();
    auto decisions = upkeep.decide(figures(), limits, now);
    std::erase_if(decisions, [](const Decision& decision) { return !decision.acts(); });
    return decisions;
  }
  void lose(std::set<NodeId> lost) {
    down = std::move(lost);
    REQUIRE(plan().empty());
  }

  Upkeep upkeep;
};

}  // namespace

TEST_CASE("U22: one round repairs, drains or balances small ranges, however many") {
  for (const size_t count : {30, 300}) {
    CopyingCluster lost{4, count}, drained{4, count}, uneven{4, count};
    lost.lose({NodeId{3}});
    CHECK(lost.round(lost.upkeep) == count);
    drained.drained = {NodeId{3}};
    CHECK(drained.round(drained.upkeep) == count);
    REQUIRE(uneven.plan().empty());
    const size_t moves = uneven.plan().size();
    CHECK(moves > count / 2);
    CHECK(uneven.round(uneven.upkeep) == moves);  // those that were still queued
    CHECK(uneven.run(uneven.upkeep, std::chrono::minutes{1}) == 0);
  }
}

TEST_CASE("U22: copies rank by living voters, and then by job") {
  CopyingCluster cluster{6, 3};
  const auto on = [](uint64_t node) { return Place{StoreId{100 + node}, NodeId{node}}; };
  cluster.put(cluster.find(RangeId{1}), {{on(4)}, {on(3).store}});
  cluster.put(cluster.find(RangeId{3}), {{on(4), on(5)}});
  cluster.lose({NodeId{3}});
  cluster.drained = {NodeId{4}};
  std::map<uint64_t, uint64_t> ranks;
  for (const Decision& decision : cluster.plan()) ranks[decision.range.value] = decision.copy.rank;
  CHECK(ranks.at(2) < ranks.at(3));
  CHECK(ranks.at(3) < ranks.at(1));
}

TEST_CASE("U24: the backlog has the repairs of later rounds, and their time") {
  CopyingCluster cluster{4, 100, 3'000'000};
  cluster.limits.copy_rate = 1'000'000;
  cluster.lose({NodeId{3}});
  const Backlog& backlog = cluster.upkeep.memory.backlog;
  CHECK(cluster.round(cluster.upkeep) == 10);
  CHECK(backlog == Backlog{100, 0, 300'000'000, std::nullopt});
  cluster.round(cluster.upkeep);
  CHECK(backlog == Backlog{90, 0, 270'000'000, 90});
  SUBCASE("it is worked off") {
    cluster.run(cluster.upkeep, std::chrono::seconds{90});
    CHECK(backlog == Backlog{});
  }
  SUBCASE("a copy hangs") {
    cluster.upkeep.begin(cluster.plan().at(0));
    for (int i = 0; i < 15; ++i) cluster.plan();
    CHECK(backlog == Backlog{80, 1, 240'000'000, std::nullopt});
  }
}

TEST_CASE("U24: the first round of balancing knows about how many moves it will take") {
  CopyingCluster cluster{5, 100, 3'000'000};
  cluster.limits.copy_rate = 1'000'000;
  cluster.plan();
  CHECK(cluster.plan().size() == 10);
  const auto expected = static_cast<double>(cluster.upkeep.memory.backlog.copies);
  CHECK(static_cast<double>(cluster.run(cluster.upkeep, std::chrono::minutes{5})) == doctest::Approx(expected).epsilon(0.1));
}

TEST_CASE("U26: the learner of an interrupted move is removed, and an operator's stays") {
  CopyingCluster cluster{4, 3};
  cluster.limits.balance_after = std::chrono::hours{1};
  for (const uint64_t id : {1, 2}) cluster.put(cluster.find(RangeId{id}), {.readers = {{StoreId{104}, NodeId{4}}}});
  cluster.upkeep.memory.moving = {{RangeId{2}, cluster.now}, {RangeId{3}, cluster.now}};
  CHECK(cluster.run(cluster.upkeep, std::chrono::minutes{1}) == 1);
  CHECK(cluster.find(RangeId{2}).descriptor.replicas.size() == 3);
  CHECK(cluster.upkeep.memory.moving.empty());
}

TEST_CASE("U9: a round moves more leaders where there are more ranges") {
  for (const size_t count : {60, 600}) {
    CopyingCluster cluster{3, count};
    for (auto& key : cluster.keys) key.rate = 100;
    CHECK(cluster.run(cluster.upkeep, std::chrono::minutes{3}) > count / 2);
  }
}

TEST_CASE("SK14: a slow store is repaired to if no other can take the replica") {
  CopyingCluster cluster{4, 1};
  cluster.vitals[NodeId{4}] = {.ailment = proto::Ailment::slow_disk};
  uint64_t taken = 1;
  SUBCASE("a node is lost") { cluster.lose({NodeId{3}}); }
  SUBCASE("a replica is missing") { cluster.limits.replicas = 4; }
  SUBCASE("there is another") {
    cluster.add_node();
    cluster.lose({NodeId{3}});
    taken = 0;
  }
  SUBCASE("its disk hangs") {
    cluster.vitals[NodeId{4}].ailment = proto::Ailment::stalled_disk;
    cluster.lose({NodeId{3}});
    taken = 0;
  }
  SUBCASE("a node is only drained") {
    cluster.drained = {NodeId{3}};
    taken = 0;
  }
  cluster.round(cluster.upkeep);
  CHECK(cluster.replicas_on(NodeId{4}) == taken);
}
