#include "regional/clock.hpp"

#include <doctest/doctest.h>

#include <set>

#include "env/random.hpp"
#include "regional/grants.hpp"

using namespace ddb;
using namespace std::chrono_literals;
using proto::ClocksState;

namespace {

constexpr Duration start = 1'700'000'000s;

/// A wall clock that is `offset` away from true time.
struct Wall {
  Duration offset{};
  std::optional<Duration> error = 2ms;
};

/// An oracle's leader and two clocks, without a network.
struct Regions {
  Regions() {
    grants.begin(false, {}, now);
    grants.configure({.is_wanted = true, .is_noted = true});
  }

  Duration time() const { return start + now.time_since_epoch(); }
  regional::Source source(const Wall& wall) {
    return [this, &wall] { return regional::Reading{time() + wall.offset, wall.error}; };
  }

  /// As oracle::Machine answers. The answer takes `way_back`.
  Timestamp ask(regional::Clock& clock, Duration way_back = {}) {
    const auto question = clock.ask(1, now);
    if (question.request.clock) grants.hear(*question.request.clock, [] { return "there:1"; }, now);
    next = std::max(next, regional::timestamp_at(time()));
    proto::TimestampReply reply;
    const bool is_active = grants.is_active();
    if (is_active) next = std::max(next, grants.advance(next, now));
    reply.first = std::exchange(next, next.next());
    if (is_active) {
      reply.regional = grants.answer(question.request.clock.value_or(proto::ClockReport{}).id, reply.first, mark(), now);
      reply.regional->revision = revision;
    }
    now += way_back;
    clock.hear(question, reply, now);
    return reply.first;
  }
  Timestamp mark() const { return regional::timestamp_at(time() + 3s); }

  void run(Duration length) {
    for (const Instant end = now + length; now < end; now += 100ms) {
      ask(one);
      ask(other);
    }
  }
  void start_period() {
    run(6s);
    REQUIRE(grants.state() == ClocksState::on);
  }

  Instant now{1h};
  Wall oracle_wall, one_wall, other_wall;
  Timestamp next;
  Revision revision{1};
  regional::Grants grants{{source(oracle_wall)}};
  regional::Clock one{source(one_wall), 1};
  regional::Clock other{source(other_wall), 2, NodeId{7}};
};

}  // namespace

TEST_CASE_FIXTURE(Regions, "while regional clocks are off, requests and answers are plain, and nothing waits") {
  grants.configure({});
  run(10s);
  CHECK_FALSE(grants.is_active());
  CHECK_FALSE(grants.wants_note());
  CHECK(one.ask(3, now).request == proto::TimestampRequest{3});
  CHECK(one.renewal_due() == Instant::max());
  CHECK_FALSE(one.next({}, now).ts);
  CHECK(one.past(now) == Timestamp{UINT64_MAX});
  CHECK(one.usable(10s) == 10s);
}

TEST_CASE_FIXTURE(Regions, "RC7: nothing is granted before the note is in the log, nor within the nodes' slack") {
  grants.configure({.is_wanted = true});
  run(10s);
  CHECK(grants.wants_note());
  CHECK_FALSE(one.is_on());

  const Timestamp last_unaware = ask(other);
  grants.configure({.is_wanted = true, .is_noted = true});
  ask(one);
  CHECK(one.is_on());
  CHECK(grants.state() == ClocksState::starting);
  Timestamp first;
  for (; !first; now += 10ms) {
    ask(one);
    first = one.next({}, now).ts;
  }
  CHECK(regional::time_of(first) > regional::time_of(last_unaware) + regional::timestamp_slack);
}

TEST_CASE_FIXTURE(Regions, "UP1: a refusal keeps regional clocks from starting, and is the reason") {
  grants.configure({.is_wanted = true, .refusal = "too old"});
  run(10s);
  CHECK_FALSE(grants.wants_note());
  CHECK_FALSE(one.is_on());
  CHECK(grants.state() == ClocksState::fallen_back);
  CHECK(grants.reason() == "too old");
}

