// Ranges that are written together get one leader, as long as its node has the time (U16), or become one (U18).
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
  /// With all that upkeep decides, as if it had made the splits just now.
  void run_after_own_splits(int minutes) {
    upkeep.cut({keys[10].name, keys[20].name, keys[30].name}, now);
    for (int step = 0; step < 6 * minutes; ++step) {
      pass();
      for (const Decision& decision : upkeep.decide(joint_figures(), limits, now)) {
        if (decision.acts()) take(decision, upkeep);
      }
    }
  }
  std::string why_no_merge() {
    const auto said = upkeep.decide(joint_figures(), limits, now, RangeId{1});
    return std::ranges::find(said, Job::merge, &Decision::job)->reason;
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

TEST_CASE("U18: busy neighbours that are written together are merged, and stay so") {
  JointCluster cluster{200};
  cluster.run_after_own_splits(15);
  REQUIRE(cluster.ranges.size() == 2);
  CHECK(cluster.ranges.front().descriptor.span.end == cluster.keys[30].name);
  CHECK(std::ranges::count(cluster.log, "merge 1: it and range 3 are small, and transactions write both") == 1);
  cluster.run_after_own_splits(180);
  CHECK(cluster.ranges.size() == 2);
  CHECK(cluster.cuts == 3);
}

TEST_CASE("U18: requests that their split causes do not keep them apart") {
  JointCluster cluster{450};
  cluster.run_after_own_splits(15);
  CHECK(cluster.ranges.size() == 3);
}

TEST_CASE("U18: what keeps neighbours apart that are written together") {
  JointCluster cluster{450};
  const auto stay_apart = [&](int minutes, const std::string& why) {
    cluster.run_after_own_splits(minutes);
    CHECK(cluster.ranges.size() == 4);
    CHECK_MESSAGE(cluster.why_no_merge().find(why) != std::string::npos, cluster.why_no_merge());
  };
  SUBCASE("a split by hand") {
    cluster.run(30);
    CHECK(cluster.why_no_merge().ends_with("they were split by hand, and stay so"));
  }
  SUBCASE("a recent split") { stay_apart(9, "stay so for 10 min"); }
  SUBCASE("size") {
    for (auto& key : cluster.keys) key.bytes = 2'000'000;
    stay_apart(30, "they have 40 MB, and half of 67 MB is too much");
  }
  SUBCASE("other requests") {
    cluster.share = 0.2;
    stay_apart(30, "up to 90 %");
  }
  SUBCASE("processor time") {
    cluster.limits.split_cpu = 45;
    stay_apart(30, "up to 100 %");
  }
  SUBCASE("a hot key") {
    for (size_t i = 0; i < 10; ++i) cluster.keys[i].rate = i == 3 ? 4500 : 0;
    stay_apart(30, "up to 90 %");
  }
}
