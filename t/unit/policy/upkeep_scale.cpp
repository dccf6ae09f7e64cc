// Splits that let more nodes carry more load (GR1 to GR3).
#include <map>

#include "codec/database_keys.hpp"
#include "policy/tenants.hpp"
#include "upkeep_model.hpp"

using namespace ddb;
using namespace ddb::policy;
using std::chrono::hours;
using std::chrono::minutes;
using test::ModelCluster;

namespace {

Bytes row_in_database(uint64_t database, int64_t row) {
  Bytes key;
  codec::append_key_prefix(key, (database << codec::database_id_bits) + 1, 0);
  codec::append_key_part(key, row);
  return key;
}

/// Has a database of 20 rows for each rate, in requests per second.
struct TenantCluster : ModelCluster {
  TenantCluster(uint64_t node_count, const std::vector<double>& rates) : ModelCluster{node_count} {
    for (size_t i = 0; i < rates.size(); ++i) {
      for (int64_t row = 0; row < 20; ++row) keys.push_back({row_in_database(i + 1, row), rates[i] / 20});
    }
  }

  std::set<uint64_t> split_databases() const {
    std::set<uint64_t> found;
    for (const Range& range : ranges) {
      const Bytes& start = range.descriptor.span.start;
      const uint64_t database = codec::database_of_key(start);
      if (start > codec::database_start(database)) found.insert(database);
    }
    return found;
  }

  /// A follower does a third of a leader's work.
  double busiest_share() const {
    std::map<NodeId, double> work;
    double all = 0, most = 0;
    for (const Range& range : ranges) {
      for (const auto& replica : range.descriptor.replicas) {
        for (const Key& key : keys_of(range)) {
          const double cost = key.rate * (replica.id == range.leader ? 3 : 1);
          all += cost;
          most = std::max(most, work[replica.node] += cost);
        }
      }
    }
    return most / all;
  }

  /// After a split, a tenth of all requests are prepares, and each request takes `factor` times the CPU time.
  void span_splits(double factor) {
    adjust = [this, factor](proto::RangeFigures& said) {
      if (ranges.size() == 1 || said.steps.empty()) return;
      for (auto& step : said.steps) step.core_us = static_cast<uint64_t>(factor * static_cast<double>(step.core_us));
      if (said.descriptor.span.start.empty()) return;
      said.joint = said.steps.front().requests * 6 / 10;
      said.anchors = {keys.front().name};
    };
  }

  Upkeep upkeep;
};

}  // namespace

