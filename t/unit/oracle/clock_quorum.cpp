#include "oracle/clock_quorum.hpp"

#include <fmt/format.h>

#include "proto/collect.hpp"
#include "unit/oracle/fake_group.hpp"

using namespace ddb;
using namespace ddb::oracle;
using namespace std::chrono_literals;

namespace {

constexpr int64_t month_ms = int64_t{30} * 86'400'000;
constexpr int64_t today_ms = 1'700'000'000'000;

/// Three members that report their clocks. The third one's is never false.
struct ClockedGroup : FakeGroup {
  ClockedGroup() : FakeGroup{{}, proto::level_of_clock_quorum} { run(1s); }

  int64_t error_ms() { return static_cast<int64_t>(timestamp().millis() - members[2].host.wall); }
  proto::ClusterTime time() { return *proto::read_cluster_time(env::MetaRange{{}, get(proto::cluster_time_key)}); }
  proto::CollectState collected() {
    return *proto::read_collect_state({{}, get(proto::collect_prefix, prefix_end(proto::collect_prefix))});
  }
  bool takes(const proto::MetaTxnRequest& request) { return ask<env::MetaTxnResult>(request).succeeded; }
  bool collects() { return takes(proto::raise_allowed(collected(), collected().allowed.next())->request); }

  void hold(Duration length) {
    const Timestamp now = timestamp();
    REQUIRE(takes(*proto::place_hold(collected(), "feed", now, now, length)));
  }
  void stop_for_a_month() {
    pass(std::chrono::milliseconds{month_ms});
    for (size_t i = 0; i < size; ++i) restart(i);
  }
};

/// A single oracle, which is server 1, and nodes.
struct ClockPoll {
  explicit ClockPoll(const std::vector<std::string>& addresses, uint64_t mark_ms = today_ms) : quorum{StoreId{1}, mark_ms, now} {
    for (const std::string& address : addresses)
      servers.push_back({StoreId{servers.size() + 1}, address, address, servers.empty()});
  }

  /// Returns how many months the trusted time is ahead afterwards.
  int64_t hear(uint64_t server, int64_t months) {
    now += 1ms;
    quorum.hear(StoreId{server}, static_cast<uint64_t>(today_ms + months * month_ms), now);
    quorum.count(servers, now);
    return (quorum.status(now).trusted_ms - today_ms) / month_ms;
  }

  Instant now{1h};
  ClockQuorum quorum;
  std::vector<ClockWitness> servers;
};

}  // namespace

TEST_CASE("one false clock moves no time: while leading, at an election, or at a start (CK1)") {
  for (const int64_t error : {month_ms, -month_ms}) {
    for (const std::string_view when : {"leading", "election", "start"}) {
      ClockedGroup group;
      const size_t member = when == "leading" ? 0 : 1;
      group.members[member].host.wall += static_cast<uint64_t>(error);
      if (when == "start") group.restart(member);
      if (member != group.leader) group.elect(member);
      CHECK(std::abs(group.error_ms()) <= 3000);
      group.run(100s);
      CHECK(group.error_ms() == 0);
      CHECK(proto::describe_false_clocks(group.time()) ==
            fmt::format("the clock of oracle {} is 30d {}", member + 1, error > 0 ? "ahead" : "behind"));
    }
  }
}

TEST_CASE("a cluster that was off for a month dates its first timestamp today, whatever the leader's clock says (CK2)") {
  for (const int64_t error : {int64_t{0}, 7 * month_ms, -7 * month_ms}) {
    ClockedGroup group;
    group.stop_for_a_month();
    group.members[0].host.wall += static_cast<uint64_t>(error);
    group.members[0].host.is_cut_off = true;
    group.elect(0);
    const auto first = group.send(proto::TimestampRequest{});
    group.run(500ms);
    REQUIRE(group.answers(first).empty());
    group.members[0].host.is_cut_off = false;
    group.run(100ms);
    CHECK(std::get<proto::TimestampReply>(group.answers(first).at(0)).first.millis() == group.members[2].host.wall);
  }
}

