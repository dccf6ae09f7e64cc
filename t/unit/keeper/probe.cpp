// Probes of real store cores, and the faults that are found in their replies.
#include "keeper/probe.hpp"

#include <doctest/doctest.h>

#include "keeper/health.hpp"
#include "unit/replica/store_group.hpp"

using namespace ddb;
using namespace std::chrono_literals;

namespace {

/// Three idle nodes, whose addresses are their numbers.
struct ProbedNodes : replica::test::StoreGroup {
  explicit ProbedNodes(size_t ranges = 1) : StoreGroup{ranges} { run(5s); }

  keeper::ClusterHealth survey() const {
    keeper::ClusterHealth health{.keeper = "somebody"};
    for (size_t i = 0; i < count; ++i) {
      health.nodes.push_back({.info = {NodeId{i + 1}, StoreId{100 + i}, {}, std::to_string(i + 1), {}}});
      if (members[i].store) health.add_replicas(members[i].store->status());
      else health.nodes[i].silence = Error{Code::unavailable, "silent", {}, {}};
    }
    for (auto& [id, range] : health.ranges) range.mapped = true;
    return health;
  }

  keeper::ClusterHealth look() {
    keeper::ClusterHealth health = survey();
    const proto::ProbeRequest request{.ranges = keeper::probe_request(health, keeper::Party::Role::node).ranges};
    std::multimap<Instant, std::pair<size_t, uint64_t>> answers;
    std::map<size_t, keeper::Probe> probes;
    for (size_t i = 0; i < count; ++i) {
      const auto send = [&, i](uint64_t ping, const std::string& address, const Bytes&) {
        const size_t to = std::stoul(address);
        if (members[to - 1].store) answers.insert({now + round_trip(i + 1, to), {i, ping}});
      };
      const std::vector peers{std::to_string((i + 1) % count + 1), std::to_string((i + 2) % count + 1)};
      if (members[i].store) probes.try_emplace(i, request, peers, send);
    }
    std::array<Instant, count> due{};
    for (const Instant began = now; !probes.empty(); run(step)) {
      REQUIRE(now - began < keeper::Probe::duration_max + 1s);
      while (!answers.empty() && answers.begin()->first <= now) {
        const auto [i, ping] = answers.extract(answers.begin()).mapped();
        if (probes.contains(i)) probes.at(i).ping_ended(ping, true, now);
      }
      for (size_t i = 0; i < count; ++i) {
        if (!probes.contains(i) || now < due[i]) continue;
        due[i] = now + std::max(keeper::Probe::tick_interval, members[i].pause);
        if (probes.at(i).tick(now, members[i].is_busy ? now - began : Duration{}, members[i].store.get()))
          health.nodes[i].probe = probes.extract(i).mapped().reply(0);
      }
    }
    health.faults = keeper::find_faults(health);
    keeper::add_stuck_replicas(health, survey());
    return health;
  }

  /// Looks twice, as ddb-status does. Returns the problems up to their colons.
  std::string said(const std::function<void()>& between = [] {}) {
    const auto first = look().faults;
    between();
    run(1s);
    keeper::ClusterHealth health = look();
    health.faults = keeper::lasting_faults(first, health.faults);
    std::string text;
    for (const keeper::Problem& problem : keeper::diagnose(health, {}))
      text +=
          (problem.severity == keeper::Severity::critical ? "!! " : "") + problem.text.substr(0, problem.text.find(':')) + "\n";
    return text;
  }

  /// Every other ping from or to node 1 takes 300 ms, on its links to the nodes up to `last`.
  void jitter(size_t last) {
    round_trip = [last, pings = std::array<int, 16>{}](size_t from, size_t to) mutable {
      return std::min(from, to) == 1 && std::max(from, to) <= last && ++pings.at(4 * from + to) % 2 == 0 ? 300ms : 1ms;
    };
  }

