#include "net/spinning.hpp"

#include <doctest/doctest.h>

using namespace ddb;

namespace {

constexpr Duration spin_most = std::chrono::microseconds{400};

/// `short_ones` of each four waits end in time.
void have_waits(net::Spinning& spinning, int short_ones) {
  for (int i = 0; i < 200; ++i) spinning.waited(i % 4 < short_ones ? spin_most : 2 * spin_most);
}

}  // namespace

TEST_CASE("a loop polls only while most of its waits are short") {
  const Instant now{std::chrono::seconds{9}};
  net::Spinning spinning{spin_most};
  CHECK(spinning.patience(now) == Duration::zero());
  for (const int short_ones : {4, 3, 2, 0, 3}) {
    have_waits(spinning, short_ones);
    CHECK(spinning.patience(now) == (short_ones >= 3 ? spin_most : Duration::zero()));
  }
  CHECK(!net::Spinning{}.is_on());
}

TEST_CASE("beside a program that keeps the processor, a loop tries to poll about once a second") {
  constexpr Duration slice = std::chrono::milliseconds{3};
  net::Spinning spinning{spin_most};
  have_waits(spinning, 4);
  Instant now{std::chrono::seconds{9}};
  int tries = 0;
  for (const Instant end = now + std::chrono::seconds{60}; now < end; now += slice) {
    if (spinning.patience(now) == Duration::zero()) continue;
    ++tries;
    spinning.yielded(slice, now + slice);
  }
  CHECK(tries >= 55);
  CHECK(tries <= 70);

  now += std::chrono::seconds{2};
  CHECK(spinning.yielded(std::chrono::microseconds{2}, now));
  CHECK(!spinning.yielded(std::chrono::microseconds{50}, now));
  CHECK(spinning.patience(now) == spin_most);
  spinning.yielded(slice, now);  // a single one costs little
  CHECK(spinning.patience(now) == Duration::zero());
  CHECK(spinning.patience(now + 2 * slice) == spin_most);
}
