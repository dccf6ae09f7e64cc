// Stores that return to an earlier state of their disk (L6, L7, N8).
#include <doctest/doctest.h>

#include "unit/replica/store_group.hpp"

using namespace ddb;
using namespace ddb::replica;
using namespace std::chrono_literals;

namespace {

/// `head` leads every range. `victim` returns to its image.
struct ImagedGroup : replica::test::StoreGroup {
  static constexpr size_t head = 0, victim = 1, third = 2;

  explicit ImagedGroup(size_t ranges = 1) : StoreGroup{ranges} {
    run(5s);
    for (uint64_t id = 1; id <= ranges; ++id) lead(head, RangeId{id});
  }

  void ask(size_t i, BytesView body, RangeId range) { members[i].store->request({ConnectionId{1}, 1}, range, body, now); }
  void lead(size_t i, RangeId range = RangeId{1}) {
    if (leader(range) == i) return;
    ask(leader(range).value(), "try", range);
    run(100ms);
    ask(leader(range).value(), "lead " + std::to_string(i + 1), range);
    run(2s);
    REQUIRE(leader(range) == i);
  }
  /// Returns whether the entry was committed within two seconds, after which the group is quiesced.
  bool commit_row(RangeId range = RangeId{1}) {
    const auto at = leader(range);
    if (!at) return false;
    const LogIndex before = replica(*at, range).last();
    ask(*at, "write", range);
    run(2s);
    return replica(*at, range).reached() > before;
  }

  void take_image() {
    state = members[victim].state;
    log = members[victim].log;
  }
  void return_to_image() {
    kill(victim);
    members[victim].state = state;
    members[victim].log = log;
    start(victim);
  }
  bool has_noticed() const { return members[victim].store->is_from_old_image(); }
  bool has_caught_up() const { return replica(victim).reached() == replica(head).reached(); }

  ddb::test::MemoryState state;
  std::deque<proto::LogBatch> log;
};

const proto::AppendEntriesReply* refusal_in(const proto::PeerMessage& message) {
  const auto* raft = std::get_if<proto::RaftMessage>(&message.body);
  const auto* reply = raft != nullptr ? std::get_if<proto::AppendEntriesReply>(&raft->body) : nullptr;
  return reply != nullptr && reply->rejected ? reply : nullptr;
}

}  // namespace

TEST_CASE_FIXTURE(ImagedGroup, "L6: a quiesced follower that has lost entries catches up under its leader, and counts again") {
  take_image();
  REQUIRE(commit_row());
  REQUIRE(quiesced() == 3);
  const Term term = replica(head).term();
  return_to_image();
  run(3s);
  CHECK(has_noticed());
  CHECK(has_caught_up());
  CHECK(replica(head).term() == term);
  CHECK(quiesced() == 3);
  kill(third);
  CHECK(commit_row());
  kill(head);
  start(third);
  run(5s);
  CHECK(commit_row());
  run(30s);
  CHECK_FALSE(has_noticed());
}

TEST_CASE_FIXTURE(ImagedGroup, "L6: a member that has lost entries counts for nothing until the others hold them") {
  take_image();
  cut_off = third;
  REQUIRE(commit_row());
  const LogIndex committed = replica(head).reached();
  return_to_image();
  run(500ms);
  CHECK(replica(head).raft().is_fenced(replica(victim).id()));
  CHECK(replica(victim).last() < committed);
  run(3s);
  CHECK_FALSE(leader());
  cut_off.reset();
  run(5s);
  CHECK(commit_row());
  CHECK(has_caught_up());
}

TEST_CASE_FIXTURE(ImagedGroup, "L6: a late refusal fences nobody off") {
  std::optional<proto::PeerMessage> refusal;
  loses = [&](size_t from, size_t to, const proto::PeerMessage& message) {
    if (from == victim && refusal_in(message) != nullptr && !refusal) refusal = message;
    return to == victim && replica(third).reached() < initial_base.index.plus(5);
  };
  for (int i = 0; i < 5; ++i) REQUIRE(commit_row());
  REQUIRE(has_caught_up());
  REQUIRE(refusal);
  const LogIndex last = replica(head).last();
  members[head].store->peer({.cluster = 1,
                             .from = StoreId{100 + victim},
                             .to = StoreId{100 + head},
                             .incarnation = members[victim].incarnation,
                             .messages = {refusal.value()}},
                            now);
  CHECK_FALSE(replica(head).raft().is_fenced(replica(victim).id()));
  run(1s);
  CHECK(replica(head).last() == last);
  CHECK_FALSE(has_noticed());
}

TEST_CASE_FIXTURE(ImagedGroup, "L7: a member that has lost entries elects nobody who lacks them") {
  take_image();
  cut_off = third;
  REQUIRE(commit_row());
  const LogIndex committed = replica(head).reached();
  return_to_image();
  run(500ms);
  kill(head);
  cut_off.reset();
  run(40s);
  CHECK_FALSE(leader());
  CHECK(has_noticed());
  start(head);
  run(5s);
  for (size_t i = 0; i < count; ++i) CHECK(replica(i).reached() > committed);
}

TEST_CASE_FIXTURE(ImagedGroup, "L7: a heartbeat commits no entries that were replaced since the image") {
  lead(victim);
  cut_off = victim;
  for (int i = 0; i < 8; ++i) ask(victim, "write", RangeId{1});
  run(100ms);
  take_image();
  const proto::Base replaced = replica(victim).raft().last();
  run(4s);
  cut_off.reset();
  run(2s);
  const auto successor = leader().value();
  REQUIRE(replica(victim).last() < replaced.index);
  return_to_image();
  run(3s);
  CHECK(replica(victim).raft().last() == replica(successor).raft().last());
  CHECK(replica(victim).reached() == replica(successor).reached());
}

TEST_CASE_FIXTURE(ImagedGroup, "L7: a leader that ignores refusals, as earlier releases do, is deposed") {
  take_image();
  REQUIRE(commit_row());
  const Term term = replica(head).term();
  loses = [&](size_t from, size_t, const proto::PeerMessage& message) {
    return from == victim && refusal_in(message) != nullptr && std::get<proto::RaftMessage>(message.body).term == term;
  };
  return_to_image();
  run(10s);
  CHECK(replica(head).term() > term);
  CHECK(has_caught_up());
  CHECK_FALSE(replica(victim).raft().is_in_doubt());
}

TEST_CASE("N8: a loss in one range keeps the store from voting in another") {
  constexpr RangeId other{2};
  ImagedGroup group{2};
  group.take_image();
  group.cut_off = group.third;
  REQUIRE(group.commit_row());
  REQUIRE(group.commit_row(other));
  group.loses = [&](size_t from, size_t, const proto::PeerMessage& message) {
    return from == group.head && message.range == other;
  };
  group.return_to_image();
  group.run(500ms);
  group.kill(group.head);
  group.cut_off.reset();
  group.run(10s);
  CHECK_FALSE(group.leader(other));
}

TEST_CASE("N8: a replica in doubt wakes its quiesced leader") {
  constexpr RangeId other{2};
  ImagedGroup group{2};
  group.take_image();
  REQUIRE(group.commit_row());
  group.return_to_image();
  group.loses = [&](size_t, size_t to, const proto::PeerMessage& message) {
    return to == group.victim && message.range == other;
  };
  group.run(3s);
  REQUIRE(group.replica(group.victim, other).raft().is_in_doubt());
  group.loses = {};
  group.run(2s);
  CHECK_FALSE(group.replica(group.victim, other).raft().is_in_doubt());
  CHECK(group.quiesced(other) == 3);
}
