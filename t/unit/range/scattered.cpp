// What requests cost when they are scattered over quiesced ranges (L5, Q4).
#include <doctest/doctest.h>

#include <array>
#include <set>

#include "unit/range/split_group.hpp"

using namespace ddb;
using namespace std::chrono_literals;

namespace {

/// Quiesced ranges on stores that count as crowded.
struct ScatteredGroup : range::test::SplitGroup {
  explicit ScatteredGroup(uint64_t ranges) : SplitGroup{3, ranges} {
    heartbeats = true;
    for (size_t i = 0; i < 3; ++i) {
      flush(i);
      crash(i);
      nodes[i].options.lingering_max = 0;
      nodes[i].data.timestamp_slack = 1s;
      restart(i);
    }
    run(6s);
    filter = [this](size_t, size_t, const proto::PeerMessage& message) {
      messages += message.range ? 1 : 0;
      return true;
    };
  }
  Bytes key_in(RangeId range) { return nodes[0].replica(range)->descriptor().span.start + "!"; }

  uint64_t messages = 0;  // between replicas
};

}  // namespace

TEST_CASE("Q4: a write to a quiesced range takes six messages and a read none") {
  for (const uint64_t ranges : {5, 50}) {
    ScatteredGroup group{ranges};
    for (RangeId range{1}; range.value <= ranges; range = range.next()) {
      const Timestamp ts = group.next_timestamp();
      const env::Write write{env::WriteKind::put, group.key_in(range), "new"};
      group.send(group.leader_of(range), range, proto::CommitRequest{{ts, group.next_timestamp()}, ts, {write}, {}});
    }
    group.settle();
    group.run(3s);
    CHECK(std::exchange(group.messages, 0) == 6 * ranges);
    for (RangeId range{1}; range.value <= ranges; range = range.next()) {
      CHECK(group.get(range, group.key_in(range)) == "new");
      for (const auto& node : group.nodes) {
        CHECK(node.replica(range)->quiesced());
        CHECK(node.replica(range)->reached() == group.leader_of(range).replica(range)->last());
      }
    }
    CHECK(group.messages == 0);
  }
}

TEST_CASE("Q8: one store trails behind scattered writes unless the quorum needs it") {
  constexpr uint64_t ranges = 150;
  for (const bool is_needed : {false, true}) {
    ScatteredGroup group{ranges};
    auto& leader = group.leader_of(RangeId{1});
    auto followers = range::test::others(group.index_of(leader));
    std::ranges::sort(followers);
    std::array<std::set<Instant>, 3> appends;  // when each store got some
    group.filter = [&](size_t, size_t to, const proto::PeerMessage& message) {
      const auto* raft = std::get_if<proto::RaftMessage>(&message.body);
      if (raft == nullptr || !std::holds_alternative<proto::AppendEntries>(raft->body)) return true;
      appends[to].insert(group.now);
      return !is_needed || to != followers[0];
    };
    std::vector<const replica::Replica*> written;
    for (RangeId range{1}; range.value <= ranges; range = range.next()) {
      if (!leader.leads(range)) continue;
      const Timestamp ts = group.next_timestamp();
      const env::Write write{env::WriteKind::put, group.key_in(range), "new"};
      group.send(leader, range, proto::CommitRequest{{ts, group.next_timestamp()}, ts, {write}, {}});
      group.settle();
      group.now += 1ms;
      leader.core->tick(group.now, 0);
      group.settle();
      written.push_back(leader.replica(range));
      if (written.size() > 6) CHECK(written.end()[-7]->reached() == written.end()[-7]->last());
    }
    REQUIRE(written.size() >= 40);
    if (!is_needed) CHECK(appends[followers[1]].size() + 10 < appends[followers[0]].size());
  }
}

TEST_CASE("F11: a range that wakes for each write is closed on all replicas") {
  constexpr RangeId range{1};
  ScatteredGroup group{1};
  const Timestamp first = group.put(range, "a", "1");
  group.timestamp += Timestamp::of(1000, 0).value;
  for (int i = 0; i < 10; ++i) {
    group.put(range, "a", "2");
    group.run(80ms);
  }
  for (const auto& node : group.nodes) CHECK(node.replica(range)->closed() >= first);
}

TEST_CASE("L5: a quiesced leader with broken links has lost its lease before another one is elected") {
  constexpr RangeId range{1};
  for (const bool hears : {false, true}) {
    ScatteredGroup group{1};
    auto& old = group.leader_of(range);
    const size_t cut = group.index_of(old);
    group.filter = [&](size_t from, size_t to, const auto&) { return (hears ? from : to) != cut; };
    group.run_until([&] {
      group.send(old, range, proto::ReadRequest{group.next_timestamp(), {"a"}, {}, false, 0, 0});
      return std::ranges::any_of(range::test::others(cut), [&](size_t i) { return group[i].leads(range); });
    });
    CHECK_FALSE(old.replica(range)->lease_valid());
  }
}

// The simulator loses whole batches. Here the rounds of two stores may also pass while the messages of their replicas do not.
TEST_CASE("L5: under random faults no leader has a lease once another one is elected") {
  constexpr uint64_t ranges = 3;
  ScatteredGroup group{ranges};
  Random random{1};
  uint64_t losses = 0;  // two bits for each link: rounds, and messages of replicas
  group.filter = [&](size_t from, size_t to, const proto::PeerMessage& message) {
    return (losses >> (6 * from + 2 * to + (message.range ? 1 : 0)) & 1) == 0;
  };
  std::map<RangeId, Term> latest;
  size_t leases_at_rest = 0;
  for (int step = 0; step < 40'000; ++step) {
    const size_t i = random.below(3), other = (i + 1 + random.below(2)) % 3;
    const uint64_t fault = random.below(400);
    if (fault < 2) losses = 0;
    else if (fault < 4) losses = random.next();
    else if (fault < 7) losses = 0b101010U << 6 * i | 0b10'000010'000010U << 2 * i;  // its replicas alone are cut off
    else if (fault < 13) group[i].core->unreachable(group[other].self.store, group.now);
    else if (fault == 13) group[i].core->drain(group.now);
    else if (fault == 14) group.restart(i);
    group.run(20ms);
    for (RangeId range{1}; range.value <= ranges; range = range.next()) {
      for (auto& node : group.nodes) {
        if (!node.leads(range)) continue;
        const replica::Replica& leader = *node.replica(range);
        latest[range] = std::max(latest[range], leader.term());
        if (leader.quiesced())
          group.send(node, range, proto::ReadRequest{group.next_timestamp(), {group.key_in(range)}, {}, false, 0, 0});
        REQUIRE((leader.term() == latest[range] || !leader.lease_valid()));
        leases_at_rest += leader.quiesced() && leader.lease_valid();
      }
    }
  }
  CHECK(leases_at_rest > 10'000);
}
