// X4: who is near.
#include "txn/nearest.hpp"

#include <doctest/doctest.h>

#include <array>
#include <deque>
#include <utility>

using namespace ddb;
using namespace std::chrono_literals;

namespace {

/// Nodes that take so long, and whom to ask next.
struct Nodes {
  explicit Nodes(std::vector<Duration> with) : delays{std::move(with)}, up(delays.size(), true) {}

  std::vector<Duration> delays;
  std::vector<bool> up;
  txn::RoundTrips trips;
  Random random{7};
  Instant now{std::chrono::hours{1}};

  size_t ask() {
    std::vector<txn::Candidate> candidates;
    std::vector<size_t> who;
    for (size_t i = 0; i < delays.size(); ++i) {
      if (!up[i]) continue;
      candidates.push_back({trips.least(std::to_string(i), now), 0});
      who.push_back(i);
    }
    const size_t asked = who[txn::nearest(candidates, random)];
    trips.note(std::to_string(asked), delays[asked], now);
    now += 10ms;
    return asked;
  }
  std::vector<size_t> count(size_t requests) {
    std::vector<size_t> asked(delays.size());
    for (size_t i = 0; i < requests; ++i) ++asked[ask()];
    return asked;
  }
};

}  // namespace

TEST_CASE("X4: delays of 0.2, 10 and 80 ms: the near one is asked, dies, and is asked again once it is back") {
  Nodes nodes{{200us, 10ms, 80ms}};
  CHECK(nodes.count(1000)[0] >= 998);  // each of the others was tried once
  nodes.up[0] = false;
  CHECK(nodes.count(1000)[1] >= 998);
  nodes.up[0] = true;
  CHECK(nodes.count(1000)[0] >= 999);
}

TEST_CASE("X4: of nodes that nobody has asked yet, those with the most labels in common are near") {
  Random random{7};
  const std::vector<txn::Candidate> fresh{{std::nullopt, 0, 0}, {std::nullopt, 0, 2}, {std::nullopt, 0, 1}};
  const std::vector<txn::Candidate> known{{std::nullopt, 0, 0}, {80ms, 0, 2}, {std::nullopt, 0, 1}};
  const std::vector<txn::Candidate> measured{{1ms, 0, 0}, {80ms, 0, 2}};
  for (int i = 0; i < 100; ++i) {
    CHECK(txn::nearest(fresh, random) == 1);
    CHECK(txn::nearest(known, random) == 1);  // no far trip just to find out
    CHECK(txn::nearest(measured, random) == 0);
  }
}

TEST_CASE("X4: three equal nodes share the reads within a tenth; who has more to do gets fewer") {
  Nodes nodes{{300us, 350us, 400us}};
  for (const size_t asked : nodes.count(30'000)) {
    CHECK(asked > 9'000);
    CHECK(asked < 11'000);
  }
  Random random{7};
  std::array<size_t, 2> asked{};
  for (int i = 0; i < 1000; ++i) ++asked[txn::nearest({{200us, 50}, {200us, 1}}, random)];
  CHECK(asked[1] > 2 * asked[0]);
}

namespace {

/// Reads that are answered in a second by nodes with a core each, where an answer takes 25 us of it: 4 gateways, whose 64 clients each
/// ask again at once, choose by the same rule as in `client/router.cpp`.
size_t answered(size_t nodes) {
  constexpr size_t gateways = 4, clients = 64;
  constexpr uint32_t in_a_row = 1024;
  struct Gateway {
    std::vector<size_t> waiting;
    size_t last = 0;
    uint32_t asked = 0;
  };
  std::vector<Gateway> all(gateways, Gateway{std::vector<size_t>(nodes), 0, 0});
  std::vector<std::deque<size_t>> queues(nodes);
  Random random{7};
  const auto ask = [&](size_t who) {
    Gateway& gateway = all[who];
    std::vector<txn::Candidate> candidates;
    for (size_t i = 0; i < nodes; ++i) {
      candidates.push_back({200us, gateway.waiting[i], 0, i == gateway.last && gateway.asked % in_a_row != 0});
    }
    const size_t chosen = txn::nearest(candidates, random);
    gateway.asked = chosen == std::exchange(gateway.last, chosen) ? gateway.asked + 1 : 1;
    ++gateway.waiting[chosen];
    queues[chosen].push_back(who);
  };
  for (size_t i = 0; i < gateways * clients; ++i) ask(i % gateways);
  size_t answers = 0;
  for (Duration now{}; now < 1s; now += 25us) {
    std::vector<size_t> free;
    for (size_t i = 0; i < nodes; ++i) {
      if (queues[i].empty()) continue;
      --all[queues[i].front()].waiting[i];
      free.push_back(queues[i].front());
      queues[i].pop_front();
    }
    answers += free.size();
    for (const size_t who : free) ask(who);
  }
  return answers;
}

}  // namespace

TEST_CASE("X4: three replicas with a core each answer three times as many reads as one") {
  CHECK(answered(1) == 40'000);
  CHECK(answered(3) >= 3 * answered(1) * 99 / 100);
}

TEST_CASE("X4: one who keeps up is asked again, one who has much more to do than another is not") {
  Random random{7};
  for (int i = 0; i < 100; ++i) {
    CHECK(txn::nearest({{200us, 0}, {200us, 20, 0, true}}, random) == 1);
    CHECK(txn::nearest({{200us, 0}, {10ms, 20, 0, true}}, random) == 0);
  }
  size_t again = 0;
  for (int i = 0; i < 1000; ++i) again += txn::nearest({{200us, 0}, {200us, 40, 0, true}}, random);
  CHECK(again < 300);  // if it is drawn twice
}

TEST_CASE("X4: a leader that is spared is asked only if the others are much farther away") {
  Random random{7};
  const txn::Candidate leader{.round_trip = 100us, .spared = true};
  size_t asked = 0;
  for (int i = 0; i < 1000; ++i) {
    asked += txn::nearest({{500us}, leader}, random);
    CHECK(txn::nearest({{10ms}, leader}, random) == 1);
  }
  CHECK(asked < 30);  // now and then, as all that seem slightly farther
}

TEST_CASE("X4: a node that answers late because it is seldom asked gets its share soon") {
  Nodes nodes{{200us, 200us, 200us}};
  nodes.count(100);
  nodes.delays.push_back(2ms);  // a new one: it has to wake for each of the first requests
  nodes.up.push_back(true);
  for (int awaited = 20; awaited > 0;) awaited -= nodes.ask() == 3;
  nodes.delays[3] = 200us;
  nodes.count(500);
  CHECK(nodes.count(1000)[3] > 200);
}

TEST_CASE("X4: a node that has moved away is noticed within two windows") {
  Nodes nodes{{200us, 10ms}};
  nodes.count(100);
  nodes.delays[0] = 80ms;
  nodes.count(1500);
  CHECK(nodes.count(100)[1] == 100);
}

TEST_CASE("X6: a part of a scan goes to the near replica with least to do, and to the leader last") {
  const txn::Candidate leader{.round_trip = 100us, .spared = true}, far{.round_trip = 40ms};
  const auto follower = [](size_t waiting) { return txn::Candidate{.round_trip = 3ms, .waiting = waiting}; };
  CHECK(txn::idlest_near({leader, follower(1), follower(0), far}) == 2);
  CHECK(txn::idlest_near({leader, follower(1), follower(2), far}) == 1);
  CHECK(txn::idlest_near({leader, follower(2), follower(2), far}) == 0);
  CHECK(txn::idlest_near({far, leader}) == 1);
}
