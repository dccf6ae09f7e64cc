// What a round of the side transport proves to a quiesced leader, and what it costs a follower (L5, F11). The test is the other store.
#include <doctest/doctest.h>

#include "unit/replica/parts.hpp"

using namespace ddb;
using namespace ddb::replica;
using namespace std::chrono_literals;

namespace {

struct RestingPair : replica::test::Parts {
  static constexpr StoreId other{12};
  static constexpr ReplicaId partner{2};

  Replica& member(uint64_t id) { return live(range(id, std::to_string(id), std::to_string(id + 1), {other})); }
  void receive(Replica& to, Term term, proto::RaftBody body) {
    to.step({partner, to.id(), term, std::move(body)});
    run(to);
  }
  /// Its lease lasts 900 ms from now.
  Replica& elect(uint64_t id) {
    Replica& leader = member(id);
    const Term term = leader.term().next();
    leader.raft().campaign(turn.now);
    for (const bool pre : {true, false}) receive(leader, term, proto::RequestVoteReply{pre, true});
    receive(leader, term, proto::AppendEntriesReply{.match = leader.last(), .hint = {}, .round = 1});
    REQUIRE(leader.leads());
    REQUIRE(leader.lease_valid());
    return leader;
  }
  /// Sends a round after `pause`, and returns the answer of a store that agrees.
  proto::RestRound send_round(Duration pause = 100ms) {
    rounds.tick(turn.now += pause);
    timestamps.pump(turn.now);
    const proto::RestRound& sent = outbox.rest_round(other);
    for (const auto& call : questions.take())
      questions.answer(call.token, proto::OracleReply{proto::TimestampReply{Timestamp{sent.number}}});
    return {0, {}, {}, 0, sent.number, sent.sums, true};
  }
  void hear(const proto::RestRound& round) { rounds.hear(other, round, turn.now); }
};

}  // namespace

TEST_CASE("L5: a round renews a lease from the time at which it was sent") {
  RestingPair pair;
  Replica& leader = pair.elect(1);
  pair.rounds.rests(leader);
  const auto answer = pair.send_round(10s);
  CHECK_FALSE(pair.rounds.renew(leader));
  pair.turn.now += 899ms;
  pair.hear(answer);
  CHECK(pair.rounds.renew(leader));
  pair.turn.now += 1ms;
  CHECK_FALSE(pair.rounds.renew(leader));
}

TEST_CASE("L5: no lease comes of an answer that promises nothing") {
  RestingPair pair;
  Replica* leader = &pair.elect(1);
  Replica& same_part = pair.elect(1 + ClosedTsSideTransport::parts);
  pair.rounds.rests(*leader);
  auto answer = pair.send_round(10s);
  SUBCASE("the follower is awake") { answer.own[1] = 0; }
  SUBCASE("it is of an earlier release") { answer.withholds_votes = false; }
  SUBCASE("the round was about another range") {
    leader = &same_part;
    pair.rounds.rests(same_part);
  }
  SUBCASE("the leader has asked it to take over") { REQUIRE(leader->raft().transfer(RestingPair::partner, pair.turn.now)); }
  pair.hear(answer);
  CHECK_FALSE(pair.rounds.renew(*leader));
  CHECK_FALSE(leader->lease_valid());
}

TEST_CASE("L5: a follower neither votes nor campaigns for an election timeout after its store has confirmed a round") {
  RestingPair pair;
  Replica& follower = pair.member(1);
  const Term term = follower.term().next();
  pair.receive(follower, term, proto::Heartbeat{});
  follower.sleep();
  pair.rounds.rests(follower);
  const Instant asleep = pair.turn.now, confirmed = pair.turn.now += 10s;
  for (const uint64_t number : {1, 2}) pair.hear({number, pair.outbox.rest_round(RestingPair::other).own, {}, 0, 0, {}});
  pair.rounds.wakes(follower);
  follower.wake();
  follower.raft().backdate_timer(asleep);
  CHECK(follower.raft().next_deadline() >= confirmed + 1s);
  for (const Duration after : {999ms, 1000ms}) {
    pair.turn.now = confirmed + after;
    pair.receive(follower, term.next(), proto::RequestVote{.last = follower.raft().last()});
    CHECK((follower.term() > term) == (after == 1s));
  }
}

TEST_CASE("F11: a round closes a range that has quiesced since only if that had its lease") {
  for (const Duration pause : {100ms, 1000ms}) {
    RestingPair pair;
    pair.rounds.rests(pair.elect(1));
    Replica& late = pair.elect(1 + ClosedTsSideTransport::parts);
    pair.hear(pair.send_round());
    pair.hear(pair.send_round(pause));
    pair.rounds.rests(late);
    pair.hear(pair.send_round());
    CHECK(static_cast<bool>(pair.rounds.closed(late)) == (pause == 100ms));
    pair.send_round();
    CHECK(pair.rounds.closed(late));
  }
}
