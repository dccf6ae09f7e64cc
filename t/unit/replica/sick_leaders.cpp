// Who leads when disks, processors, links or the way to the oracle half work (SK1 to SK8, A8).
#include <doctest/doctest.h>

#include "unit/replica/store_group.hpp"

using namespace ddb;
using namespace ddb::replica;
using namespace std::chrono_literals;
using proto::Ailment;

namespace {

/// Three stores, of which `first` leads a quiesced range.
struct Ward : replica::test::StoreGroup {
  explicit Ward(bool has_oracle = false) : StoreGroup{1, has_oracle} {
    for (Member& member : members) member.gets_timestamps = true;
    run(7s);
    REQUIRE(leader());
    first = *leader();
    second = (first + 1) % count;
    third = (first + 2) % count;
    first_term = replica(first).term();
  }

  void ask(size_t i, BytesView what) { members[i].store->request({ConnectionId{1}, 1}, RangeId{1}, what, now); }
  /// Proposes ten entries a second.
  void work(Duration time) {
    for (const Instant end = now + time; now < end; run(100ms, 10ms)) {
      if (const auto at = leader()) ask(*at, "try");
    }
  }
  bool commits_within(Duration time) {
    const auto at = leader();
    if (!at) return false;
    const LogIndex last = replica(*at).last();
    work(time);
    return replica(*at).reached() > last;
  }
  Bytes hand_over(size_t to) {
    const size_t from = leader().value();
    ask(from, "lead " + std::to_string(to + 1));
    run(step);
    return members[from].replies.back().first;
  }
  void set_sync_times(Duration time) {
    for (Member& member : members) member.sync_time = time;
  }
  Ailment ailment(size_t i) const { return members[i].store->vitals().ailment; }
  bool is_healthy() const { return ailment(0) == Ailment::none && ailment(1) == Ailment::none && ailment(2) == Ailment::none; }
  uint64_t elections() const { return replica(leader().value()).term().value - first_term.value; }

  size_t first = 0, second = 0, third = 0;
  Term first_term;
};

}  // namespace

TEST_CASE("SK4: a leader with a slow disk hands over once and is not given the range back") {
  for (const Duration time : {100ms, 700ms, 3000ms}) {
    CAPTURE(time.count());
    Ward ward;
    ward.members[ward.first].sync_time = time;
    ward.work(12s);
    REQUIRE(ward.leader() != ward.first);
    CHECK(ward.ailment(ward.first) == Ailment::slow_disk);
    CHECK(ward.commits_within(100ms));
    CHECK(ward.hand_over(ward.first) != "yes");
    ward.work(20s);
    CHECK(ward.elections() == 1);
  }
}

TEST_CASE("SK4: of two slow stores neither hands over until the other has healed") {
  Ward ward;
  ward.members[ward.first].sync_time = ward.members[ward.second].sync_time = 1500ms;
  ward.work(30s);
  CHECK(ward.ailment(ward.first) == Ailment::slow_disk);
  CHECK(ward.ailment(ward.second) == Ailment::slow_disk);
  CHECK(ward.elections() == 0);
  CHECK(ward.commits_within(4s));
  ward.members[ward.second].sync_time = {};
  ward.work(10s);
  CHECK(ward.leader() == ward.third);
  CHECK(ward.elections() == 1);
}

TEST_CASE("SK1: equally slow disks are healthy and their leader stays") {
  for (const Duration time : {700ms, 1500ms, 3000ms}) {
    Ward ward;
    ward.set_sync_times(time);
    ward.work(20s);
    CHECK(ward.is_healthy());
    CHECK(ward.commits_within(3 * time));
    CHECK(ward.elections() == 0);
  }
}

TEST_CASE("SK1: a loaded disk is not compared with idle ones") {
  for (const size_t bytes : {1 << 10, 1 << 20}) {
    Instant now{1h};
    PeerWatch peers{1s};
    proto::PeerBatch heartbeat{1, StoreId{2}, StoreId{1}, Incarnation{1}, {}};
    heartbeat.vitals = proto::Vitals{.sync_us = 1000};
    peers.heard(heartbeat, now);
    OracleCalls calls;
    TimestampQueue timestamps{calls};
    StoreHealth health{StoreId{1}, peers, timestamps};
    for (int i = 0; i < 50; ++i) {
      health.disk().began_write(now, bytes);
      health.disk().wrote(now += 300ms);
      health.examine({StoreId{2}}, now);
    }
    CHECK(health.vitals().ailment == (bytes == 1 << 20 ? Ailment::none : Ailment::slow_disk));
  }
}

TEST_CASE("SK1: a starved leader hands over and a busy one does not") {
  for (const bool is_busy : {false, true}) {
    Ward ward;
    ward.members[ward.first].pause = 400ms;
    ward.members[ward.first].is_busy = is_busy;
    ward.work(15s);
    CHECK(ward.ailment(ward.first) == (is_busy ? Ailment::none : Ailment::starved));
    CHECK(ward.elections() == (is_busy ? 0 : 1));
  }
}

