// Entries that wait for the next batch of their store (B5).
#include <doctest/doctest.h>

#include "replica/sealed.hpp"
#include "unit/replica/store_group.hpp"

using namespace ddb;
using namespace std::chrono_literals;

TEST_CASE("B5: a deferred entry shares the next batch of a busy store") {
  constexpr Duration hop = 100us;
  constexpr RangeId deferring{1};
  constexpr RangeId busy{2};
  replica::test::StoreGroup group{2};
  group.run(3s);
  const auto propose = [&](RangeId range, BytesView how) {
    group.members[group.leader(range).value()].store->request({replica::ConnectionId{1}, 1}, range, how, group.now);
    group.run(1ms, hop);
  };
  const size_t leader = group.leader(deferring).value();
  const auto is_applied = [&] {
    const raft::Raft& raft = group.replica(leader, deferring).raft();
    return raft.applied_index() == raft.last().index;
  };
  for (int i = 0; i < 40; ++i) propose(deferring, "write");

  SUBCASE("another range writes") {
    propose(deferring, "defer");
    CHECK_FALSE(is_applied());
    const BatchNumber before = group.members[leader].last_batch;
    propose(busy, "write");
    CHECK(group.members[leader].last_batch == before.next());
  }
  SUBCASE("no batch comes") {
    propose(deferring, "defer");
    CHECK_FALSE(is_applied());
    group.run(5ms, hop);
  }
  SUBCASE("a single transaction after a pause does not wait") {
    group.run(200ms);
    propose(deferring, "write");
    propose(deferring, "write");
    propose(deferring, "defer");
  }
  CHECK(is_applied());
}

TEST_CASE("W6: a flush carries no hard state that the log has yet to sync") {
  replica::test::StoreGroup group;
  group.run(std::chrono::seconds{7});
  const size_t leader = group.leader().value(), stalled = (leader + 1) % 3, successor = (leader + 2) % 3;
  const Term synced = group.replica(stalled).term();
  auto& member = group.members[stalled];
  member.disk_stalls = true;
  group.request(leader, 1);
  group.run(std::chrono::milliseconds{150});
  group.members[leader].store->request({replica::ConnectionId{1}, 2}, RangeId{1}, "lead " + std::to_string(successor + 1),
                                       group.now);
  group.run(std::chrono::milliseconds{500});
  REQUIRE(group.replica(stalled).term() > synced);

  env::WriteBatch records;
  (void)member.store->checkpoint(records);
  member.live.apply(records);
  const Bytes key = replica::record_key(RangeId{1});
  CHECK(replica::open_record<replica::ReplicaRecord>(key, member.live.get(env::Table::range, key).value())->hard.term == synced);
}
