#include "sql/row/sorter.hpp"

#include <dirent.h>
#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <random>
#include <string>
#include <thread>
#include <vector>

using namespace ddb;
using sql::Sorter;

namespace {

using Pairs = std::vector<std::pair<Bytes, Bytes>>;

Pairs drain(Sorter& sorter) {
  Pairs pairs;
  for (;;) {
    const auto pair = sorter.next();
    REQUIRE(pair.has_value());
    if (!*pair) break;
    pairs.emplace_back((*pair)->key, (*pair)->value);
  }
  const auto after = sorter.next();
  REQUIRE(after.has_value());
  CHECK(!after->has_value());
  return pairs;
}

/// So many pairs of random bytes, of which some have the same key, come back as std::sort puts them.
void check(size_t count, size_t value_max, const sql::SorterBounds& bounds) {
  std::mt19937 random{static_cast<uint32_t>(count)};
  const auto bytes = [&](size_t size) {
    Bytes made;
    while (made.size() < size) made.push_back(static_cast<char>(random()));
    return made;
  };
  Sorter sorter{bounds};
  Pairs expected;
  for (size_t i = 0; i < count; ++i) {
    const bool twice = i > 0 && random() % 8 == 0;
    expected.emplace_back(twice ? expected[random() % i].first : bytes(random() % 20), bytes(random() % (value_max + 1)));
    REQUIRE(sorter.add(expected.back().first, expected.back().second));
  }
  Pairs got = drain(sorter);
  CHECK(std::ranges::is_sorted(got, {}, &Pairs::value_type::first));
  std::ranges::sort(got);
  std::ranges::sort(expected);
  CHECK(got == expected);
}

size_t open_files() {
  size_t count = 0;
  DIR* const directory = ::opendir("/proc/self/fd");
  REQUIRE(directory != nullptr);
  while (::readdir(directory) != nullptr) ++count;
  ::closedir(directory);
  return count;
}

}  // namespace

TEST_CASE("a sorter gives back what it took, in order of keys") {
  SUBCASE("nothing") { check(0, 0, {}); }
  SUBCASE("one pair") { check(1, 10, {}); }
  SUBCASE("in memory") { check(1000, 30, {}); }
  SUBCASE("one run and what is left") { check(100, 30, {.run_bytes = 3000, .runs_max = 64}); }
  SUBCASE("many runs") { check(5000, 30, {.run_bytes = 3000, .runs_max = 1000}); }
  SUBCASE("runs of several levels") { check(20'000, 30, {.run_bytes = 1000, .runs_max = 3}); }
  SUBCASE("each pair a run, and larger than a block") { check(40, 200'000, {.run_bytes = 1, .runs_max = 4}); }
}

TEST_CASE("a sorter holds few files and leaves none") {
  const size_t before = open_files();
  {
    Sorter sorter{{.run_bytes = 1000, .runs_max = 4}};
    size_t most = 0;
    for (int i = 0; i < 50'000; ++i) {
      REQUIRE(sorter.add(std::to_string(i * 7919 % 50'000), "value"));
      if (i % 1000 == 0) most = std::max(most, std::max(open_files(), before) - before);
    }
    CHECK(most <= 3 * 6);  // a thousand runs are six levels of at most three
    CHECK(drain(sorter).size() == 50'000);
  }
  for (int waits = 0; open_files() > before && waits < 1000; ++waits) std::this_thread::sleep_for(std::chrono::milliseconds{10});
  CHECK(open_files() <= before);  // large ones are closed on another thread
}

TEST_CASE("a sorter falls back to another directory where it is told a wrong one") {
  const char* const before = std::getenv("TMPDIR");
  const std::string kept = before != nullptr ? before : "";
  ::setenv("TMPDIR", "/nowhere/at/all", 1);
  check(100, 30, {.run_bytes = 100, .runs_max = 64});
  before != nullptr ? ::setenv("TMPDIR", kept.c_str(), 1) : ::unsetenv("TMPDIR");
}
