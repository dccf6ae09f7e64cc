#include "txn/detour.hpp"

#include <doctest/doctest.h>

using namespace ddb;
using namespace std::chrono_literals;

namespace {

struct DetourFixture {
  using enum txn::Detour::Step;

  /// The next step for a client that needs the server all the time.
  txn::Detour::Step after(Duration time) {
    now += time;
    detour.want();
    return detour.step(direct, now);
  }
  void go_around() {
    direct.failed(now);
    REQUIRE(after(250ms) == search);
    detour.found();
  }
  void stall(int times, Duration gap) {
    for (int i = 0; i < times; ++i) direct.stalled(now += gap);
  }

  Instant now = Instant{} + 1h;
  proto::LinkHealth direct{now};
  txn::Detour detour;
};

}  // namespace

TEST_CASE_FIXTURE(DetourFixture, "FW1: no forwarder is asked while a link connects, reconnects at once, or is not needed") {
  CHECK(after(900ms) == wait);
  direct.connected(now);
  CHECK(after(1min) == wait);
  direct.failed(now);
  CHECK(after(100ms) == wait);
  direct.connected(now);
  CHECK(after(1s) == wait);
  direct.failed(now);
  CHECK_FALSE(direct.fault("a:1", now + 2s));
  CHECK(direct.fault("a:1", now + 3s) == proto::LinkFault{"a:1", false});
  CHECK(detour.step(direct, now + 1h) == wait);
  CHECK(detour.is_idle());
}

TEST_CASE_FIXTURE(DetourFixture, "FW1: searches for a dead server end and pause, and a lost forwarder is replaced at once") {
  REQUIRE(after(1s) == search);
  CHECK(after(2s) == wait);
  CHECK_FALSE(detour.is_active());
  CHECK(after(1s) == close);
  CHECK(after(0s) == search);
  detour.lost(now);
  CHECK(after(750ms) == wait);
  REQUIRE(after(250ms) == search);
  detour.found();
  CHECK(detour.is_active());
  detour.lost(now);
  CHECK(after(0s) == search);
  direct.connected(now);
  CHECK(after(0s) == close);
}

TEST_CASE_FIXTURE(DetourFixture, "FW2: a client does not go around a refusal") {
  go_around();
  direct.failed(now, true);
  CHECK(after(250ms) == close);
  CHECK(after(1min) == wait);
}

TEST_CASE_FIXTURE(DetourFixture, "FW3: a link that stalls often is avoided until it has stopped") {
  direct.connected(now);
  stall(20, 6s);
  stall(2, 1s);
  CHECK(after(0s) == wait);
  stall(1, 1s);
  REQUIRE(after(0s) == search);
  detour.found();
  stall(1, 9s);
  CHECK(direct.fault("a:1", now) == proto::LinkFault{"a:1", true});
  CHECK(after(9s) == probe);
  CHECK(after(1s) == resume);
  CHECK_FALSE(direct.fault("a:1", now));
}

TEST_CASE_FIXTURE(DetourFixture, "FW4: requests return to the direct link once it has worked for two seconds") {
  go_around();
  for (int flap = 0; flap < 3; ++flap) {
    direct.failed(now);
    CHECK(after(1s) == probe);
    direct.connected(now);
    CHECK(after(1s) == probe);
  }
  direct.stalled(now);
  CHECK(after(1s) == probe);
  CHECK(after(1s) == resume);
  CHECK(detour.is_idle());
}
