#include "cli/repeats.hpp"

#include <doctest/doctest.h>

using namespace ddb;
using namespace std::chrono_literals;
using cli::Repeats;

TEST_CASE("what happens every second of a night takes a dozen lines, which add up") {
  Repeats repeats;
  uint64_t lines = 0, told = 0;
  constexpr uint64_t attempts = uint64_t{8} * 3600;
  const auto take = [&](Instant now) {
    for (const auto& count : repeats.take(now)) ++lines, told += count.times;
  };
  for (uint64_t i = 0; i < attempts; ++i) {
    const Instant now = Instant{} + std::chrono::seconds{i};
    take(now);
    if (repeats.admit("event=peer_back after=" + std::to_string(i) + "ms node=2", now, 1000 * i)) ++lines, ++told;
  }
  take(Instant::max());
  CHECK(told == attempts);
  CHECK(lines == 13);
}

TEST_CASE("counts come in the order of their last lines; after a calm a line is new") {
  Repeats repeats;
  const Instant start{};
  for (int i = 0; i < 5; ++i)
    for (const char* line : {"silent", "back"}) CHECK(repeats.admit(line, start, 7) == (i < 3));
  CHECK(repeats.admit("other", start, 7));
  CHECK(repeats.next_due() == start + 1min);
  CHECK(repeats.take(start + 59s).empty());
  const auto counts = repeats.take(start + 1min);
  REQUIRE(counts.size() == 2);
  CHECK(counts[1].line == "back");
  CHECK(counts[1].times == 2);
  CHECK(counts[1].last_millis == 7);
  CHECK_FALSE(repeats.next_due());
  CHECK(repeats.admit("silent", start + 12min, 8));
}

TEST_CASE("lines beyond those that are remembered are written") {
  Repeats repeats;
  for (size_t i = 0; i < Repeats::lines_max; ++i) CHECK(repeats.admit(std::to_string(i), {}, 0));
  for (int i = 0; i < 10; ++i) CHECK(repeats.admit("one more", {}, 0));
}
