// Quiescence groups (Q1-Q3, L4), and what a quorum's word is worth without the store's lease (D5).
#include <doctest/doctest.h>

#include "unit/replica/parts.hpp"
#include "unit/replica/store_group.hpp"

using namespace ddb;
using namespace ddb::replica;
using namespace std::chrono_literals;
using ddb::replica::test::StoreGroup;

namespace {

/// A group that has elected its leader and gone quiesced.
size_t put_to_sleep(StoreGroup& group) {
  group.run(5s);
  const auto leader = group.leader();
  REQUIRE(leader);
  REQUIRE(group.quiesced() == StoreGroup::count);
  return *leader;
}

size_t answers(const StoreGroup& group, size_t member, BytesView what) {
  size_t n = 0;
  for (const auto& [body, number] : group.members[member].replies) n += body == what;
  return n;
}

bool is_rest(const proto::PeerMessage& message) { return std::holds_alternative<proto::Rest>(message.body); }

}  // namespace

TEST_CASE("an idle group costs no message and next to no tick (Q1, Q2)") {
  StoreGroup group{200};
  put_to_sleep(group);
  group.run(20s);  // paced elections come to their end (Q3)
  for (uint64_t range = 1; range <= 200; ++range) CHECK(group.quiesced(RangeId{range}) == 3);
  group.messages = 0;
  for (auto& member : group.members) member.ticks = 0;
  group.run(10s);
  CHECK(group.messages == 0);
  for (const auto& member : group.members) CHECK(member.ticks <= 40);
}

TEST_CASE("a request wakes a quiesced group of the oracle, which has no lease until it has asked its quorum (L4)") {
  StoreGroup group;
  const size_t leader = put_to_sleep(group);
  CHECK_FALSE(group.replica(leader).lease_valid());
  group.request(leader, 1);
  group.run(20ms);
  CHECK(answers(group, leader, "yes") == 1);
  group.run(100ms);
  CHECK(group.replica(leader).lease_valid());
  CHECK(group.quiesced() == 0);
  group.run(1s);
  CHECK(group.quiesced() == 3);
}

TEST_CASE("a follower that lacks something does not agree, and the leader goes on (Q1)") {
  StoreGroup group;
  const size_t leader = put_to_sleep(group);
  const size_t behind = (leader + 1) % 3;
  proto::Rest rest{group.replica(leader).term(), group.replica(leader).raft().last()};
  rest.last.index = rest.last.index.next();
  const auto& from = group.replica(leader);
  group.members[behind].store->peer({1,
                                     StoreId{100 + leader},
                                     StoreId{100 + behind},
                                     Incarnation{1},
                                     {{RangeId{1}, from.id(), ReplicaId{behind + 1}, {1, 1}, rest}}},
                                    group.now);
  CHECK_FALSE(group.replica(behind).quiesced());
  group.run(20ms);
  CHECK_FALSE(group.replica(leader).quiesced());
  group.run(2s);
  CHECK(group.leader() == leader);
  CHECK(group.quiesced() == 3);
}

TEST_CASE("a group rests without a member whose disk stalls, and that member catches up afterwards (Q1, SK13)") {
  StoreGroup group;
  const size_t leader = put_to_sleep(group);
  const size_t slow = (leader + 1) % 3;
  group.members[slow].disk_stalls = true;
  group.kill(leader);  // so that there is a new leader's entry, which the slow one cannot hold
  group.run(500ms);
  group.start(leader);
  group.run(10s);
  REQUIRE(group.leader());
  const LogIndex last = group.replica(*group.leader()).last();
  CHECK(group.quiesced() == 3);
  CHECK(group.replica(slow).reached() < last);
  group.members[slow].disk_stalls = false;
  group.run(15s);
  CHECK(group.replica(slow).reached() == last);
  CHECK(group.quiesced() == 3);
}

TEST_CASE("Q1: a group rests without a dead store, and goes on with it when it is back, in the same life too") {
  StoreGroup group{20};
  const size_t leader = put_to_sleep(group), gone = (leader + 1) % 3;
  group.run(10s);
  const auto resting = [&] {
    size_t count = 0;
    for (uint64_t range = 1; range <= 20; ++range) count += group.quiesced(RangeId{range}) == 3;
    return count;
  };
  REQUIRE(resting() == 20);
  for (const std::string how : {"dies", "is cut off", "stands still"}) {
    CAPTURE(how);
    if (how == "dies") group.kill(gone);
    else (how == "is cut off" ? group.cut_off : group.stopped) = gone;
    group.run(2s);
    group.members[leader].store->drain(group.now);  // other leaders, and an entry of each
    group.run(15s);
    for (uint64_t range = 1; range <= 20; ++range) {
      for (size_t i = 0; i < 3; ++i) CHECK((i == gone || group.replica(i, RangeId{range}).quiesced()));
    }
    group.cut_off = group.stopped = {};
    if (how == "dies") group.start(gone);
    group.run(15s);
    CHECK(resting() == 20);
    for (uint64_t range = 1; range <= 20; ++range)
      CHECK(group.replica(gone, RangeId{range}).raft().last() == group.replica(leader, RangeId{range}).raft().last());
  }
}

