// Simulated load on a server that shares its time equally among the statements that run.
#include "txn/admission.hpp"

#include <doctest/doctest.h>

#include <algorithm>

namespace admission_test {

using namespace ddb;
using namespace std::chrono_literals;
using txn::Admission;

/// Clients that each send their next statement when the last has ended.
struct Group {
  int clients;
  Duration cost;
  Duration timeout = 1s;  // zero: they wait for ever
  bool declares = true;   // otherwise they just give up
  bool refusable = true;
  uint64_t kind = 1;
  Duration distance{};  // added to each statement, whatever the load

  int answered = 0;
  int missed = 0;
  int refused = 0;
  int refused_at_once = 0;
  Duration longest_wait{};
};

struct Load {
  enum class Phase { away, waiting, running };
  struct Client {
    Group* group;
    Phase phase = Phase::away;
    Instant next{};  // when it arrives, or reaches the server
    Admission::Statement statement{};
    Duration left{};
  };
  static constexpr Duration step = 10ms;

  void add(Group& group) { clients.insert(clients.end(), group.clients, Client{&group}); }

  void run(Duration time) {
    for (const Instant end = now + time; now < end; now += step) {
      for (size_t id = 0; id < clients.size(); ++id) act(id);
      admission.tick(now);
      obey();
      const auto computes = [&](const Client& one) { return one.phase == Phase::running && now >= one.next; };
      const auto sharing = std::ranges::count_if(clients, computes);
      for (Client& one : clients)
        if (computes(one) && !is_stalled && now.time_since_epoch() % batch == 0s) one.left -= batch / sharing;
    }
  }

  void act(size_t id) {
    Client& one = clients[id];
    Group& group = *one.group;
    if (one.phase != Phase::away) {
      const bool is_done = one.left <= 0us;
      if (!is_done && (group.timeout == 0s || now - one.statement.arrived < group.timeout)) return;
      ++(is_done ? group.answered : group.missed);
      if (controls) admission.end(one.statement, is_done ? Admission::Outcome::in_time : Admission::Outcome::missed, now);
    } else if (now < one.next) {
      return;
    }
    one = {&group, Phase::waiting, now, {id, group.kind, now, group.declares ? group.timeout : 0s, group.refusable}, group.cost};
    admission.arrive(one.statement, now);
    obey();
  }

  void obey() {
    for (const auto& [id, retry_after] : admission.take()) {
      Client& one = clients[id];
      if (one.phase != Phase::waiting) FAIL("a decision for a statement that does not wait");
      one.phase = retry_after ? Phase::away : Phase::running;
      one.next = now + retry_after.value_or(one.group->distance);
      one.group->refused += retry_after ? 1 : 0;
      one.group->refused_at_once += retry_after && now == one.statement.arrived ? 1 : 0;
      one.group->longest_wait = std::max(one.group->longest_wait, now - one.statement.arrived);
    }
  }

  Admission admission;
  std::vector<Client> clients;
  Instant now{1h};
  bool controls = true;
  bool is_stalled = false;
  Duration batch = step;  // the server does the work of so much time at once
};

TEST_CASE_FIXTURE(Load, "without admission, five times the capacity gets no answer") {
  Group scans{250, 20ms};
  controls = false;
  add(scans);
  run(5s);
  CHECK(scans.answered == 0);
}

TEST_CASE("OV2: at five times the capacity, most of it is answered in time") {
  for (const Duration cost : {5ms, 20ms, 200ms, 600ms}) {
    for (const int variant : {0, 1, 2}) {
      CAPTURE(cost.count());
      CAPTURE(variant);
      Group group{.clients = static_cast<int>(5s / cost), .cost = cost, .declares = variant != 1, .refusable = variant != 2};
      Load load;
      load.add(group);
      load.run(5s);
      group.refused = group.refused_at_once = 0;  // the first ones waited, because the rate was not known yet
      load.run(15s);
      CHECK(group.answered >= 20s / cost * (cost < 500ms ? 80 : 50) / 100);
      CHECK((group.refused > 0) == (variant == 0));
      if (cost < 100ms) CHECK(group.refused_at_once >= group.refused / 2);
    }
  }
}

TEST_CASE_FIXTURE(Load, "OV2: a server that answers in batches, as a log does, is kept busy") {
  Group writes{250, 20ms};
  batch = 300ms;
  add(writes);
  run(20s);
  CHECK(writes.answered >= 690);
}

TEST_CASE_FIXTURE(Load, "OV1: a slow server that meets the deadlines delays nobody") {
  Group timed{20, 20ms}, patient{20, 3s, 0s};
  add(timed);
  add(patient);
  run(10s);
  CHECK(timed.answered > 200);
  CHECK(admission.is_idle());
}

TEST_CASE_FIXTURE(Load, "OV3: other kinds pass, and clients without a timeout wait for a bounded time") {
  Group scans{250, 20ms}, patient{3, 20ms, 0s}, other{.clients = 2, .cost = 1ms, .kind = 2};
  for (Group* group : {&scans, &patient, &other}) add(*group);
  run(20s);
  CHECK(other.longest_wait == 0s);
  CHECK(other.answered > 1000);
  CHECK(patient.refused == 0);
  CHECK(patient.answered >= 20);
  CHECK(patient.longest_wait <= 2s + step);
}

TEST_CASE_FIXTURE(Load, "OV2: after a stall the limit goes away, also far from the server") {
  Group group{.clients = 60, .cost = 1ms, .distance = 300ms};
  add(group);
  is_stalled = true;
  run(3s);
  CHECK_FALSE(admission.is_idle());
  is_stalled = false;
  run(20s);
  CHECK(admission.is_idle());
}

TEST_CASE_FIXTURE(Load, "OV2: the limit stays while the server works off what came before it") {
  Group writes{250, 20ms};
  add(writes);
  is_stalled = true;
  run(7s);
  is_stalled = false;
  run(5s);
  CHECK(writes.answered >= 200);
}

TEST_CASE_FIXTURE(Load, "OV2: a limit that does not help is lifted") {
  Group hopeless{.clients = 20, .cost = 1ms, .distance = 2s};
  add(hopeless);
  run(15s);
  hopeless.refused = 0;
  run(5s);
  CHECK(hopeless.refused == 0);
}

}  // namespace admission_test
