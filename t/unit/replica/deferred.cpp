// Entries that wait for the next batch of their store (B5).
#include <doctest/doctest.h>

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
