// Full disks (A7): who leads then, who writes, and what those are spared who cannot.
#include "unit/replica/store_group.hpp"

using namespace ddb;
using namespace ddb::replica;
using namespace std::chrono_literals;
using ddb::replica::test::StoreGroup;

namespace {

void fill(StoreGroup& group, size_t store, Space left) { group.members[store].store->space(left, group.now); }

}  // namespace

TEST_CASE("A7: a store whose disk is nearly full hands over what it leads, at rest or not, and gets nothing back") {
  StoreGroup group{20};
  group.run(3s);
  const auto led_by = [&](size_t store) {
    size_t led = 0;
    for (size_t r = 1; r <= 20; ++r) led += group.leader(RangeId{r}) == store;
    return led;
  };
  const size_t first = *group.leader();
  REQUIRE(led_by(first) > 0);
  fill(group, first, Space::low);
  group.run(3s);
  CHECK(led_by(first) == 0);
  CHECK(led_by((first + 1) % 3) + led_by((first + 2) % 3) == 20);
  // The one that leads now is lost: the other one with room follows.
  const size_t second = *group.leader();
  group.kill(second);
  group.run(5s);
  CHECK(*group.leader() == 3 - first - second);
}

TEST_CASE("A7: who has no room leads all the same where nobody else can") {
  StoreGroup group;
  group.run(3s);
  const size_t first = *group.leader();
  for (size_t i = 0; i < 3; ++i) fill(group, i, Space::low);
  group.run(3s);
  CHECK(*group.leader() == first);  // nobody has more
  fill(group, (first + 1) % 3, Space::ample);
  group.run(3s);
  CHECK(*group.leader() == (first + 1) % 3);
  group.kill((first + 1) % 3);
  group.run(8s);
  CHECK(group.leader());
}

TEST_CASE("A7: clients' writes are taken while most disks have room, and else refused in words") {
  StoreGroup group;
  group.run(3s);
  const auto refusal = [&] { return group.replica(*group.leader()).no_room(); };
  CHECK_FALSE(refusal());
  fill(group, 1, Space::none);
  group.run(3s);
  CHECK_FALSE(refusal());
  fill(group, 2, Space::low);
  group.run(3s);
  REQUIRE(refusal());
  CHECK(refusal()->code == Code::store_full);
  CHECK(refusal()->message == "range 1 takes no writes: the disks of nodes 2 and 3 are nearly full");
  fill(group, 1, Space::ample);
  group.run(3s);
  CHECK_FALSE(refusal());
}

TEST_CASE("A11: deletions are taken until most disks are at the second mark, and all members get them") {
  StoreGroup group;
  group.run(3s);
  const size_t fullest = (*group.leader() + 1) % 3;
  for (size_t i = 0; i < 3; ++i) fill(group, i, i == fullest ? Space::none : Space::low);
  group.run(3s);
  const size_t leader = *group.leader();
  CHECK(group.replica(leader).no_room());
  CHECK_FALSE(group.replica(leader).no_room_to_delete());
  while (group.members[leader].store->drain(group.now) > 0) group.run(50ms);  // so there is an entry more
  group.run(2s);
  CHECK(group.replica(fullest).raft().last() == group.replica(*group.leader()).raft().last());
  for (size_t i = 0; i < 3; ++i) fill(group, i, Space::none);
  group.run(3s);
  CHECK(group.replica(*group.leader()).no_room_to_delete().value().code == Code::store_full);
}

TEST_CASE("A9: a checkpoint includes the one that was taken back") {
  const auto record = [](uint64_t applied) {
    ReplicaRecord one;
    one.applied.index = LogIndex{applied};
    return one;
  };
  Checkpoint earlier, later;
  earlier.records = {{RangeId{1}, record(5)}, {RangeId{2}, record(6)}};
  earlier.installed = {7};
  later.records = {{RangeId{2}, record(9)}, {RangeId{3}, record(1)}};
  later.include(earlier);
  CHECK(later.records == decltype(later.records){{RangeId{1}, record(5)}, {RangeId{2}, record(9)}, {RangeId{3}, record(1)}});
  CHECK(later.installed == std::vector<uint64_t>{7});
}

TEST_CASE("A7: past the second mark a member is sent nothing that the others can do without, and then gets all of it") {
  StoreGroup group;
  group.run(3s);
  const size_t full = (*group.leader() + 1) % 3;
  fill(group, full, Space::none);
  group.run(1s);
  const LogIndex before = group.replica(full).raft().last().index;
  size_t appends = 0;
  group.loses = [&](size_t, size_t to, const proto::PeerMessage& message) {
    const auto* raft = std::get_if<proto::RaftMessage>(&message.body);
    const auto* append = raft != nullptr ? std::get_if<proto::AppendEntries>(&raft->body) : nullptr;
    appends += to == full && append != nullptr && !append->entries.empty();
    return false;
  };
  const size_t leader = *group.leader();
  while (group.members[leader].store->drain(group.now) > 0) group.run(50ms);  // so there is an entry more
  group.run(2s);
  CHECK(*group.leader() == 3 - leader - full);
  CHECK(group.replica(*group.leader()).raft().last().index > before);
  CHECK(group.replica(full).raft().last().index.value <= before.value + 1);
  CHECK(appends <= 1);  // before any follower had answered the new leader
  fill(group, full, Space::ample);
  group.run(2s);
  CHECK(group.replica(full).raft().last() == group.replica(*group.leader()).raft().last());
}

TEST_CASE("A7: with most disks full to the brim there is a leader all the same, also after all were restarted") {
  StoreGroup group;
  group.run(3s);
  for (size_t i = 0; i < 3; ++i) group.kill(i);
  for (size_t i = 0; i < 3; ++i) {
    group.start(i);
    fill(group, i, Space::none);
  }
  group.run(8s);
  REQUIRE(group.leader());
  group.request(*group.leader(), 7);
  group.run(1s);
  REQUIRE(group.members[*group.leader()].replies.size() == 1);
  CHECK(group.members[*group.leader()].replies.front().first == "yes");
}