  std::function<Duration(size_t from, size_t to)> round_trip = [](size_t, size_t) { return 1ms; };
};

}  // namespace

TEST_CASE("DG1: a probe commits through each idle store and wakes few ranges") {
  ProbedNodes nodes{20};
  const keeper::ClusterHealth before = nodes.look();
  for (const keeper::NodeHealth& node : before.nodes) CHECK(node.probe->store.committed.value_or(false));
  CHECK(before.faults.empty());
  uint64_t entries = 0, awake = 0;
  for (const auto& [id, range] : nodes.survey().ranges) {
    entries += range.last.value - before.ranges.at(id).last.value;
    awake += nodes.quiesced(id) < 3;
  }
  CHECK(entries <= 3);
  CHECK(awake <= 3);
  nodes.run(2s);
  for (const auto& [id, range] : before.ranges) CHECK(nodes.quiesced(id) == 3);
}

TEST_CASE("no probe is expected of a leader of an earlier release, nor on a full disk") {
  ProbedNodes nodes;
  keeper::ClusterHealth health = nodes.survey();
  health.nodes[*nodes.leader()].knows_probes = false;
  CHECK(keeper::probe_request(health, keeper::Party::Role::node).ranges.empty());
  nodes.members[0].store->space(proto::Space::none, nodes.now);
  CHECK(nodes.look().faults.empty());
}

TEST_CASE("a probe finds the hung or slow disk of an idle leader or follower, until it has healed") {
  for (size_t i = 0; i < 3; ++i) {
    ProbedNodes hung, slow;
    const std::string disk = "the disk of node " + std::to_string(i + 1);
    hung.members[i].disk_stalls = true;
    slow.members[i].sync_time = 700ms;
    CHECK(hung.said() == disk + " hangs\n");
    CHECK(slow.said() == disk + " is slow\n");
    hung.members[i].disk_stalls = false;
    slow.members[i].sync_time = {};
    CHECK(hung.said().empty());
    CHECK(slow.said().empty());
  }
}

TEST_CASE("disks that are all slow are named, and most disks that hang are critical") {
  ProbedNodes nodes;
  for (auto& member : nodes.members) member.sync_time = 700ms;
  CHECK(nodes.said() == "the disk of node 1, node 2, node 3 is slow\n");
  ProbedNodes slower;
  for (auto& member : slower.members) member.sync_time = 1500ms;
  CHECK(slower.said() == "the disk of node 1, node 2, node 3 is slow\n");
  nodes.members[0].disk_stalls = nodes.members[1].disk_stalls = true;
  CHECK(nodes.said().contains("!! range 1 takes no writes\nthe disk of node 1, node 2 hangs\n"));
}

TEST_CASE("a follower that gets no entries fails the probe") {
  ProbedNodes nodes;
  const size_t follower = (*nodes.leader() + 1) % 3;
  nodes.loses = [&](size_t, size_t to, const proto::PeerMessage&) { return to == follower; };
  CHECK(nodes.said() == "a probe did not commit through node " + std::to_string(follower + 1) + " within 3s\n");
}

TEST_CASE("links are cut, work one way or lose packets; a long one is no fault") {
  ProbedNodes nodes;
  nodes.round_trip = [](size_t from, size_t to) { return from + to == 3 ? Duration{1h} : 1ms; };
  CHECK(nodes.said() == "the link between node 1 and node 2 is cut\n");
  nodes.round_trip = [](size_t from, size_t to) { return from == 3 && to == 1 ? Duration{1h} : 1ms; };
  CHECK(nodes.said() == "the link between node 3 and node 1 works one way\n");
  nodes.jitter(2);
  CHECK(nodes.said() == "the link between node 1 and node 2 loses packets\n");
  nodes.jitter(3);
  CHECK(keeper::diagnose(nodes.look(), {}).at(0).remedy == "check the network, MTU and firewall of node 1: ip -s link");
  nodes.round_trip = [](size_t, size_t) { return 400ms; };
  CHECK(nodes.said().empty());
}

