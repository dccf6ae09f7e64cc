// The hash table by range id, against std::map.
#include "replica/range_table.hpp"

#include <doctest/doctest.h>

#include <map>

#include "env/random.hpp"

using namespace ddb;

TEST_CASE("a table of ranges holds what a map does") {
  Random random{1};
  for (const size_t count : {4, 30, 1000}) {
    std::vector<RangeId> ids(count);
    for (RangeId& id : ids) id = RangeId{random.next() | 1};
    replica::RangeTable<int> table;
    std::map<RangeId, int> model;
    for (int step = 0; step < 20'000; ++step) {
      const RangeId id = ids[random.below(count)];
      REQUIRE((table.find(id) != nullptr) == model.contains(id));
      if (random.one_in(3)) {
        table.erase(id);
        model.erase(id);
      } else {
        REQUIRE(++table[id] == ++model[id]);
      }
    }
    CHECK(table.find(RangeId{}) == nullptr);
  }
}
