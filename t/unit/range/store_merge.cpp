// What a merge means for the stores it happens on, whoever is lost on the way (M1, M2, M3, A5, C4, D4, I4).
#include <doctest/doctest.h>

#include <ranges>

#include "unit/range/split_group.hpp"

using namespace ddb;
using namespace ddb::range::test;

namespace {

/// Two ranges that meet at "k", with rows in both.
struct MergeGroup : SplitGroup {
  /// Both are on the first three.
  explicit MergeGroup(size_t count = 3) : SplitGroup{count} {
    for (const char* key : {"a", "b", "k", "m", "p"}) put(left, key, key);
    split(left, "k", right);
    run(std::chrono::milliseconds{300});
  }

  proto::RangeDescriptor descriptor(RangeId range) { return leader_of(range).replica(range)->descriptor(); }
  proto::MergeRequest to_freeze() {
    const auto l = descriptor(left), r = descriptor(right);
    return {r.span.start, r.epoch, proto::Freeze{l.id, l.epoch, l.span.start}};
  }
  void freeze() { ask<proto::Done>(leader_of(right), right, to_freeze()); }
  bool all_hold() {
    return std::ranges::all_of(nodes | std::views::take(3), [](const Node& node) {
      return node.core && node.replica(right) != nullptr && node.replica(right)->status().holds_freeze;
    });
  }
  proto::MergeRequest to_absorb() {
    run_until([&] { return all_hold(); });
    const auto status = nodes[0].replica(right)->status();
    const auto l = descriptor(left);
    return {l.span.start, l.epoch, proto::Absorb{right, status.descriptor.epoch, status.frozen->index, status.frozen->term}};
  }
  proto::RangeDescriptor merge() {
    freeze();
    return ask<proto::SplitReply>(leader_of(left), left, to_absorb()).range;
  }
  proto::RangeDescriptor fence() { return ask<proto::SplitReply>(leader_of(left), left, proto::MergeRequest{"", {}, proto::Fence{}}).range; }
  proto::MergeRequest to_unfreeze(const proto::RangeDescriptor& evidence) {
    const auto r = descriptor(right);
    return {r.span.start, r.epoch, proto::Unfreeze{evidence}};
  }
  void undo() {
    const auto evidence = fence();
    ask<proto::SplitReply>(leader_of(right), right, to_unfreeze(evidence));
  }
  bool gone(size_t i) { return nodes[i].replica(right) == nullptr; }
  bool is_whole(size_t i) { return gone(i) && nodes[i].replica(left)->descriptor().span.end.empty(); }
  void wait_until_whole() {
    run_until([&] { return is_whole(0) && is_whole(1) && is_whole(2); });
  }
  /// All rows, by whoever has them.
  void check_rows() {
    for (const char* key : {"a", "b", "k", "m", "p"}) {
      const bool merged = descriptor(left).span.end.empty();
      CHECK(get(merged || BytesView{key} < "k" ? left : right, key) == key);
    }
  }
  void check_states_agree() {
    run_until([&] {
      return std::ranges::all_of(nodes, [&](const Node& node) {
        return node.replica(left)->raft().applied_index() == nodes[0].replica(left)->raft().applied_index();
      });
    });
    for (const auto& node : nodes) {
      CHECK(node.replica(left)->status().hash == nodes[0].replica(left)->status().hash);
      CHECK(node.replica(left)->status().rows == nodes[0].replica(left)->status().rows);
    }
  }
};

}  // namespace

TEST_CASE("M2, D1: the right half becomes part of the left, on every store, and no row moves") {
  MergeGroup group;
  group.ask<proto::SplitReply>(group.leader_of(right), right, proto::MergeRequest{"k", {}, proto::Fence{}});
  const auto l = group.descriptor(left), r = group.descriptor(right);
  REQUIRE(r.epoch.split > l.epoch.split);
  const auto merged = group.merge();
  CHECK(merged.id == left);
  CHECK(merged.span == env::KeySpan{});
  CHECK(merged.epoch.split == std::max(l.epoch.split, r.epoch.split) + 1);
  CHECK(merged.replicas == l.replicas);
  group.wait_until_whole();
  group.check_rows();
  group.put(left, "m", "new");
  CHECK(group.get(left, "m") == "new");
  CHECK(group[0].replica(left)->status().rows == 5);
  group.check_states_agree();
}

