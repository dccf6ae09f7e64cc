// The pace of a backup: J16.
#include "backup/throttle.hpp"

#include <doctest/doctest.h>

using namespace ddb;
using namespace std::chrono_literals;

namespace {

/// Passes megabytes in pages of 100 kB, each of which takes `work`; the time that this took.
Duration time_to_pass(backup::Throttle& throttle, Instant& now, int megabytes, Duration work, Duration overslept = {}) {
  const Instant began = now;
  for (int page = 0; page < 10 * megabytes; ++page) {
    now += work;
    if (!throttle.passed(100'000)) continue;
    if (const Duration pause = throttle.pause(now); pause > 0us) now += pause + overslept;
  }
  return now - began;
}

}  // namespace

TEST_CASE("J16: the rate is reached and kept, though a busy machine wakes the backup late") {
  Instant now{1h};
  backup::Throttle throttle{100'000'000, now};
  const Duration took = time_to_pass(throttle, now, 100, 300us, 6ms);
  CHECK(took >= 990ms);
  CHECK(took <= 1010ms);
}

TEST_CASE("J16: a long wait is not made up for by a burst") {
  Instant now{1h};
  backup::Throttle throttle{100'000'000, now};
  now += 10s;
  CHECK(time_to_pass(throttle, now, 100, 0us) >= 940ms);
}

TEST_CASE("J16: without a rate there is no pause") {
  Instant now{1h};
  backup::Throttle throttle{0, now};
  CHECK(time_to_pass(throttle, now, 100, 0us) == 0us);
}