TEST_CASE("GR1: only a database that is too busy by itself is split inside") {
  TenantCluster cluster{6, {3000, 100, 7000, 30'000, 500, 8000, 2000}};
  cluster.run(cluster.upkeep, minutes{30});
  CHECK(cluster.split_databases() == std::set<uint64_t>{4});
  for (const auto& range : cluster.ranges) CHECK(range.steps.at(0).requests <= 10 * cluster.limits.split_requests);
}

TEST_CASE("GR1: only a database that is too large by itself is split inside") {
  const auto cuts = [](const std::vector<int64_t>& sizes, uint32_t parts) {
    std::vector<Bytes> quantiles;
    for (size_t i = 0; i < sizes.size(); ++i) {
      for (int64_t row = 0; row < sizes[i]; ++row) quantiles.push_back(row_in_database(i, row));
    }
    return choose_size_cuts(quantiles, 16 * parts, 16);
  };
  CHECK(cuts({10, 8, 13}, 2) == std::vector{codec::database_start(2)});
  CHECK(cuts({2, 29}, 2) == std::vector{codec::database_start(1)});
  CHECK(cuts({31}, 2) == std::vector{row_in_database(0, 15)});
  CHECK(cuts({10, 53}, 4) == std::vector{codec::database_start(1), row_in_database(1, 21), row_in_database(1, 37)});
  CHECK(cuts({}, 2).empty());
}

TEST_CASE("GR1: a group has borders before each tenant and behind the last") {
  const auto tenant = [](int64_t value) {
    Bytes key = row_in_database(3, 0).substr(0, 5) + "\x05\xf8\x01";
    codec::append_key_part(key, value);
    return key;
  };
  Bytes next_table;
  codec::append_key_prefix(next_table, (uint64_t{3} << codec::database_id_bits) + 9, 0);
  CHECK(!tenant_border(tenant(7) + "a", tenant(7) + "z"));
  CHECK(tenant_border(tenant(7) + "z", tenant(900) + "a") == tenant(900));
  CHECK(tenant_border(row_in_database(3, 1), tenant(7) + "a") == tenant(7));
  CHECK(tenant_border(row_in_database(0, 1), tenant(7) + "a") == codec::database_start(3));
  CHECK(tenant_border(tenant(7) + "z", next_table + "a") == next_table);
}

TEST_CASE("GR3: ascending keys are neither cut into many parts nor copied") {
  TenantCluster cluster{6, {80'000}};
  cluster.adjust = [](proto::RangeFigures& said) {
    said.inserted = said.appended = 60 * 80'000;
    for (auto& rows : said.sample) rows.writes = true;
  };
  cluster.run(cluster.upkeep, minutes{1});
  CHECK(cluster.ranges.size() == 2);
  CHECK(cluster.replicas_on(NodeId{4}) == 0);
}

TEST_CASE("GR1: tenants that every commit spans stay together") {
  std::vector<proto::TouchedRows> sample;
  for (int64_t i = 0; i < 200; ++i)
    sample.push_back({row_in_database(1, i), row_in_database(4, i), row_in_database(1 + i % 4, i), true});
  CHECK(find_cut(sample, {}, true, {}, 4).keys.empty());
}

TEST_CASE("GR2: a split without relief is taken back and tried ever less often") {
  TenantCluster cluster{6, {26'000}};
  cluster.span_splits(6);
  cluster.run(cluster.upkeep, minutes{1});
  const size_t cuts = cluster.cuts;
  CHECK(cuts > 2);
  cluster.upkeep = Upkeep{cluster.upkeep.memory};  // another keeper takes over
  cluster.run(cluster.upkeep, minutes{5});
  REQUIRE(cluster.ranges.size() == 1);
  const auto said = cluster.upkeep.decide(cluster.figures(), cluster.limits, cluster.now, RangeId{1});
  CHECK(std::ranges::find(said, Job::load, &Decision::job)->reason.contains("brought no relief"));
  cluster.run(cluster.upkeep, hours{1});
  REQUIRE(cluster.cuts == cuts);
  cluster.run(cluster.upkeep, hours{5});
  CHECK(cluster.upkeep.memory.trials.at(RangeId{1}).times == 3);
  CHECK(cluster.ranges.size() == 1);
}

TEST_CASE("GR2: a split stays if the nodes are as busy as before but serve more") {
  TenantCluster cluster{3, {11'000}};
  cluster.span_splits(1.3);
  cluster.run(cluster.upkeep, minutes{1});
  for (auto& key : cluster.keys) key.rate *= 1.5;
  cluster.run(cluster.upkeep, minutes{15});
  CHECK(cluster.ranges.size() == 2);
  CHECK(cluster.upkeep.memory.trials.empty());
}

TEST_CASE("GR2: a split that no request spans stays when the load moves to one side") {
  TenantCluster cluster{3, {11'000}};
  cluster.run(cluster.upkeep, minutes{1});
  for (size_t i = 5; i < 20; ++i) cluster.keys[i].rate = 0;
  cluster.run(cluster.upkeep, minutes{5});
  CHECK(cluster.ranges.size() == 2);
  CHECK(cluster.upkeep.memory.trials.empty());
}

TEST_CASE("GR3: after three minutes the busiest of 12 nodes has at most 13 percent of the work") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    TenantCluster cluster{12, std::vector<double>(24, 7000)};
    cluster.seed = seed;
    cluster.run(cluster.upkeep, minutes{3});
    CHECK(cluster.busiest_share() <= 0.13);
    CHECK(cluster.ranges.size() == 24);
    CHECK(cluster.split_databases().empty());
  }
}

TEST_CASE("GR3: parts keep a replica in each zone, and avoid nodes that are full, drained or down") {
  TenantCluster cluster{12, std::vector<double>(24, 7000)};
  for (auto& node : cluster.nodes) node.locality = "zone=" + std::to_string(node.node.value % 3);
  cluster.full = {NodeId{10}};
  cluster.drained = {NodeId{11}};
  cluster.down = {NodeId{12}};
  cluster.run(cluster.upkeep, minutes{1});
  for (uint64_t node = 1; node <= 9; ++node) CHECK(cluster.rate_led_by(NodeId{node}) > 0);
  for (uint64_t node = 10; node <= 12; ++node) CHECK(cluster.replicas_on(NodeId{node}) == 0);
  for (const auto& range : cluster.ranges) {
    std::multiset<uint64_t> zones;
    for (const auto& replica : range.descriptor.replicas) zones.insert(replica.node.value % 3);
    CHECK(zones == std::multiset<uint64_t>{0, 1, 2});
  }
}

TEST_CASE("GR3: no other job touches the parts while they move") {
  TenantCluster cluster{6, std::vector<double>(8, 7000)};
  for (int step = 0; step < 6; ++step) cluster.pass();
  const Decision split = cluster.upkeep.decide(cluster.figures(), cluster.limits, cluster.now).at(0);
  cluster.upkeep.begin(split);
  cluster.split(RangeId{1}, codec::database_start(4), cluster.upkeep);
  CHECK(cluster.run(cluster.upkeep, minutes{15}) == 0);
  cluster.upkeep.end(split, cluster.now);
  CHECK(cluster.run(cluster.upkeep, minutes{1}) > 0);
}
