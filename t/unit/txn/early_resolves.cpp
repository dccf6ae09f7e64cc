// What a coordinator sends to ranges that take riders (P18, P19, P21).
#include "several_ranges.hpp"

using several_ranges::SeveralRanges;

TEST_CASE("P19: resolves leave with the decision if all ranges take riders, and nothing is forgotten before both are done") {
  for (const bool is_contended : {false, true}) {
    SeveralRanges ranges{{.sends_riders = true}};
    ranges.begin({}, {several_ranges::put("a"), several_ranges::put("x")});
    const proto::PrepareReply offer{
        .min_commit_ts = Timestamp{several_ranges::c0}, .takes_riders = true, .is_contended = is_contended};
    ranges.answer<proto::PrepareRequest>(offer);
    ranges.answer<proto::PrepareRequest>(offer);
    CHECK(ranges.sent.at(1).is_lazy == !is_contended);
    CHECK(ranges.answer<proto::ResolveRequest>(proto::Done{}).staging_at == "a");
    CHECK(!ranges.has<proto::ForgetRequest>());
    CHECK(ranges.answer<proto::DecideRequest>(SettleReply{offer.min_commit_ts, true}).may_ride);
    ranges.answer<proto::ForgetRequest>(proto::Done{}, "a");
    ranges.answer<proto::ForgetRequest>(proto::Done{}, "x");
    CHECK(ranges.coordinator.idle());
  }
}

TEST_CASE("P19: one older range makes all resolves wait for the decision") {
  SeveralRanges ranges{{.sends_riders = true}};
  ranges.begin({}, {several_ranges::put("a"), several_ranges::put("x")});
  ranges.prepared("a");
  ranges.answer<proto::PrepareRequest>(proto::PrepareReply{.min_commit_ts = Timestamp{several_ranges::c0}, .takes_riders = true});
  CHECK(!ranges.has<proto::ResolveRequest>());
  CHECK(!ranges.answer<proto::DecideRequest>(SettleReply{Timestamp{several_ranges::c0}, true}).may_ride);
  CHECK(!ranges.answer<proto::ResolveRequest>(proto::Done{}).staging_at);
}

TEST_CASE("V3: a range that fails to say whether it has a lock does not abort the attempt") {
  SeveralRanges ranges;
  ranges.coordinator.read_now("x");
  ranges.answer<proto::ReadRequest>(proto::Locked{{Timestamp{5}, Timestamp{6}}, "a", {"x"}});
  ranges.answer<proto::RecoverRequest>(RecoverReply{RecoverReply::State::staging, {}, {"a", "x"}});
  ranges.answer<proto::QueryLocksRequest>(proto::QueryLocksReply{true});
  ranges.answer<proto::QueryLocksRequest>(Error{Code::bad_data, "a damaged lock", {}, {}});
  CHECK(!ranges.has<proto::SettleRequest>());
  CHECK(!ranges.has<proto::DecideRequest>());
}
