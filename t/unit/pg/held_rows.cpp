#include "pg/protocol/held_rows.hpp"

#include <doctest/doctest.h>

#include <deque>
#include <random>

using namespace ddb;

TEST_CASE("held rows come out as they went in, whether memory has room for them or not") {
  std::mt19937 random{3};
  pg::HeldRows held;
  std::deque<Bytes> expected;
  size_t bytes = 0, most = 0;
  for (int i = 0; i < 4000; ++i) {
    const bool in = expected.empty() || random() % 5 < (i < 2500 ? 4U : 1U);
    if (in) {
      expected.emplace_back(random() % 20'000, static_cast<char>('a' + i % 26));
      REQUIRE(held.push(expected.back()));
      bytes += expected.back().size();
      most = std::max(most, bytes);
    } else {
      const auto row = held.pop();
      REQUIRE(row);
      CHECK((*row == expected.front()));
      bytes -= row->size();
      expected.pop_front();
    }
    REQUIRE(held.empty() == expected.empty());
  }
  CHECK(most > pg::HeldRows::memory_bytes_max);
}
