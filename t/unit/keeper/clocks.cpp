#include "keeper/clocks.hpp"

#include <doctest/doctest.h>

using namespace ddb;
using proto::ClocksState;

TEST_CASE("the summary says what regional clocks would gain, unless nobody can want them") {
  proto::ClocksStatus status;
  status.clocks.push_back({{.id = 1, .node = NodeId{1}, .round_trip_us = 300}, "n:1"});
  CHECK_FALSE(keeper::matter_here(status));
  status.clocks.push_back({{.id = 2, .node = NodeId{2}, .round_trip_us = 90'000}, "n:2"});
  CHECK(keeper::matter_here(status));
  CHECK(keeper::clocks_fact(status) == "regional ones off; errors unknown; the oracle is up to 90.0 ms away");
  status.clocks.front().report.error_us = 1'000;
  CHECK(keeper::clocks_fact(status) == "regional ones off; errors up to 1.0 ms, 2 unknown; they would save nothing");
  status.error_us = status.clocks.back().report.error_us = 2'000;
  CHECK(keeper::clocks_fact(status) == "regional ones off; errors up to 2.0 ms; they would save a commit up to 86.0 ms");
}

TEST_CASE("clocks without a bound are a problem only while regional clocks are on") {
  proto::ClocksStatus status;
  status.clocks = {
      {{.id = 1, .node = NodeId{4}}, "n:4"}, {{.id = 2, .error_us = 50'000}, "g:1"}, {{.id = 3, .error_us = 1}, "g:2"}};
  CHECK(keeper::clock_problems(status).empty());
  status.state = ClocksState::on;
  CHECK(keeper::clock_problems(status).at(0).text.starts_with("node 4 and 1 more wait for the oracle's timestamps"));
  status.state = ClocksState::fallen_back;
  status.reason = "it is so";
  CHECK(keeper::clock_problems(status).at(0).text == "all timestamps come from the oracle, because it is so");
}
