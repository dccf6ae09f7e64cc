#include "keeper/crashes.hpp"

#include <doctest/doctest.h>

#include "keeper/health.hpp"

using namespace ddb;

TEST_CASE("crashes are one warning, which names the last and ends an hour after it") {
  const std::vector<keeper::Crash> crashes{{1'600'000, "node 2 crashed"}, {1'000'000, "oracle 1 crashed"}};
  const auto both = keeper::crash_problems(crashes, 1610);
  REQUIRE(both.size() == 1);
  CHECK(both.front().severity == keeper::Severity::warning);
  CHECK(both.front().text == "2 crashes within an hour; 10s ago, node 2 crashed");
  CHECK_FALSE(keeper::crash_problems(crashes, 1000 + 3600).at(0).text.contains("crashes"));
  CHECK(keeper::crash_problems(crashes, 1600 + 3600).empty());
}

TEST_CASE("of two crashes within one second, the warning names the later") {
  const auto both = keeper::crash_problems({{1'600'100, "oracle 1 crashed"}, {1'600'900, "gateway crashed"}}, 1610);
  CHECK(both.at(0).text == "2 crashes within an hour; 10s ago, gateway crashed");
}
