#include "replica/flow_control.hpp"

#include <doctest/doctest.h>

using namespace ddb;

TEST_CASE("OV11: large writes wait for slow followers, but not for one that is stuck") {
  constexpr RangeId left{1}, right{2};
  std::map<RangeId, std::vector<replica::FollowerLag>> lags;
  replica::FlowControl control{100, [&](RangeId range, size_t) { return lags[range]; }};
  Instant now{};
  lags[left] = {{ReplicaId{1}, NodeId{7}, LogIndex{5}, 60}, {ReplicaId{2}, NodeId{8}, LogIndex{6}, 50}};
  CHECK(control.awaited_node(left, now) == NodeId{});
  lags[right] = {{ReplicaId{1}, NodeId{7}, LogIndex{5}, 60}};
  CHECK(control.awaited_node(right, now) == NodeId{7});
  now += replica::FlowControl::patience;
  lags[left][0].match = lags[right][0].match = LogIndex{6};
  CHECK(control.awaited_node(right, now) == NodeId{7});
  SUBCASE("they catch up") { lags[left].clear(); }
  SUBCASE("they take nothing") { now += replica::FlowControl::patience; }
  SUBCASE("a disk stalls") {
    now += replica::FlowControl::patience_if_ailing;
    CHECK(control.awaited_node(right, now) == NodeId{7});
    lags[left][0].is_ailing = true;
  }
  CHECK(control.awaited_node(right, now) == NodeId{});
}
