#include "proto/forwarding.hpp"

#include <doctest/doctest.h>

using namespace ddb::proto;

TEST_CASE("FW2: connections are forwarded once, to peers, and give nobody more rights") {
  ForwardingFacts facts{.client = PeerRole::gateway, .is_target_peer = true, .others = forwarded_connections_max - 1};
  CHECK(may_forward(facts));
  SUBCASE("an unknown target") { facts.is_target_peer = false; }
  SUBCASE("a second hop") { facts.is_second_hop = true; }
  SUBCASE("a user's certificate") { facts.client = PeerRole::user; }
  SUBCASE("no certificate") { facts.adds_encryption = true; }
  SUBCASE("too many") { ++facts.others; }
  CHECK_FALSE(may_forward(facts));
}