TEST_CASE("T6: tentative versions of the right half can still be aborted after a merge") {
  MergeGroup group;
  const Timestamp ts = group.next_timestamp();
  proto::PrepareRequest large{{ts, ts}, "z", ts, {{env::WriteKind::put, "m", "never"}}, {}, proto::RecordKind::none, {}};
  large.large = true;
  for (size_t i = 0; i < group[0].data.tentative.keys_min; ++i) large.writes.push_back({env::WriteKind::put, "n" + std::to_string(10'000 + i), ""});
  REQUIRE(group.ask<proto::PrepareReply>(group.leader_of(right), right, large).tentative);
  group.merge();
  group.wait_until_whole();
  group.ask<proto::Done>(group.leader_of(left), left, proto::ResolveRequest{large.attempt, std::nullopt, {"m"}});
  CHECK(group.get(left, "m") == "m");
}

TEST_CASE("M1: a frozen range serves nobody; who was on his way is sent on, and told of the left half once that has the keys") {
  MergeGroup group;
  Node& leader = group.leader_of(right);
  group.freeze();
  const auto read = [&] { return proto::ReadRequest{group.next_timestamp(), {"m"}, {}, false, 0, 0}; };
  const auto commit = [&] {
    const Timestamp ts = group.next_timestamp();
    return proto::CommitRequest{{ts, ts}, ts, {{env::WriteKind::put, "m", "lost"}}, {}};
  };
  CHECK(group.ask<proto::Redirect>(leader, right, read()).descriptors.at(0).id == right);
  CHECK_FALSE(group.ask<proto::Redirect>(leader, right, commit()).in_doubt);
  group.ask<proto::SplitReply>(group.leader_of(left), left, group.to_absorb());
  group.wait_until_whole();
  const auto told = group.ask<proto::Redirect>(leader, right, read());
  REQUIRE(told.descriptors.size() == 1);
  CHECK(told.descriptors[0].id == left);
  CHECK(group.get(left, "m") == "m");
}

TEST_CASE("M2: the floor of both halves is above what was read in the right one, though another led it") {
  MergeGroup group;
  const Timestamp read_at{group.timestamp += 1'000'000};
  group.timestamp = read_at.value + 10;
  CHECK(group.ask<proto::ReadReply>(group.leader_of(right), right, proto::ReadRequest{read_at, {"m"}, {}, false, 0, 0}).values[0] == "m");
  group.merge();
  const Timestamp below{read_at.value - 5};
  const proto::CommitRequest late{{below, below}, below, {{env::WriteKind::put, "m", "late"}}, {}};
  CHECK(group.ask<Error>(group.leader_of(left), left, late).code == Code::conflict);
}

TEST_CASE("who drives a merge dies at each step, with late duplicates of all he said: one outcome") {
  for (const int steps : {0, 1, 2, 3, 4, 5}) {
    for (const bool undone : {false, true}) {
      CAPTURE(steps);
      CAPTURE(undone);
      MergeGroup group;
      const auto freeze = group.to_freeze();
      std::optional<proto::MergeRequest> absorb, unfreeze;
      if (steps >= 1) group.ask<proto::Done>(group.leader_of(right), right, freeze);
      if (steps >= 2) absorb = group.to_absorb();
      if (steps >= 3 && !undone) group.send(group.leader_of(left), left, *absorb);
      if (undone) {
        const auto evidence = group.fence();
        unfreeze = group.to_unfreeze(evidence);
        if (steps >= 4) group.ask<proto::SplitReply>(group.leader_of(right), right, *unfreeze);
      }
      group.run(std::chrono::milliseconds{300});
      CHECK(group.is_whole(0) == (steps >= 3 && !undone));
      // All of it once more, in any order; what was on its way arrives.
      for (const auto& request : {absorb, unfreeze, std::optional{freeze}, absorb}) {
        if (!request) continue;
        for (auto& node : group.nodes) {
          for (const RangeId range : {left, right}) group.send(node, range, *request);
        }
        group.run(std::chrono::milliseconds{200});
      }
      const bool merged = absorb && !undone;
      CHECK(group.is_whole(0) == merged);
      if (!merged) {  // another one takes over
        group.undo();
        CHECK(group.get(right, "m") == "m");
        group.put(right, "q", "new");
        group.merge();
      }
      group.wait_until_whole();
      group.check_rows();
      group.check_states_agree();
    }
  }
}

TEST_CASE("a replica is down: nothing is merged without it; undone, both halves serve") {
  MergeGroup group;
  const size_t down = others(group.index_of(group.leader_of(right)))[0];
  group.crash(down);
  group.leader_of(left);
  group.freeze();
  group.run(std::chrono::seconds{3});
  CHECK_FALSE(group.all_hold());
  const auto without = group.fence();
  CHECK(without.span.end == "k");
  group.ask<proto::SplitReply>(group.leader_of(right), right, group.to_unfreeze(without));
  group.put(right, "m", "m");
  group.put(left, "a", "a");
  group.check_rows();
  group.restart(down);
  REQUIRE_FALSE(group[down].failure);
  group.run_until([&] { return !group[down].replica(right)->status().frozen; });
  group.merge();
  group.wait_until_whole();
  group.check_rows();
}

TEST_CASE("M3: UNFREEZE takes the word of the left half alone, of a later epoch") {
  MergeGroup group;
  const auto before = group.descriptor(left);
  group.freeze();
  CHECK(group.ask<Error>(group.leader_of(right), right, group.to_unfreeze(before)).code == Code::refused);
  auto whole = before;
  whole.span.end = {};
  whole.epoch.split += 2;
  CHECK(group.ask<Error>(group.leader_of(right), right, group.to_unfreeze(whole)).code == Code::refused);
  const auto absorb = group.to_absorb();
  group.undo();
  // COMMIT comes too late.
  CHECK(group.ask<Error>(group.leader_of(left), left, absorb).code == Code::conflict);
  group.check_rows();
}

TEST_CASE("M3: a range that stays frozen asks for somebody who sees to it") {
  MergeGroup group;
  group.freeze();
  Node& leader = group.leader_of(right);
  group.run(std::chrono::seconds{5});
  CHECK(leader.orphans.empty());
  group.run(std::chrono::seconds{10});
  REQUIRE_FALSE(leader.orphans.empty());
  CHECK(leader.orphans.front() == proto::Locked{{{}, Timestamp{right.value}}, "", {"k"}});
}

TEST_CASE("C4: the left half lags behind the merge: the right one is kept until it gets there") {
  MergeGroup group;
  const size_t lead = group.index_of(group.leader_of(left));
  const size_t slow = others(lead)[1];
  group.freeze();
  const auto absorb = group.to_absorb();
  group.filter = [slow](size_t, size_t to, const auto& message) { return to != slow || message.range != left; };
  group.ask<proto::SplitReply>(group.leader_of(left), left, absorb);
  group.run(std::chrono::seconds{5});
  for (const auto& [key, entry] : group.meta) CHECK(key != Bytes{proto::range_prefix} + proto::meta_id(right.value));  // D4
  CHECK_FALSE(group.gone(slow));
  CHECK(group[slow].replica(right)->status().frozen);
  // What is split off there again is a range of its own: it must not take the place of what the left half still needs.
  group.split(left, "k", RangeId{9});
  group.run(std::chrono::seconds{5});
  for (size_t i = 0; i < 3; ++i) group.flush(i);
  group.run(std::chrono::seconds{5});
  CHECK_FALSE(group.gone(slow));
  group.crash(slow);
  group.restart(slow);
  REQUIRE_FALSE(group[slow].failure);
  group.heal();
  group.run_until([&] { return group.gone(slow) && group[slow].replica(RangeId{9}) != nullptr && group[slow].replica(RangeId{9})->initialised(); });
  CHECK(group.get(RangeId{9}, "m") == "m");
}

TEST_CASE("C4: a learner slept through its removal, from a range that was merged away since: it asks who has its keys, and goes") {
  MergeGroup group{4};
  const auto change = [&](auto step) {
    proto::ChangeReplicasRequest request{right, "k", group.descriptor(right).epoch.conf};
    step(request);
    group.ask<proto::ChangeReplicasReply>(group.leader_of(right), right, request);
    group.run_until([&] { return group.leader(right) != nullptr && proto::is_settled(group.descriptor(right)); });
  };
  change([&](auto& request) { request.add = {{{}, group[3].self.store, group[3].self.node, {}}}; });
  group.run_until([&] { return group[3].rows_in({}) == 3 && !group[3].replica(right)->installing(); });
  group.flush(3);
  group.crash(3);
  change([&](auto& request) { request.remove = {group.descriptor(right).replicas.back().id}; });
  group.merge();
  group.wait_until_whole();
  group.restart(3);
  REQUIRE_FALSE(group[3].failure);
  group.run_until([&] { return group.gone(3) && group[3].rows_in({}) == 0; });
  group.check_rows();
}

TEST_CASE("I4: the left half catches up by a snapshot from after the merge: the right one dies in the switch") {
  for (const bool split_since : {false, true}) {
    MergeGroup group;
    const size_t lead = group.index_of(group.leader_of(left));
    const size_t slow = others(lead)[1];
    group.freeze();
    const auto absorb = group.to_absorb();
    group.isolate(slow);
    group.ask<proto::SplitReply>(group.leader_of(left), left, absorb);
    if (split_since) group.split(left, "n", RangeId{9});  // where nobody has ever begun
    const Bytes big(1 << 10, 'x');
    for (int i = 0; i < 40; ++i) group.put(left, "l", big);
    for (size_t i = 0; i < 3; ++i) group.flush(i);
    group.put(left, "l", "new");
    group.run(std::chrono::seconds{1});
    for (size_t i = 0; i < 3; ++i) group.flush(i);
    REQUIRE(group[lead].replica(left)->raft().base().index > group[slow].replica(left)->raft().last().index);
    group.heal();
    const auto whole = group.descriptor(left);
    group.run_until([&] {
      const auto* last = split_since ? group[slow].replica(RangeId{9}) : group[slow].replica(left);
      return group.gone(slow) && group[slow].replica(left)->descriptor() == whole && last != nullptr && last->initialised() && !last->installing();
    });
    group.check_states_agree();
    CHECK(group[slow].rows_in({}) == group[lead].rows_in({}));
    // Once more after a crash.
    group.flush(slow);
    group.crash(slow);
    group.restart(slow);
    REQUIRE_FALSE(group[slow].failure);
    CHECK(group.gone(slow));
  }
}

TEST_CASE("A5: a crash anywhere in a merge, or before the flush that holds it: the store starts, and gets there") {
  for (const bool flushed_between : {false, true}) {
    MergeGroup group;
    group.freeze();
    const auto absorb = group.to_absorb();
    std::array<size_t, 3> held{};
    for (size_t i = 0; i < 3; ++i) {
      if (flushed_between) group.flush(i);
      held[i] = group[i].log.size();
    }
    group.ask<proto::SplitReply>(group.leader_of(left), left, absorb);
    group.put(left, "m", "m");
    group.wait_until_whole();
    for (size_t i = 0; i < 3; ++i) {
      group.crash(i);
      const auto whole = group[i].log;
      for (size_t kept = whole.size(); kept >= held[i]; --kept) {
        group[i].log.assign(whole.begin(), whole.begin() + static_cast<std::ptrdiff_t>(kept));
        group.restart(i);
        REQUIRE_FALSE(group[i].failure);
        CHECK(group[i].replica(left)->initialised());
        group.crash(i);
      }
      group[i].log = whole;
      group.restart(i);
      REQUIRE_FALSE(group[i].failure);
    }
    group.wait_until_whole();
    group.check_rows();
    group.check_states_agree();
  }
}

TEST_CASE("M2: FREEZE is held by a store once no crash of it can undo that") {
  MergeGroup group;
  group.freeze();
  group.run_until([&] { return group.all_hold(); });
  for (size_t i = 0; i < 3; ++i) group.crash(i);
  for (size_t i = 0; i < 3; ++i) {
    group.restart(i);
    REQUIRE_FALSE(group[i].failure);
    CHECK(group[i].replica(right)->status().frozen);  // at once: before any leader says what is committed
    CHECK(group[i].replica(right)->status().holds_freeze);
  }
}

TEST_CASE("a range is split and merged again and again: its sums and counts stay those of its rows") {
  MergeGroup group;
  group.merge();
  for (uint64_t id = 10; id < 14; ++id) {
    group.wait_until_whole();
    group.split(left, "k", RangeId{id});
    group.run(std::chrono::milliseconds{300});
    const auto l = group.descriptor(left), r = group.descriptor(RangeId{id});
    group.ask<proto::Done>(group.leader_of(RangeId{id}), RangeId{id}, proto::MergeRequest{"k", r.epoch, proto::Freeze{left, l.epoch, ""}});
    group.run(std::chrono::milliseconds{300});
    const auto frozen = *group[0].replica(RangeId{id})->status().frozen;
    group.ask<proto::SplitReply>(group.leader_of(left), left,
                                 proto::MergeRequest{"", l.epoch, proto::Absorb{RangeId{id}, r.epoch, frozen.index, frozen.term}});
  }
  group.wait_until_whole();
  CHECK(group[0].replica(left)->status().rows == 5);
  group.check_rows();
  group.check_states_agree();
}
