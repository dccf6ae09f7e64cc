// Messages that arrive after a restart or an election, which the simulator seldom delays for long enough.
#include "unit/replica/parts.hpp"

using namespace ddb;
using namespace ddb::replica;
using ddb::replica::test::Parts;

TEST_CASE("A6: a store ignores an earlier incarnation of its peer") {
  Parts parts;
  const auto hears = [&](uint64_t incarnation) {
    return parts.quiescence.hears({1, StoreId{12}, Parts::self, Incarnation{incarnation}, {}});
  };
  CHECK(hears(2));
  CHECK_FALSE(hears(1));
  CHECK(hears(2));
  CHECK(hears(3));
}

TEST_CASE("L2: a leader ignores a timestamp that it asked for in an earlier term") {
  Parts parts;
  Replica& leader = parts.live(Parts::range(1, "a", "c"));
  const auto lead_and_ask = [&] {
    parts.turn.now += std::chrono::minutes{1};  // the lease of another leader is over
    leader.raft().campaign(parts.turn.now);
    parts.run(leader);
    REQUIRE(leader.leads());
    static_cast<MachineHost&>(leader).want_timestamp(1);
    return parts.asking_leadership;
  };
  const uint64_t earlier = lead_and_ask();
  leader.step({ReplicaId{2}, leader.id(), leader.raft().term().next(), proto::Heartbeat{}});
  parts.run(leader);
  REQUIRE_FALSE(leader.leads());
  const uint64_t later = lead_and_ask();
  leader.timestamp(earlier, 1, Timestamp{10});
  CHECK_FALSE(parts.delivered_timestamp);
  leader.timestamp(later, 1, Timestamp{20});
  CHECK(parts.delivered_timestamp == Timestamp{20});
}

TEST_CASE("F12: a replica that quiesces after its store has answered a round is not closed by that round") {
  constexpr StoreId leader{12};
  Parts parts;
  const auto quiesce = [&](const proto::RangeDescriptor& range) -> const Replica& {
    Replica& follower = parts.live(range);
    follower.step({ReplicaId{2}, follower.id(), follower.raft().term().next(), proto::Heartbeat{}});
    parts.run(follower);
    parts.rounds.rests(follower);
    return follower;
  };
  proto::RestRound round;
  const auto close_as_answered = [&](Timestamp closed) {
    round = {round.number + 1, parts.outbox.rest_round(leader).own, closed, ~uint64_t{0}, 0, {}};
    parts.rounds.hear(leader, round, parts.turn.now);
  };
  const Replica& early = quiesce(Parts::range(1, "a", "c", {leader}));
  close_as_answered({});
  close_as_answered(Timestamp{10});
  CHECK(parts.rounds.closed(early) == Timestamp{10});
  const Replica& late = quiesce(Parts::range(1 + ClosedTsSideTransport::parts, "c", "e", {leader}));
  close_as_answered(Timestamp{20});
  CHECK_FALSE(parts.rounds.closed(late));
  close_as_answered(Timestamp{30});
  CHECK(parts.rounds.closed(late) == Timestamp{30});
}
