// The ordered set of range ids, against std::set.
#include "replica/range_set.hpp"

#include <doctest/doctest.h>

#include <set>

#include "env/random.hpp"

using namespace ddb;

TEST_CASE("a set of ranges holds what std::set does") {
  Random random{1};
  for (const uint64_t stride : {uint64_t{1}, uint64_t{63}, UINT64_MAX / 255}) {
    replica::RangeSet set;
    std::set<RangeId> model;
    for (int step = 0; step < 3000; ++step) {
      const RangeId id{(1 + random.below(255)) * stride};
      const auto next = model.upper_bound(id);
      REQUIRE(set.after(id) == (next == model.end() ? RangeId{} : *next));
      if (random.one_in(2)) {
        set.erase(id);
        model.erase(id);
      } else {
        set.insert(id);
        model.insert(id);
      }
      REQUIRE(set.size() == model.size());
    }
    CHECK(std::ranges::equal(set, model));
    CHECK(set.next_in_turn(*model.rbegin()) == *model.begin());
    for (const RangeId id : set) set.erase(id);
    CHECK(set.empty());
  }
}
