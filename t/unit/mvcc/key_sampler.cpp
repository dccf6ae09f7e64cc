#include "mvcc/key_sampler.hpp"

#include <doctest/doctest.h>

#include <map>

using namespace ddb;

TEST_CASE("each key that a request has come by is as likely to be drawn as the others") {
  Random chance{3};
  mvcc::KeySampler passed;
  std::map<Bytes, int> drawn;
  for (int round = 0; round < 10'000; ++round) {
    passed.begin(&chance);
    for (const char key : std::string_view{"dcaebjihgf"}) passed.note(Bytes{key});
    ++drawn[passed.drawn()];
  }
  CHECK(passed.count() == 10);
  CHECK(passed.first() == "a");
  CHECK(passed.last() == "j");
  REQUIRE(drawn.size() == 10);
  for (const auto& [key, times] : drawn) CHECK(std::abs(times - 1000) < 120);
}