TEST_CASE("DG2: a dead node is one problem") {
  ProbedNodes nodes;
  nodes.kill(1);
  nodes.run(5s);
  CHECK(nodes.said() == "node 2 (2) is silent\n");
}

TEST_CASE("DG3: a starved node is blamed instead of its links and a busy one is not blamed") {
  ProbedNodes nodes;
  nodes.jitter(3);
  nodes.members[0].pause = 300ms;
  nodes.members[0].is_busy = true;
  CHECK(nodes.said().empty());
  nodes.members[0].is_busy = false;
  CHECK(nodes.said() == "node 1 is starved of processor time\n");
}

TEST_CASE("DG4: stalls of different disks are no fault") {
  ProbedNodes nodes;
  nodes.members[0].disk_stalls = true;
  CHECK(nodes.said([&] { std::swap(nodes.members[0].disk_stalls, nodes.members[1].disk_stalls); }).empty());
}

TEST_CASE("DG5: peers remember that a disk has failed until its store is back") {
  ProbedNodes nodes;
  for (const proto::PeerBatch& batch : nodes.members[2].store->disk_failed())
    nodes.members[batch.to.value - 100].store->peer(batch, nodes.now);
  nodes.kill(2);
  nodes.run(5s);
  CHECK(nodes.said() == "the disk of node 3 has failed, and stopped it\nnode 3 (3) is silent\n");
  nodes.start(2);
  nodes.run(5s);
  nodes.kill(2);
  nodes.run(5s);
  CHECK(nodes.said() == "node 3 (3) is silent\n");
}

TEST_CASE("DG7: a replica that stays behind is named though its range is not probed, and one that advances is not") {
  ProbedNodes nodes{20};
  const auto probed = keeper::probe_request(nodes.survey(), keeper::Party::Role::node).ranges;
  const RangeId range{20};
  REQUIRE(std::ranges::count(probed, range, &proto::ProbedRange::range) == 0);
  const size_t leader = nodes.leader(range).value(), follower = (leader + 1) % 3;
  nodes.loses = [&](size_t, size_t to, const proto::PeerMessage& message) { return to == follower && message.range == range; };
  nodes.members[leader].store->append_noop(range, nodes.now);
  nodes.run(100ms);
  CHECK(nodes.said() == "a replica on node " + std::to_string(follower + 1) + " is behind, and does not catch up\n");
  keeper::ClusterHealth behind = nodes.survey();
  CHECK(keeper::uneven_ranges(behind) == std::vector{range});
  nodes.loses = {};
  nodes.run(2s);
  keeper::add_stuck_replicas(behind, nodes.survey());
  CHECK(behind.faults.empty());
}

TEST_CASE("a range whose probe commits nowhere is critical") {
  ProbedNodes nodes;
  nodes.loses = [](size_t, size_t, const proto::PeerMessage& message) {
    const auto* raft = std::get_if<proto::RaftMessage>(&message.body);
    return raft != nullptr && std::holds_alternative<proto::AppendEntries>(raft->body);
  };
  CHECK(nodes.said().starts_with("!! range 1 takes no writes\n"));
}

TEST_CASE("N8: a node that has returned from an old image is named for half a minute") {
  ProbedNodes nodes;
  const size_t leader = nodes.leader().value(), follower = (leader + 1) % 3;
  const auto log = nodes.members[follower].log;
  nodes.members[leader].store->append_noop(RangeId{1}, nodes.now);
  nodes.run(2s);
  nodes.kill(follower);
  nodes.members[follower].log = log;
  nodes.start(follower);
  nodes.run(2s);
  CHECK(nodes.said() ==
        "node " + std::to_string(follower + 1) + " has returned from an old image, and votes only after catching up\n");
  nodes.run(30s);
  CHECK(nodes.said().empty());
}