TEST_CASE("who was not told to rest finds a leader that leads, not an election (L4)") {
  StoreGroup group;
  const size_t leader = put_to_sleep(group);
  const Term term = group.replica(leader).term();
  const size_t deaf = (leader + 1) % 3;
  group.loses = [&](size_t, size_t to, const proto::PeerMessage& message) { return to == deaf && is_rest(message); };
  for (uint64_t i = 0; i < 20; ++i) {
    group.request(leader, i);
    group.run(4s);  // the group sleeps but for one, whose timer runs out
    REQUIRE(group.replica(leader).term() == term);
  }
  CHECK(answers(group, leader, "yes") == 20);
}

TEST_CASE("a quiesced leader that dies is followed by another within the usual time (Q2)") {
  StoreGroup group;
  const size_t dead = put_to_sleep(group);
  group.kill(dead);
  group.run(4s);
  const auto next = group.leader();
  REQUIRE(next);
  group.request(*next, 1);
  group.run(50ms);
  CHECK(answers(group, *next, "yes") == 1);
  // Back again, it is woken by the new leader and learns who that is (Q3).
  group.start(dead);
  group.run(3s);
  CHECK(group.replica(dead).leader() == group.replica(*next).id());
  CHECK(group.quiesced() == 3);
  CHECK(group.leader() == next);
}

TEST_CASE("a quiesced leader restarted faster than it is missed is noticed by its incarnation (Q2)") {
  StoreGroup group;
  const size_t leader = put_to_sleep(group);
  group.kill(leader);
  group.start(leader);
  group.run(5s);
  CHECK(group.leader());
  CHECK(group.quiesced() == 3);
}

TEST_CASE("a quiesced leader whose disk stalls says so, and hands over (Q2, A8)") {
  StoreGroup group{2};
  const size_t leader = put_to_sleep(group);
  group.members[leader].disk_stalls = true;
  group.members[leader].writing = group.members[leader].store->cover_batch(group.now);
  group.run(8s);
  const auto next = group.leader();
  REQUIRE(next);
  CHECK(*next != leader);
}

TEST_CASE("Q3: after a restart few replicas wake at a time") {
  StoreGroup group{100};
  put_to_sleep(group);
  group.run(20s);
  for (size_t i = 0; i < 3; ++i) group.kill(i);
  for (size_t i = 0; i < 3; ++i) group.start(i);
  const auto awake = [&](size_t i) {
    size_t n = 0;
    for (uint64_t range = 1; range <= 100; ++range) n += !group.replica(i, RangeId{range}).quiesced();
    return n;
  };
  CHECK(awake(0) == 0);
  group.run(StoreGroup::step);
  CHECK(awake(0) <= WakeQueue::wakes_per_tick);
  group.run(30s);
  for (uint64_t range = 1; range <= 100; ++range) {
    REQUIRE(group.leader(RangeId{range}));
    CHECK(group.quiesced(RangeId{range}) == 3);
  }
}

TEST_CASE("Q2: those who followed a store that is gone wake a few at a time, and at once if somebody asks for them") {
  StoreGroup group{200};
  put_to_sleep(group);
  group.run(20s);
  const size_t dead = *group.leader(), heir = (dead + 1) % 3;
  std::vector<RangeId> followed;
  for (uint64_t range = 1; range <= 200; ++range) {
    if (group.leader(RangeId{range}) == dead) followed.push_back(RangeId{range});
  }
  REQUIRE(followed.size() > WakeQueue::wakes_per_tick + 1);
  const auto awake = [&] {
    return static_cast<size_t>(
        std::ranges::count_if(followed, [&](RangeId range) { return !group.replica(heir, range).quiesced(); }));
  };
  group.kill(dead);
  for (int i = 0; i < 1000 && awake() == 0; ++i) group.run(StoreGroup::step);
  CHECK(awake() > 0);
  CHECK(awake() <= WakeQueue::wakes_per_tick);
  REQUIRE(group.replica(heir, followed.back()).quiesced());
  group.request(heir, 1, followed.back());
  CHECK_FALSE(group.replica(heir, followed.back()).quiesced());
  group.run(10s);
  for (const RangeId range : followed) CHECK(group.leader(range));
}