TEST_CASE_FIXTURE(Regions, "RC1, RC3, RC4: timestamps are unique, and above all that any clock has called past") {
  start_period();
  Random random{1};
  std::set<Timestamp> given;
  Timestamp past;
  for (int step = 0; step < 20'000; ++step) {
    now += Duration{random.below(20)};
    Wall& wall = random.below(2) == 0 ? one_wall : random.below(2) == 0 ? other_wall : oracle_wall;
    wall.offset = random.below(2) == 0 ? 2ms : -2ms;
    regional::Clock& clock = random.below(2) == 0 ? one : other;
    past = std::max(past, clock.past(now));
    const Timestamp before = clock.highest();
    const bool asks = random.below(100) == 0;
    const Timestamp ts = asks ? ask(clock) : clock.next({}, now).ts;
    if (!ts) continue;
    REQUIRE(given.insert(ts).second);
    REQUIRE(ts > past);
    REQUIRE((asks || (ts > before && ts < clock.ceiling())));
  }
  CHECK(given.size() > 10'000);
  CHECK(one.counts().contradictions + other.counts().contradictions == 0);
}

TEST_CASE_FIXTURE(Regions, "RC4: a commit waits for twice the error, and less than a millisecond more") {
  start_period();
  const Timestamp ts = one.next({}, now).ts;
  const Duration wait = *other.time_until_past(ts, now);
  CHECK(wait > 4ms);
  CHECK(wait <= 5ms);
  CHECK(other.past(now += wait - 1us) < ts);
  CHECK(other.past(now += 1us) >= ts);
}

TEST_CASE_FIXTURE(Regions, "RC1: a grant ends by the monotonic clock, though the wall clock stands still") {
  start_period();
  ask(one);
  now += regional::grant_life;
  one_wall.offset = -regional::grant_life;
  CHECK_FALSE(one.next({}, now).ts);
}

TEST_CASE_FIXTURE(Regions, "RC1: a clock that leaps ahead gives nothing beyond its ceiling") {
  start_period();
  one_wall.offset = 1h;
  CHECK_FALSE(one.next({}, now).ts);
}

TEST_CASE_FIXTURE(Regions, "RC1: slots run out, and those of silent clocks are given again") {
  start_period();
  std::vector<regional::Clock> many;
  for (uint64_t id = 10; id < 10 + regional::slots; ++id) many.emplace_back(source(one_wall), id);
  for (regional::Clock& clock : many) ask(clock), ask(clock);
  CHECK(std::ranges::count_if(many, [&](const auto& clock) { return clock.has_grant(now); }) == regional::slots - 2);
  CHECK(many.back().obstacle(now) == "it has no grant from the oracle");
  run(13s);
  grants.forget_silent(now);
  ask(many.back());
  CHECK(many.back().has_grant(now));
  CHECK(grants.status(now).clocks.size() == 3);
}

TEST_CASE_FIXTURE(Regions, "RC6: a clock waits for a high floor, and serves others meanwhile") {
  start_period();
  const Timestamp floor = regional::timestamp_at(time() + 200ms);
  const auto early = one.next(floor, now);
  CHECK_FALSE(early.ts);
  CHECK(regional::time_of(one.next({}, now).ts) < time() + 5ms);
  CHECK(one.next(floor, now += early.wait).ts > floor);

  CHECK_FALSE(one.will_do(floor.prev(), floor));
  CHECK(one.will_do(floor.prev(), regional::timestamp_at(time() + 1h)));  // nobody has given that
}

TEST_CASE_FIXTURE(Regions, "RC6: a clock with an unknown or large error goes by the oracle's, and the others go on") {
  start_period();
  for (const auto error : {std::optional<Duration>{}, std::optional<Duration>{11ms}}) {
    other_wall = {.offset = 1h, .error = error};
    run(1s);
    CHECK(grants.state() == ClocksState::on);
    CHECK(one.next({}, now).ts);
    CHECK_FALSE(other.next({}, now).ts);
    CHECK(other.obstacle(now).starts_with("the error of its clock is"));
    const Timestamp ts = ask(other, 80ms);
    CHECK(other.past(now) < ts);
    CHECK(other.past(now += 10ms) >= ts);
  }
}

TEST_CASE_FIXTURE(Regions,
                  "RC7: an oracle without a bound goes on above the ceiling, and nodes wait until the grants have expired") {
  start_period();
  ask(one);
  oracle_wall.error.reset();
  const Timestamp after = ask(other);
  CHECK(after >= one.ceiling());
  CHECK(grants.reason() == "the error of the oracle's clock is unknown");
  for (; one.has_grant(now); now += 10ms) {
    ask(other);
    REQUIRE(other.is_on());
  }
  run(1s);
  CHECK_FALSE(other.is_on());
  CHECK(grants.state() == ClocksState::fallen_back);
  oracle_wall.error = 1ms;
  start_period();
}

TEST_CASE_FIXTURE(Regions, "RC7: turned off, the oracle's time does not jump, and the note stays until the end") {
  start_period();
  grants.configure({.is_noted = true});
  CHECK(regional::time_of(ask(one)) <= time() + 2ms);
  CHECK_FALSE(one.next({}, now).ts);
  CHECK(grants.state() == ClocksState::stopping);
  CHECK(grants.wants_note());
  run(1200ms);
  CHECK(grants.state() == ClocksState::off);
  CHECK_FALSE(grants.wants_note());
  CHECK_FALSE(one.is_watched());
}

TEST_CASE_FIXTURE(Regions, "RC7: a new leader that finds the note waits for the grants of the last one") {
  start_period();
  ask(one);
  next = mark();
  grants.begin(true, next, now);
  const Timestamp ts = ask(other);
  CHECK(one.has_grant(now));
  CHECK(other.past(now) < ts);
  run(1100ms);
  CHECK(other.past(now) >= ts);
  CHECK(grants.reason() == "the oracle's timestamps have yet to converge with its clock");
}

TEST_CASE_FIXTURE(Regions, "RC8: a clock that contradicts the oracle's ends the period, until it has been right for a while") {
  start_period();
  for (const Duration offset : {5ms, -5ms}) {
    other_wall.offset = offset;
    run(2s);
    CHECK(grants.reason() == "the clock of node 7 contradicts another one");
    CHECK_FALSE(one.is_on());
    other_wall.offset = {};
    run(25s);
    CHECK_FALSE(one.is_on());
    run(10s);
    start_period();
  }
}

TEST_CASE_FIXTURE(Regions, "RC8: far from the oracle, a commit reveals a slow gateway, which still sees that commit") {
  start_period();
  one_wall.offset = -30ms;
  ask(one, 80ms);
  CHECK(one.counts().contradictions == 0);
  const Timestamp commit = other.next({}, now).ts;
  now += *other.time_until_past(commit, now);
  one.committed(commit, now);
  CHECK(one.highest() == commit);
  ask(one);
  CHECK(grants.reason() == "the clock of the gateway at there:1 contradicts another one");
}

TEST_CASE_FIXTURE(Regions, "RC9: metadata are changed after the oracle has passed a clock, and followed by a timestamp from it") {
  start_period();
  const Timestamp own = one.next({}, now).ts;
  CHECK(one.is_ahead_of_oracle());
  now += 1ms;
  CHECK(ask(one) > own);
  CHECK_FALSE(one.is_ahead_of_oracle());

  revision = revision.next();
  CHECK(one.is_behind(revision));
  one.await(revision);
  CHECK_FALSE(one.next({}, now).ts);
  ask(one);
  CHECK(one.next({}, now).ts);
}

TEST_CASE_FIXTURE(Regions, "RC9: a lease counts less, so that the oracle passes the ceiling before its end") {
  start_period();
  const Timestamp oracle = ask(one);
  CHECK(regional::time_of(one.ceiling()) + one.usable(10s) / 2 <= regional::time_of(oracle) + 5s);
}
