// What ranges do about a store that has returned to an earlier state of its disk (N8).
#include <doctest/doctest.h>

#include <algorithm>

#include "unit/range/split_group.hpp"

using namespace ddb;
using namespace ddb::range::test;
using namespace std::chrono_literals;

TEST_CASE("N8: a store that has forgotten the right half of a merge copies the merged range") {
  SplitGroup group;
  group.put(left, "m", "old");
  group.split(left, "k", right);
  group.run(300ms);
  const size_t victim = others(group.index_of(group.leader_of(left)))[0];
  group.flush(victim);
  const auto durable = group[victim].durable;
  const auto log = group[victim].log;

  group.put(right, "m", "new");
  const auto kept = group.leader_of(left).replica(left)->descriptor(),
             taken = group.leader_of(right).replica(right)->descriptor();
  group.ask<proto::Done>(group.leader_of(right), right,
                         proto::MergeRequest{"k", taken.epoch, proto::Freeze{left, kept.epoch, kept.span.start}});
  group.run_until([&] {
    return std::ranges::all_of(group.nodes, [](const Node& node) { return node.replica(right)->status().holds_freeze; });
  });
  const auto frozen = group[victim].replica(right)->status();
  const proto::Absorb absorb{right, frozen.descriptor.epoch, frozen.frozen->index, frozen.frozen->term};
  group.ask<proto::SplitReply>(group.leader_of(left), left, proto::MergeRequest{kept.span.start, kept.epoch, absorb});
  group.run(1s);
  for (const size_t other : others(victim)) group.flush(other);

  group.crash(victim);
  group[victim].durable = durable;
  group[victim].log = log;
  group.restart(victim);
  group.run_until([&] { return group[victim].replica(right) == nullptr && !group[victim].replica(left)->installing(); });
  group.run(1s);
  CHECK(group[victim].core->is_from_old_image());
  CHECK(group[victim].replica(left)->status().hash == group.leader_of(left).replica(left)->status().hash);
  CHECK(group[victim].rows_in({"k", ""}) == 2);
  group.crash(others(victim)[0]);
  group.put(left, "m", "newest");
  CHECK(group.get(left, "m") == "newest");
}

TEST_CASE("L6: a write whose quorum needs a member that has lost entries is not said to wait for a disk") {
  SplitGroup group;
  Node& leader = group.leader_of(left);
  const auto [victim, third] = others(group.index_of(leader));
  group.flush(victim);
  const auto durable = group[victim].durable;
  const auto log = group[victim].log;
  group.put(left, "a", "1");
  group.crash(third);
  group.crash(victim);
  group[victim].durable = durable;
  group[victim].log = log;
  group.restart(victim);

  const Timestamp ts = group.next_timestamp();
  group.send(leader, left, proto::CommitRequest{{ts, group.next_timestamp()}, ts, {{env::WriteKind::put, "a", "2"}}, {}});
  size_t notices = 0;
  for (int i = 0; i < 40; ++i) {
    group.run(100ms);
    for (const auto& [node, requests] : leader.core->disk_waiters()) notices += requests.size();
  }
  CHECK(notices == 0);
  CHECK_FALSE(leader.leads(left));
}
