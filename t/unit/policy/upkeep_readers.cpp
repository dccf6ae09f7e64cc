// More replicas for what is read too much (U10).
#include <doctest/doctest.h>

#include "codec/group_key.hpp"
#include "unit/policy/upkeep_model.hpp"

using namespace ddb;
using namespace ddb::test;
using namespace std::chrono_literals;

namespace {

/// One key among others that is asked for so many times a second.
struct HotCluster : ModelCluster {
  HotCluster(uint64_t nodes, double rate, bool past) : ModelCluster{nodes} {
    add_keys(100, 10);
    keys[50].rate = rate;
    keys[50].past = past;
  }
  Range& hot() {
    return *std::ranges::find_if(ranges,
                                 [&](const Range& range) { return codec::contains(range.descriptor.span, keys[50].name); });
  }
  /// Of its readers.
  size_t changes() const {
    return static_cast<size_t>(std::ranges::count_if(log, [](const std::string& line) { return line.starts_with("readers"); }));
  }
  size_t replicas() { return hot().descriptor.replicas.size(); }
  size_t voters() {
    return static_cast<size_t>(
        std::ranges::count(hot().descriptor.replicas, proto::ReplicaRole::voter, &proto::ReplicaInfo::role));
  }
};

}  // namespace

TEST_CASE("U10: a key that is read too much gets two readers at a time, and they go 10 minutes after the load has") {
  HotCluster cluster{8, 65'000, true};
  Upkeep upkeep;
  cluster.run(upkeep, 10min);
  CHECK(cluster.replicas() == 7);
  CHECK(cluster.voters() == 3);
  CHECK(cluster.changes() == 2);
  cluster.run(upkeep, 30min);
  CHECK(cluster.changes() == 2);
  cluster.keys[50].rate = 8'000;
  cluster.run(upkeep, 9min);
  CHECK(cluster.replicas() == 7);
  cluster.run(upkeep, 25min);
  CHECK(cluster.replicas() == 3);
  CHECK(cluster.voters() == 3);
  CHECK(upkeep.memory.readers.empty());
}

TEST_CASE("U10: load that comes and goes within minutes keeps its readers") {
  HotCluster cluster{5, 40'000, true};
  Upkeep upkeep;
  cluster.run(upkeep, 10min);
  REQUIRE(cluster.replicas() == 5);
  cluster.run(upkeep, 2h, [&](Duration time) { cluster.keys[50].rate = time / 5min % 2 == 0 ? 1'000 : 40'000; });
  CHECK(cluster.changes() == 1);
}

TEST_CASE("U10: readers are no help where the present is read, which only the leader knows") {
  HotCluster cluster{7, 65'000, false};
  Upkeep upkeep;
  cluster.run(upkeep, 1h);
  CHECK(cluster.replicas() == 3);
}

TEST_CASE("U10: a drained node, or one that is gone, does not keep its readers; another one takes them") {
  for (const bool drained : {true, false}) {
    HotCluster cluster{6, 45'000, true};
    Upkeep upkeep;
    cluster.run(upkeep, 10min);
    REQUIRE(cluster.replicas() == 5);
    const NodeId reader = cluster.hot().descriptor.replicas.back().node;
    (drained ? cluster.drained : cluster.down).insert(reader);
    cluster.run(upkeep, 30min);
    CHECK(cluster.replicas() == 5);
    CHECK(cluster.replicas_on(reader) == 0);
  }
}

TEST_CASE("U10: readers get their rows, do not vote, and stay while another replica moves") {
  RangeState state{{RangeId{1}, {}, {1, 1}, {}, ReplicaId{4}}, ReplicaId{1}, LogIndex{9}, {}};
  const auto add = [&](uint64_t id, proto::ReplicaRole role) {
    state.range.replicas.push_back({ReplicaId{id}, StoreId{100 + id}, NodeId{id}, role});
    state.applied.push_back({ReplicaId{id}, LogIndex{9}});
  };
  for (const uint64_t id : {1, 2, 3}) add(id, proto::ReplicaRole::voter);
  const Place reader{StoreId{104}, NodeId{4}}, heir{StoreId{105}, NodeId{5}};
  const auto asked = std::get<proto::ChangeReplicasRequest>(next_step(state, {{}, {}, {reader}}));
  REQUIRE(asked.add.size() == 1);
  CHECK(asked.add[0].role == proto::ReplicaRole::learner);
  add(4, proto::ReplicaRole::learner);
  CHECK(std::holds_alternative<Reached>(next_step(state, {{}, {}, {reader}})));
  add(5, proto::ReplicaRole::learner);
  const auto moved = std::get<proto::ChangeReplicasRequest>(next_step(state, {{heir}, {StoreId{103}}, {reader}}));
  CHECK(moved.promote == std::vector{ReplicaId{5}});
  CHECK(moved.remove == std::vector{ReplicaId{3}});
  CHECK(std::get<proto::ChangeReplicasRequest>(next_step(state, {{heir}, {}, {}})).remove == std::vector{ReplicaId{4}});
}
