// Ranges that are written together get one leader, as long as its node has the time (U16).
#include <set>

#include "policy/upkeep.hpp"
#include "upkeep_model.hpp"

using namespace ddb;
using namespace ddb::policy;
using test::ModelCluster;

namespace {

/// Four ranges of ten keys, led by nodes 1, 2, 3 and 1. The second and the third take part in transactions that are anchored in the first.
struct JointCluster : ModelCluster {
  explicit JointCluster(double rate) : ModelCluster{3} {
    add_keys(40, rate);
    Upkeep nobody;
    for (size_t i = 10; i < keys.size(); i += 10) split(RangeId{last_range}, keys[i].name, nobody);
    for (size_t i = 0; i < ranges.size(); ++i) ranges[i].leader = ReplicaId{1 + i % 3};
  }

  /// How many leaders have moved.
  int run(int minutes) {
    int moves = 0;
    for (int step = 0; step < 6 * minutes; ++step) {
      pass();
      for (const Decision& decision : upkeep.decide(joint_figures(), limits, now)) {
        const auto* lead = std::get_if<LeadAction>(&decision.action);
        if (lead == nullptr) continue;
        find(decision.range).leader = lead->replica;
        find(decision.range).steps.clear();
        upkeep.end(decision, now);
        ++moves;
      }
    }
    return moves;
  }
  Figures joint_figures() {
    Figures all = figures();
    for (auto& said : all.said) {
      for (auto& range : said.ranges) {
        if (range.steps.empty() || (range.descriptor.id != RangeId{2} && range.descriptor.id != RangeId{3})) continue;
        range.joint = static_cast<uint64_t>(share * 6 * static_cast<double>(range.steps.front().requests));
        range.anchors = {keys[3].name, keys[7].name};
      }
    }
    return all;
  }
  size_t leaders_of_three() const { return std::set{ranges[0].leader, ranges[1].leader, ranges[2].leader}.size(); }

  Upkeep upkeep;
  double share = 0.3;  // of their requests
};

}  // namespace

TEST_CASE("U16: ranges that are written together come to one node and stay, and others make room") {
  JointCluster cluster{200};
  CHECK(cluster.run(2) == 2);
  CHECK(cluster.leaders_of_three() == 1);
  CHECK(cluster.run(120) <= 1);
  CHECK(cluster.leaders_of_three() == 1);
  const auto said = cluster.upkeep.decide(cluster.joint_figures(), cluster.limits, cluster.now, RangeId{2});
  CHECK(std::ranges::count(said, Job::balance, &Decision::job) == 1);
  CHECK(std::ranges::find(said, Job::balance, &Decision::job)
            ->reason.starts_with("no: it is one of 3 ranges that transactions write together"));
}

TEST_CASE("U16: leaders stay apart if few transactions write both, or one node would have too much to do") {
  JointCluster rarely{200};
  rarely.share = 0.01;
  rarely.run(30);
  CHECK(rarely.leaders_of_three() == 3);

  JointCluster busy{500};
  busy.run(30);
  CHECK(busy.leaders_of_three() == 3);
}

TEST_CASE("U16: they part when their load outgrows the node, and when they are no longer written together") {
  JointCluster cluster{200};
  cluster.run(30);
  REQUIRE(cluster.leaders_of_three() == 1);
  SUBCASE("load") {
    for (auto& key : cluster.keys) key.rate = 700;
  }
  SUBCASE("apart") { cluster.share = 0; }
  CHECK(cluster.run(180) <= 3);
  CHECK(cluster.leaders_of_three() > 1);
}
