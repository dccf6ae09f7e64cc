// A follower whose disk hangs: its leader does without it, and it catches up afterwards (SK10 to SK13, SK15).
#include <doctest/doctest.h>

#include "replica/flow_control.hpp"
#include "unit/range/split_group.hpp"

using namespace ddb;
using namespace ddb::range::test;
using namespace std::chrono_literals;

namespace {

struct LaggardGroup : SplitGroup {
  LaggardGroup() {
    heartbeats = true;
    for (Node& node : nodes) {
      node.truncation.keep_bytes_active = 1 << 20;
      node.options.log_bytes_max = 8 << 10;
      node.start(now);
    }
    lead = index_of(leader_of(left));
    fast = others(lead)[0];
    slow = others(lead)[1];
    put(left, "a", "first");
    run(2s);
  }

  const replica::Replica& at(size_t i) { return *nodes[i].replica(left); }
  bool is_left_behind(size_t i) { return at(lead).laggards().is_left_behind(at(i).id()); }

  /// Begins a sync that lasts until end_sync().
  void begin_sync(size_t i) {
    nodes[i].disk_held = true;
    nodes[i].last_batch = nodes[i].log.emplace_back(nodes[i].core->cover_batch(now)).number;
  }
  void end_sync(size_t i) {
    nodes[i].disk_held = false;
    nodes[i].core->batch_synced(nodes[i].last_batch, now);
  }
  void hang() {
    begin_sync(slow);
    run(5s);
  }
  void write_kilobytes(int count) {
    for (int i = 0; i < count; ++i) put(left, "c", Bytes(1 << 10, 'x'));
  }
  void await_catching_up() {
    run_until([&] { return at(slow).status().hash == at(lead).status().hash; });
  }

  size_t lead = 0, fast = 0, slow = 0;
};

}  // namespace

TEST_CASE_FIXTURE(LaggardGroup, "SK10: writes wait for a slow follower only while a quorum needs it") {
  const auto awaited = [&] { return replica::awaited_lags(*nodes[lead].core, left, SIZE_MAX).size(); };
  begin_sync(slow);
  write_kilobytes(10);
  CHECK(awaited() == 1);
  run(5s);
  write_kilobytes(10);
  CHECK(awaited() == 0);
  crash(fast);
  run(2s);
  CHECK(awaited() == 1);
}

TEST_CASE_FIXTURE(LaggardGroup, "SK11: a slow follower pins no log, and gets one snapshot when it is healed or needed") {
  hang();
  for (int round = 0; round < 5; ++round) {
    write_kilobytes(100);
    flush(lead);
    CHECK(nodes[lead].core->log_bytes() < 24 << 10);
  }
  end_sync(slow);
  for (int round = 0; round < 20; ++round) {
    write_kilobytes(1);
    run(100ms);
  }
  REQUIRE(is_left_behind(slow));
  CHECK(nodes[slow].reserved == 0);
  SUBCASE("healed") {}
  SUBCASE("needed") {
    crash(fast);
    write_kilobytes(1);
    CHECK(nodes[slow].core->vitals().is_slow());
  }
  await_catching_up();
  CHECK(nodes[slow].reserved == 1);
}

TEST_CASE_FIXTURE(LaggardGroup, "SK11: a new learner on a slow store is not spared its first snapshot") {
  hang();
  const auto change = [&](proto::ChangeReplicasRequest request, size_t members) {
    request.conf = at(lead).descriptor().epoch.conf;
    run_until([&] {
      send(nodes[lead], left, request);
      return at(lead).descriptor().replicas.size() == members;
    });
  };
  change({.range = left, .start = {}, .remove = {at(slow).id()}}, 2);
  const ReplicaId learner = at(lead).descriptor().next_replica;
  change({.range = left, .start = {}, .add = {{{}, nodes[slow].self.store, nodes[slow].self.node, {}}}}, 3);
  run_until([&] { return at(lead).laggards().is_left_behind(learner); });
  CHECK(at(lead).laggards().spared().empty());
}

TEST_CASE_FIXTURE(LaggardGroup, "SK12: a store whose disk hangs keeps a bounded log") {
  hang();
  write_kilobytes(50);
  CHECK(nodes[slow].core->log_bytes() < 12 << 10);
  end_sync(slow);
  await_catching_up();
}

TEST_CASE_FIXTURE(LaggardGroup, "SK13: a range is quiesced without a slow follower, and wakes when that is healed") {
  hang();
  write_kilobytes(100);
  const Timestamp written = put(left, "a", "second");
  flush(lead);
  timestamp += Timestamp::of(10'000, 0).value;
  run(2s);
  for (const size_t i : {lead, fast, slow}) CHECK(at(i).quiesced());
  CHECK(at(fast).closed() > written);
  CHECK(at(slow).closed() < written);
  end_sync(slow);
  await_catching_up();
}

TEST_CASE_FIXTURE(LaggardGroup, "SK15: a commit that waits for a disk is reported early, with the node of that disk") {
  NodeId expected;
  SUBCASE("the leader's") { begin_sync(lead); }
  SUBCASE("a follower's") {
    crash(fast);
    run(2s);
    begin_sync(slow);
    expected = nodes[slow].self.node;
  }
  const Timestamp ts = next_timestamp();
  send(nodes[lead], left, proto::CommitRequest{{ts, next_timestamp()}, ts, {{env::WriteKind::put, "b", "waits"}}, {}});
  run(100ms);
  CHECK(nodes[lead].core->disk_waiters()[expected].empty());
  run(600ms);
  CHECK(nodes[lead].core->disk_waiters()[expected].size() == 1);
}
