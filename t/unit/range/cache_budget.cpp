// The caches of all ranges of a store share one bound (OV13).
#include <doctest/doctest.h>

#include "unit/range/split_group.hpp"

namespace ddb::range::test {
namespace {

struct BudgetGroup : SplitGroup {
  BudgetGroup(uint64_t ranges, size_t bytes_max) : SplitGroup{3, ranges} {
    heartbeats = true;
    for (size_t i = 0; i < 3; ++i) {
      flush(i);
      nodes[i].options.cache_bytes_max = bytes_max;
      restart(i);
    }
    for (uint64_t id = 1; id <= ranges; ++id) leader_of(RangeId{id});
  }

  Bytes long_key(RangeId range, int number) {
    return nodes[0].replica(range)->descriptor().span.start + Bytes(300, 'k') + std::to_string(number);
  }
  /// Of the store that has most, by the replicas' own word.
  size_t cached() const {
    size_t most = 0;
    for (const Node& node : nodes) {
      size_t sum = 0;
      for (const auto& [range, replica] : node.core->replicas()) sum += replica->cache_bytes();
      REQUIRE(sum <= node.core->cache_bytes());
      most = std::max(most, sum);
    }
    return most;
  }
};

TEST_CASE("OV13: ten times the written ranges fit the same memory, of which idle ones give most back") {
  constexpr size_t bytes_max = 12 << 10;
  for (const uint64_t ranges : {3, 30}) {
    BudgetGroup group{ranges, bytes_max};
    for (RangeId range{1}; range.value <= ranges; range = range.next()) {
      for (int i = 0; i < 8; ++i) {
        group.put(range, group.long_key(range, i), "v");
        REQUIRE(group.get(range, group.long_key(range, i)) == "v");
        REQUIRE(group.cached() <= bytes_max);
      }
    }
    CHECK(group.cached() > bytes_max / 4);
    group.idle(std::chrono::seconds{130});
    CHECK(group.cached() <= bytes_max / 4);
  }
}

TEST_CASE("OV13: a leader that forgets everything at once still orders commits after reads, and finds conflicts") {
  BudgetGroup group{1, 0};
  group.put(left, "a", "1");
  const Timestamp begun = group.next_timestamp(), other = group.next_timestamp(), c0 = group.next_timestamp();
  CHECK(group.get(left, "k") == std::nullopt);
  const Timestamp read_at{group.timestamp};
  REQUIRE(group.cached() == 0);
  const proto::CommitRequest late{{begun, c0}, begun, {{env::WriteKind::put, "k", "2"}}, {}};
  CHECK(group.ask<proto::CommitReply>(group.leader_of(left), left, late).commit_ts > read_at);
  const proto::CommitRequest stale{{other, group.next_timestamp()}, other, {{env::WriteKind::put, "b", "3"}}, {{"j", "l"}}};
  CHECK(group.ask<Error>(group.leader_of(left), left, stale).code == Code::conflict);
}

TEST_CASE("OV13: ageing lowers no floor of a lock") {
  LockFloors floors;
  floors.raise("k", env::LockMode::update, Timestamp{7});
  floors.age();
  CHECK(floors.of("k").back() == Timestamp{7});
  CHECK_FALSE(floors.has_risen("other"));
  floors.age();
  CHECK(floors.of("k").back() == Timestamp{7});
  CHECK(floors.bytes() == 0);
}

}  // namespace
}  // namespace ddb::range::test
