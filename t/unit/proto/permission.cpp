// SE3: what a certificate lets its owner ask for.
#include "proto/permission.hpp"

#include <doctest/doctest.h>

#include "codec/archive.hpp"
#include "proto/admin.hpp"
#include "proto/oracle.hpp"
#include "proto/range.hpp"

using namespace ddb;
using namespace ddb::proto;

namespace {

PeerRole for_range(RangeRequestBody body) {
  const RangeRequest request{.epoch = {.conf = 70'000, .split = 3}, .body = std::move(body)};
  return rank_for(Asked::node, {.id = 1, .range = RangeId{7}, .body = codec::encode(request)});
}
PeerRole for_oracle(OracleRequest request) {
  return rank_for(Asked::oracle, {.id = 1, .range = oracle_range, .body = codec::encode(request)});
}
PeerRole for_change(const Bytes& key, const Bytes& end = {}) {
  return for_oracle(MetaTxnRequest{.compares = {}, .ops = {{.key = key, .value = std::nullopt, .end = end, .lease = {}}}});
}

}  // namespace

TEST_CASE("SE3: a gateway reads and writes rows, an operator changes ranges") {
  CHECK(for_range(ReadRequest{}) == PeerRole::gateway);
  CHECK(for_range(CommitRequest{}) == PeerRole::gateway);
  CHECK(for_range(FindLocksRequest{}) == PeerRole::gateway);
  CHECK(for_range(LeaveRequest{}) == PeerRole::gateway);
  CHECK(for_range(KeepRequest{}) == PeerRole::gateway);
  CHECK(for_range(SplitRequest{}) == PeerRole::operator_);
  CHECK(for_range(ChangeReplicasRequest{}) == PeerRole::operator_);
  CHECK(for_range(MergeRequest{}) == PeerRole::operator_);
  CHECK(rank_for(Asked::node, {.id = 1, .range = RangeId{7}, .body = "no request"}) == PeerRole::member);
  CHECK(rank_for(Asked::node, {.id = 1, .range = RangeId{}, .body = codec::encode(AdminRequest{CheckRequest{}})}) ==
        PeerRole::operator_);
}

TEST_CASE("SE3: of its store, an oracle tells others than members only the events") {
  const auto rank = [](const AdminRequest& request) {
    return rank_for(Asked::oracle, {.id = 1, .range = {}, .body = codec::encode(request)});
  };
  CHECK(rank(EventsRequest{}) == PeerRole::gateway);
  CHECK(rank(NodeStatusRequest{}) == PeerRole::member);
}

TEST_CASE("SE3: of the metadata a gateway writes the schema, not the cluster's own") {
  CHECK(for_oracle(TimestampRequest{}) == PeerRole::gateway);
  CHECK(for_oracle(RemoveMemberRequest{}) == PeerRole::operator_);
  CHECK(for_oracle(RegisterStoreRequest{}) == PeerRole::member);
  CHECK(for_change("schema/version") == PeerRole::gateway);
  CHECK(for_change("config/replicas") == PeerRole::operator_);
  CHECK(for_change("a", "z") == PeerRole::operator_);  // all keys between
  CHECK(for_change("config", "config0") == PeerRole::operator_);
  CHECK(for_change("schema/", "schema0") == PeerRole::gateway);
}

TEST_CASE("SE3: a user asks nothing here, a member everything, and who is refused hears what is missing") {
  const ClientRequest time{.id = 1, .range = oracle_range, .body = codec::encode(OracleRequest{TimestampRequest{}})};
  CHECK_FALSE(may_ask(PeerRole::user, Asked::oracle, time));
  CHECK(may_ask(PeerRole::gateway, Asked::oracle, time));
  const ClientRequest removal{.id = 1, .range = oracle_range, .body = codec::encode(OracleRequest{RemoveMemberRequest{}})};
  const auto refused = may_ask(PeerRole::gateway, Asked::oracle, removal);
  REQUIRE(!refused);
  CHECK(refused.error().message == "that takes the certificate of an operator, this one is of a gateway");
  CHECK(may_ask(PeerRole::member, Asked::oracle, removal));
}
