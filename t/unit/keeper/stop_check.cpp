#include "keeper/stop_check.hpp"

#include <doctest/doctest.h>

using namespace ddb;

namespace {

/// Machines m1, m2 and so on, each with an oracle at port 1 and a node at port 2, and one range on all of them.
struct Machines {
  explicit Machines(uint64_t count = 3) {
    now.cluster = 1;
    range().leader = NodeId{1};
    for (uint64_t id = 1; id <= count; ++id) {
      const std::string host = "m" + std::to_string(id);
      now.oracles.push_back({.id = id, .address = host + ":1", .leads = id == 1, .applied = 5});
      now.nodes.push_back({.info = {NodeId{id}, {}, {}, host + ":2", {}}});
      range().descriptor.replicas.push_back({ReplicaId{id}, {}, NodeId{id}});
      range().up.insert(NodeId{id});
      range().applied_by[NodeId{id}] = LogIndex{5};
    }
    earlier = now;
  }
  keeper::RangeHealth& range() { return now.ranges[RangeId{7}]; }
  static keeper::Party node(uint64_t id) { return {keeper::Party::Role::node, id}; }
  std::string stop(const std::string& place) const {
    const auto checked = keeper::check_stop(earlier, now, {place});
    return checked ? "yes" : checked.error().message;
  }

  keeper::ClusterHealth earlier, now;
};

}  // namespace

TEST_CASE("a healthy cluster can do without a minority") {
  CHECK(Machines{}.stop("m1") == "yes");
  CHECK(Machines{1}.stop("m1") == "yes");
  CHECK(Machines{2}.stop("m1") == "the oracle would lose its majority");
  CHECK(Machines{}.stop("m") == "no oracle or node is at \"m\"");
  const Machines five{5};
  CHECK(keeper::check_stop(five.earlier, five.now, {"m1", "m2"}));
  CHECK(!keeper::check_stop(five.earlier, five.now, {"m1", "m2", "m3:2"}));
}

TEST_CASE("DG20: a weak replica may stop, but no other") {
  Machines cluster;
  SUBCASE("down") { cluster.range().up.erase(NodeId{2}); }
  SUBCASE("lagging") { cluster.range().applied_by[NodeId{2}] = LogIndex{4}; }
  SUBCASE("being installed") { cluster.range().applied_by.erase(NodeId{2}); }
  SUBCASE("full") { cluster.range().full.insert(NodeId{2}); }
  SUBCASE("damaged") { cluster.range().damaged_replicas.push_back(ReplicaId{2}); }
  SUBCASE("slow") { cluster.now.faults.push_back({keeper::Cause::slow_disk, Machines::node(2)}); }
  SUBCASE("cut off") { cluster.now.faults.push_back({keeper::Cause::cut_link, Machines::node(2), Machines::node(3)}); }
  CHECK(cluster.stop("m1").starts_with("range 7 would lose its majority, because node 2 "));
  CHECK(cluster.stop("m1:1") == "yes");
  CHECK(cluster.stop("m2") == "yes");
}

TEST_CASE("a stop does not count on an oracle that lags or joins") {
  Machines cluster;
  SUBCASE("lagging") { cluster.now.oracles[1].applied = 4; }
  SUBCASE("joining") { cluster.now.oracles[1].votes = false; }
  CHECK(cluster.stop("m1").starts_with("the oracle would lose its majority"));
  CHECK(cluster.stop("m1:2") == "yes");
}

TEST_CASE("a stop is not held up by writes under way, or by a link of the node that stops") {
  Machines cluster;
  cluster.range().applied_by[NodeId{1}] = LogIndex{900};
  cluster.now.faults.push_back({keeper::Cause::cut_link, Machines::node(2), Machines::node(1)});
  CHECK(cluster.stop("m1") == "yes");
}

TEST_CASE("a stop tells what is down already from what is unknown") {
  Machines cluster;
  cluster.range().mapped = true;
  cluster.range().up = {NodeId{1}};
  CHECK(cluster.stop("m2") != "yes");
  cluster.range().leader = {};
  CHECK(cluster.stop("m1") == "range 7 would lose its majority, because node 2 is down and node 3 is down");
  cluster.earlier = cluster.now;
  CHECK(cluster.stop("m1") == "yes");
  cluster.now.no_metadata = Error{Code::unavailable, "no answer", {}, {}};
  CHECK(cluster.stop("m1") == "the state of the ranges is unknown: no answer");
  cluster.now.oracles[1].silence = cluster.now.oracles[2].silence = cluster.now.no_metadata;
  CHECK(cluster.stop("m1") == "most of the oracle is down");
}