TEST_CASE("heartbeats go to the stores that have members of ranges here, and to no others (Q2)") {
  replica::test::Parts parts;
  const StoreId near{12}, far{13};
  parts.live(replica::test::Parts::range(1, "a", "b", {near}));
  Replica& shared = parts.live(replica::test::Parts::range(2, "b", "c", {near, far}));
  const auto told = [&] {
    parts.turn.now += 1s;
    parts.outbox.take_messages();
    parts.quiescence.tick();
    std::vector<StoreId> to;
    for (const auto& batch : parts.outbox.take_messages()) to.push_back(batch.to);
    std::ranges::sort(to);
    return to;
  };
  CHECK(told() == std::vector{near, far});
  parts.lifecycle.destroy(shared);
  CHECK(told() == std::vector{near});
}

TEST_CASE("after a restart of all, who led before does so again, without waiting for a timer (Q3)") {
  StoreGroup group{100};
  put_to_sleep(group);
  // Other leaders, because a restarted store draws the timeouts of the first elections again.
  while (group.members[0].store->drain(group.now) > 0) group.run(50ms);
  group.run(20s);
  std::map<uint64_t, std::optional<size_t>> before;
  for (uint64_t range = 1; range <= 100; ++range) before[range] = group.leader(RangeId{range});
  for (size_t i = 0; i < 3; ++i) group.kill(i);
  for (size_t i = 0; i < 3; ++i) group.start(i);
  group.run(1800ms);  // a timer runs out after 1 to 2 s, counted from waking
  size_t same = 0;
  for (uint64_t range = 1; range <= 100; ++range) {
    CHECK(group.leader(RangeId{range}));
    same += group.leader(RangeId{range}) == before[range];
  }
  CHECK(same > 90);  // others' timers may be that short
}

TEST_CASE("after a restart a requested replica wakes first (Q3)") {
  StoreGroup group{100};
  put_to_sleep(group);
  group.run(20s);
  for (size_t i = 0; i < 3; ++i) group.kill(i);
  for (size_t i = 0; i < 3; ++i) group.start(i);
  group.request(1, 1, RangeId{100});
  CHECK_FALSE(group.replica(1, RangeId{100}).quiesced());
}

TEST_CASE("a quorum's word is not passed on while the store's lease has run out (D5)") {
  StoreGroup group{1, true};
  group.run(5s);
  const auto leader = group.leader();
  REQUIRE(leader);
  group.request(*leader, 1);
  group.run(50ms);
  REQUIRE(answers(group, *leader, "yes") == 1);

  group.oracle_answers = false;
  group.run(std::chrono::milliseconds{proto::store_lease_ms} + 1s);
  group.request(*leader, 2);
  group.run(500ms);
  CHECK(group.leader() == leader);  // groups go on
  CHECK(group.members[*leader].replies.size() == 1);

  group.oracle_answers = true;
  group.run(1s);
  CHECK(answers(group, *leader, "yes") == 2);
}

TEST_CASE("Q5: a tick visits only those of many awake followers whose timers are due") {
  for (const uint64_t count : {20, 200}) {
    replica::test::Parts parts;
    for (uint64_t id = 1; id <= count; ++id)
      parts.quiescence.note_deadline(
          parts.live(replica::test::Parts::range(id, Bytes(id, 'a'), Bytes(id + 1, 'a'), {StoreId{12}})));
    const auto visits = [&] {
      size_t touched = 0;
      while (parts.replicas.next_touched() != nullptr) ++touched;
      return touched;
    };
    REQUIRE(visits() == count);
    parts.quiescence.tick();
    CHECK(visits() == 0);
    for (const Instant end = parts.turn.now + 1500ms; parts.turn.now <= end; parts.turn.now += 50ms) parts.quiescence.tick();
    CHECK(visits() == count);
  }
}

TEST_CASE("Q7: stores whose ticks are all late elect leaders") {
  StoreGroup group{100};
  const size_t dead = put_to_sleep(group);
  group.kill(dead);
  for (auto& member : group.members) member.pause = 800ms;
  group.run(30s);
  for (uint64_t range = 1; range <= 100; ++range) CHECK(group.leader(RangeId{range}));
}

TEST_CASE("Q7: an election is postponed only a few times") {
  replica::test::Parts parts;
  raft::Raft& member = parts.live(replica::test::Parts::range(1, "a", "b", {StoreId{12}})).raft();
  for (int ticks = 1; ticks <= 10; ++ticks) {
    CHECK(member.role() == raft::Role::follower);
    member.forgive(1s, parts.turn.now += 1s);
    member.tick(parts.turn.now);
  }
  CHECK(member.role() == raft::Role::pre_candidate);
}

TEST_CASE("Q2: quiesced followers of a silent store report no leader") {
  StoreGroup group{30};
  const size_t dead = put_to_sleep(group);
  Store& survivor = *group.members[(dead + 1) % 3].store;
  survivor.unreachable(StoreId{100 + dead}, group.now);
  const auto status = survivor.status();
  for (const auto& one : status.replicas) CHECK(!one.leader == (group.leader(one.descriptor.id) == dead));
}