TEST_CASE("SK2: short stalls move no leader") {
  Ward ward;
  for (int i = 0; i < 4; ++i) {
    ward.members[ward.first].disk_stalls = true;
    ward.work(2s);
    ward.members[ward.first].disk_stalls = false;
    ward.work(4s);
    CHECK(ward.is_healthy());
  }
  CHECK(ward.elections() == 0);
}

TEST_CASE("SK2: a disk that is slow for most of each period loses its leaders, and stays sick in between") {
  Ward ward;
  for (int period = 0; period < 8; ++period) {
    ward.members[ward.first].sync_time = 700ms;
    ward.work(6s);
    ward.members[ward.first].sync_time = {};
    ward.work(2s);
    if (period < 3) continue;
    CHECK(ward.ailment(ward.first) == Ailment::slow_disk);
    CHECK(ward.members[ward.first].store->vitals().sync_us >= 500'000);
  }
  CHECK(ward.elections() == 1);
  ward.work(20s);
  CHECK(ward.is_healthy());
}

TEST_CASE("SK2: long pauses count by their time, although few examinations see them") {
  Instant now{1h};
  PeerWatch peers{1h};
  proto::PeerBatch heartbeat{1, StoreId{2}, StoreId{1}, Incarnation{1}, {}};
  heartbeat.vitals = proto::Vitals{};
  peers.heard(heartbeat, now);
  OracleCalls calls;
  TimestampQueue timestamps{calls};
  StoreHealth health{StoreId{1}, peers, timestamps};
  for (int i = 0; i < 60; ++i) {
    const Instant due = now + 300ms;
    health.ticked(due, now = due + (i % 4 == 0 ? 1500ms : 0ms));
    health.examine({StoreId{2}}, now);
  }
  CHECK(health.vitals().ailment == Ailment::starved);
}

TEST_CASE("SK2: each relapse doubles the time of recovery") {
  Symptom symptom{1s};
  Instant now{1h};
  const auto recovery = [&] {
    while (!symptom.is_confirmed()) symptom.observe(true, now += 1s);
    const Instant gone = now + 1s;
    while (symptom.is_confirmed()) symptom.observe(false, now += 1s);
    return now - gone;
  };
  for (const Duration expected : {5s, 10s, 20s, 40s, 60s, 60s}) CHECK(recovery() == expected);
  now += 5min;
  CHECK(recovery() == 5s);
}

TEST_CASE("SK3: an idle store is sick until its disk heals and then stops probing") {
  Ward ward;
  ward.members[ward.first].sync_time = 700ms;
  ward.work(12s);
  ward.run(60s, 20ms);
  CHECK(ward.members[ward.first].store->vitals().ailing_ms > 60'000);
  ward.members[ward.first].sync_time = {};
  ward.run(10s);
  CHECK(ward.is_healthy());
  for (const auto& member : ward.members) {
    const BatchNumber last = member.last_batch;
    ward.run(3s);
    CHECK(member.last_batch == last);
  }
}

TEST_CASE("SK3: idle peers find out that their disks stall too") {
  Ward ward;
  for (auto& member : ward.members) member.disk_stalls = true;
  ward.members[ward.first].writing = ward.members[ward.first].store->cover_batch(ward.now);
  ward.run(15s);
  CHECK(ward.is_healthy());
  CHECK(ward.elections() == 0);
}

TEST_CASE("A8: a leader whose syncs or reads hang hands over within four seconds") {
  for (const bool are_reads : {false, true}) {
    Ward ward;
    ward.members[ward.first].disk_stalls = !are_reads;
    for (int i = 0; i < 40; ++i) {
      if (are_reads) ward.members[ward.first].store->reads_stall(ward.now);
      ward.work(100ms);
    }
    CHECK(ward.ailment(ward.first) == Ailment::stalled_disk);
    CHECK(ward.commits_within(100ms));
    CHECK(ward.elections() == 1);
  }
}

TEST_CASE("SK5: the only store that gets timestamps leads even with a slow disk") {
  Ward ward{true};
  ward.members[ward.first].gets_timestamps = ward.members[ward.second].gets_timestamps = false;
  ward.members[ward.third].sync_time = 100ms;
  ward.work(5s);
  CHECK(ward.ailment(ward.first) == Ailment::no_timestamps);
  CHECK(ward.leader() == ward.third);
  ward.work(20s);
  CHECK(ward.ailment(ward.third) == Ailment::slow_disk);
  CHECK(ward.elections() == 1);
  ward.members[ward.first].gets_timestamps = true;
  ward.work(7s);
  CHECK(ward.leader() == ward.first);
}

TEST_CASE("SK5: nobody moves when the oracle is down for all or comes back") {
  Ward ward{true};
  for (auto& member : ward.members) member.gets_timestamps = false;
  ward.work(10s);
  for (const size_t i : {ward.third, ward.second, ward.first}) {
    ward.members[i].gets_timestamps = true;
    ward.work(2s);
    CHECK(ward.is_healthy());
  }
  CHECK(ward.elections() == 0);
}

TEST_CASE("SK6: with any one-way cuts a connected majority gets a leader that stays") {
  constexpr std::array<std::pair<size_t, size_t>, 6> ways{{{0, 1}, {1, 0}, {0, 2}, {2, 0}, {1, 2}, {2, 1}}};
  for (unsigned cuts = 1; cuts < 64; ++cuts) {
    const int broken_links = ((cuts & 3) != 0) + ((cuts & 12) != 0) + ((cuts & 48) != 0);
    if (broken_links == 3) continue;
    for (const bool is_idle : {false, true}) {
      CAPTURE(cuts);
      CAPTURE(is_idle);
      Ward ward;
      std::set<size_t> affected;
      for (size_t i = 0; i < ways.size(); ++i) {
        if ((cuts >> i & 1) == 0) continue;
        ward.members[ways[i].first].deaf_to.insert(ways[i].second);
        affected.insert({ways[i].first, ways[i].second});
      }
      is_idle ? ward.run(5s, 10ms) : ward.work(5s);
      CHECK(ward.commits_within(200ms));
      if (broken_links == 1) CHECK_FALSE(affected.contains(ward.leader().value()));
      const uint64_t elections = ward.elections();
      ward.run(10s, 20ms);
      CHECK(ward.elections() == elections);
    }
  }
}

TEST_CASE("SK6: a leader whose links lose packets hands over unless all links do") {
  for (const bool are_all : {false, true}) {
    Ward ward;
    for (int i = 0; i < 200; ++i) {
      for (size_t way = 0; way < 9; ++way) {
        const size_t from = way / 3, to = way % 3;
        if (are_all || from == ward.first || to == ward.first) ward.members[from].store->loses_packets(StoreId{100 + to});
      }
      ward.work(100ms);
    }
    CHECK(ward.elections() == (are_all ? 0 : 1));
  }
}

TEST_CASE("SK6: a store that returns moves no leader by reaching it last") {
  Ward ward;
  ward.kill(ward.third);
  ward.work(10s);
  ward.start(ward.third);
  ward.members[ward.third].deaf_to = {ward.first};
  ward.work(3s);
  ward.members[ward.third].deaf_to = {};
  ward.work(10s);
  CHECK(ward.elections() == 0);
}

TEST_CASE("L4: a member that is cut from a quiesced leader does not depose it") {
  Ward ward;
  ward.members[ward.second].sync_time = 100ms;  // so the leader does not hand over
  ward.work(12s);
  ward.members[ward.first].deaf_to = {ward.third};
  ward.members[ward.third].deaf_to = {ward.first};
  ward.run(30s);
  CHECK(ward.elections() == 0);
}

TEST_CASE("SK7: two survivors elect a leader in one term however slow their disks have become") {
  for (const Duration one : {0ms, 700ms, 1500ms, 3000ms}) {
    for (const Duration other : {0ms, 700ms, 1500ms, 3000ms}) {
      CAPTURE(one.count());
      CAPTURE(other.count());
      Ward ward;
      ward.members[ward.second].sync_time = one;
      ward.members[ward.third].sync_time = other;
      ward.kill(ward.first);
      const auto leads = [&](size_t i) { return ward.replica(i).raft().role() == raft::Role::leader; };
      const Instant limit = ward.now + 3s + 2 * (one + other);
      while (!leads(ward.second) && !leads(ward.third) && ward.now < limit) ward.run(10ms);
      CHECK(ward.now < limit);
      CHECK(ward.replica(ward.second).term() == ward.first_term.next());
      ward.work(25s);
      CHECK(ward.commits_within(7s));
    }
  }
}

TEST_CASE("SK8: a transfer under load succeeds on slow disks") {
  Ward ward;
  ward.set_sync_times(1500ms);
  ward.work(5s);
  REQUIRE(ward.hand_over(ward.second) == "yes");
  ward.work(15s);
  CHECK(ward.leader() == ward.second);
  CHECK(ward.elections() == 1);
}

TEST_CASE("SK11: a store tells its vitals to a leader that gets none of its heartbeats") {
  Ward ward;
  Store& store = *ward.members[0].store;
  const StoreId stranger{999};
  const proto::PeerMessage message{RangeId{9}, ReplicaId{1}, ReplicaId{2}, {}, proto::Rest{Term{6}, {}}};
  store.peer({1, stranger, store.status().store, Incarnation{1}, {message}}, ward.now);
  store.settle(ward.now);
  const auto answers = store.take().messages;
  const auto answer = std::ranges::find(answers, stranger, &proto::PeerBatch::to);
  REQUIRE(answer != answers.end());
  CHECK(answer->vitals.has_value());
}