TEST_CASE("beside members that report no clock, a start after a month believes the only one") {
  FakeGroup group{{}, proto::level_of_clock_quorum - 1};
  group.run(1s);
  group.host().deliver = [](ReplicaId, const proto::PeerBody&) { FAIL("an earlier release cannot read that"); };
  group.pass(std::chrono::milliseconds{month_ms});
  group.restart(0);
  group.elect(0);
  const uint64_t started = group.timestamp().millis();
  CHECK(started == group.host().wall);
  group.host().wall += month_ms;
  group.run(10s);
  CHECK(group.timestamp().millis() <= started + 20'000);
}

TEST_CASE("without a majority of clocks time goes on from the mark, until the operator and one server agree (CK3)") {
  ClockedGroup group;
  group.stop_for_a_month();
  group.members[1].host.wall += month_ms;
  group.members[2].host.is_cut_off = true;
  group.elect(0);
  group.run(1s);
  CHECK(proto::clocks_agree(group.error_ms(), -month_ms));
  group.run(6s);
  CHECK_FALSE(group.time().has_majority);
  CHECK(group.refusal(proto::LeapRequest{group.host().wall + 9 * month_ms}) == Code::refused);
  CHECK(group.refusal(proto::LeapRequest{UINT64_MAX}) == Code::refused);
  group.ask<proto::DoneReply>(proto::LeapRequest{group.host().wall});
  group.ask<proto::DoneReply>(proto::LeapRequest{1});
  CHECK(group.error_ms() == 0);
  CHECK(proto::describe_false_clocks(group.time()) == "the clock of oracle 2 is 30d ahead");
}

TEST_CASE("while clocks disagree no hold ends and no threshold rises (CK4)") {
  ClockedGroup group;
  group.hold(1s);
  const auto ends_hold = [&] { return group.takes(proto::end_holds(group.collected(), group.timestamp(), false).at(0)); };
  group.members[1].host.wall -= month_ms;
  group.run(2s);
  CHECK_FALSE(group.collects());
  CHECK_FALSE(ends_hold());
  CHECK(group.takes(proto::release_hold("feed")));
  group.hold(1s);
  SUBCASE("the clock is set") { group.members[1].host.wall += month_ms; }
  SUBCASE("its server stops") { group.members[1].host.is_cut_off = true; }
  SUBCASE("a new leader waits for it") {
    group.members[1].host.is_cut_off = true;
    group.elect(2);
    CHECK_FALSE(group.collects());
  }
  group.run(22s);
  CHECK(group.collects());
  CHECK(ends_hold());
}

TEST_CASE("a leap does not count against a hold (CK5)") {
  ClockedGroup group;
  group.hold(100s);
  SUBCASE("at a start") {
    group.stop_for_a_month();
    group.elect(1);
  }
  SUBCASE("while running") {
    for (auto& member : group.members) member.host.wall += month_ms;
    group.run(3s);
    CHECK_FALSE(group.collects());
  }
  group.run(70s);
  CHECK(group.error_ms() == 0);
  CHECK(group.collects());
  CHECK(proto::end_holds(group.collected(), group.timestamp(), false).empty());
  group.run(40s);
  CHECK(proto::end_holds(group.collected(), group.timestamp(), false).size() == 1);
}

TEST_CASE("time that is ahead of all clocks loses its lead in twice that time") {
  ClockedGroup group;
  for (auto& member : group.members) member.host.wall -= 100'000;
  group.run(100s);
  CHECK(std::abs(group.error_ms() - 50'000) < 2000);
  CHECK(group.collects());
  group.run(105s);
  CHECK(group.error_ms() == 0);
}

TEST_CASE("nodes are witnesses for a single oracle (CK1)") {
  ClockPoll poll{{"a:1", "b:1", "c:1", "d:1"}};
  CHECK(poll.hear(1, 1) == 0);
  CHECK(poll.hear(2, 1) == 0);
  CHECK_FALSE(poll.quorum.is_decided());
  CHECK(poll.hear(3, 1) == 1);
  CHECK(poll.quorum.allows_leap());
}

TEST_CASE("servers on one host have one vote (CK1)") {
  ClockPoll poll{{"a:1", "a:2", "a:3", "b:1", "c:1"}};
  for (uint64_t server = 1; server <= 3; ++server) CHECK(poll.hear(server, 1) == 0);
  CHECK(poll.hear(4, 1) == 1);
}

TEST_CASE("clocks that are false in turn are no majority (CK1)") {
  ClockPoll poll{{"a:1", "b:1", "c:1"}};
  for (uint64_t server = 1; server <= 3; ++server) poll.hear(server, 0);
  CHECK(poll.hear(2, 1) == 0);
  CHECK(poll.hear(3, 1) == 0);
  CHECK(poll.hear(2, 1) == 1);
}

TEST_CASE("a new oracle without a majority begins at the earliest clock (CK2)") {
  ClockPoll poll{{"a:1", "b:1"}, 0};
  poll.hear(1, 7);
  CHECK_FALSE(poll.quorum.is_decided());
  CHECK(poll.hear(2, 0) == 0);
  CHECK(poll.quorum.is_decided());
}

TEST_CASE("slow commits keep nobody waiting for timestamps once they are measured (CK7)") {
  for (const Duration commit_time : {1300ms, 3000ms, 6000ms}) {
    ClockedGroup group;
    group.elect(1);
    Duration under_way{};
    for (Duration time{}; time < 100s; time += 100ms) {
      group.pass(100ms);
      group.tick();
      if (!group.host().proposals.empty()) under_way += 100ms;
      if (under_way >= commit_time) {
        group.commit(1);
        under_way = {};
      }
      const auto asked = group.send(proto::TimestampRequest{});
      if (time > 2 * commit_time) REQUIRE(group.answers(asked).size() == 1);
    }
    group.elect(2);
    CHECK(group.error_ms() <= 18'000);
  }
}
