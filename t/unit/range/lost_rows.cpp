// A disk that has lost rows of a range, while it was split or merged (H4).
#include <doctest/doctest.h>

#include "env/span.hpp"
#include "replica/sealed.hpp"
#include "unit/range/split_group.hpp"

using namespace ddb;
using namespace ddb::range::test;

namespace {

/// As server/mend_store.cpp leaves the state of a node that is down.
void lose_rows(Node& node, RangeId range) {
  const Bytes key = replica::record_key(range);
  auto record = *replica::open_record<replica::ReplicaRecord>(key, *node.durable.get(env::Table::range, key));
  REQUIRE(replica::await_rows(record));
  node.durable[env::Table::range][key] = replica::seal_record(key, record);
  const auto rows = mvcc::stored_span(record.descriptor.span);
  std::erase_if(node.durable[env::Table::data], [&](const auto& row) { return env::bounds(rows).contains(row.first); });
}

struct LossGroup : SplitGroup {
  LossGroup() {
    for (const char* key : {"a", "b", "k", "m", "p"}) put(left, key, key);
    for (size_t i = 0; i < 3; ++i) flush(i);
  }
  size_t follower_of(RangeId range) { return others(index_of(leader_of(range)))[0]; }
  bool is_whole(size_t i, RangeId range) {
    const auto* replica = nodes[i].replica(range);
    return replica != nullptr && replica->initialised() && !replica->installing();
  }
  void flush_all() {
    for (size_t i = 0; i < 3; ++i) flush(i);
  }
};

}  // namespace

TEST_CASE("H4: rows are lost below a split that only the log has: the right half's log is kept, and counts") {
  LossGroup group;
  const size_t victim = group.follower_of(left);
  Node& node = group[victim];
  node.flush_held = true;
  group.split(left, "k", right);
  group.put(right, "z", "acknowledged");
  group.run_until([&] { return node.replica(right)->raft().last() == group.leader_of(right).replica(right)->raft().last(); });
  const LogIndex last = node.replica(right)->raft().last().index;
  group.crash(victim);
  lose_rows(node, left);
  group.restart(victim);
  node.flush_held = false;
  REQUIRE(node.core);
  REQUIRE(node.replica(right) != nullptr);
  CHECK(node.replica(right)->raft().last().index == last);
  CHECK(node.replica(right)->awaits_rows());
  group.run_until([&] {
    group.flush_all();
    return group.is_whole(victim, left) && group.is_whole(victim, right);
  });
  group.run_until([&] { return node.rows_in({}) == 6; });
  CHECK(group.get(right, "z") == "acknowledged");
}

TEST_CASE("H4: a right half that has lost its rows is taken in, and the left half gets all of them from its leader") {
  LossGroup group;
  group.split(left, "k", right);
  group.run(std::chrono::milliseconds{300});
  group.flush_all();
  const auto descriptor = [&](RangeId range) { return group.leader_of(range).replica(range)->descriptor(); };
  const auto l = descriptor(left), r = descriptor(right);
  group.ask<proto::Done>(group.leader_of(right), right,
                         proto::MergeRequest{r.span.start, r.epoch, proto::Freeze{l.id, l.epoch, {}}});
  group.run_until([&] {
    return std::ranges::all_of(group.nodes, [](const Node& node) { return node.replica(right)->status().holds_freeze; });
  });
  const size_t victim = group.follower_of(left);
  Node& node = group[victim];
  const auto status = node.replica(right)->status();
  group.flush(victim);
  group.crash(victim);
  lose_rows(node, right);
  group.ask<proto::SplitReply>(
      group.leader_of(left), left,
      proto::MergeRequest{"", l.epoch, proto::Absorb{right, r.epoch, status.frozen->index, status.frozen->term}});
  group.restart(victim);
  REQUIRE(node.core);
  group.run_until([&] {
    group.flush_all();
    return node.replica(right) == nullptr && group.is_whole(victim, left);
  });
  CHECK(node.replica(left)->descriptor().span == env::KeySpan{});
  group.run_until([&] { return node.rows_in({}) == 5; });
}
