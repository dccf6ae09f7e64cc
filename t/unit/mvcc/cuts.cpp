// Where spans are cut to be read in parts (X6).
#include "mvcc/cuts.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <utility>

#include "env/random.hpp"

using namespace ddb;

TEST_CASE("X6: cuts divide evenly spread keys evenly") {
  const auto cuts = mvcc::keys_between("table/0", "table/8", 4);
  REQUIRE(cuts.size() == 3);
  CHECK(cuts[0].starts_with("table/2"));
  CHECK(cuts[1].starts_with("table/4"));
  CHECK(cuts[2].starts_with("table/6"));
}

TEST_CASE("X6: there are no cuts for one part, one key, or keys that differ very late") {
  CHECK(mvcc::keys_between("a", "z", 1).empty());
  CHECK(mvcc::keys_between("a", "a", 4).empty());
  CHECK(mvcc::keys_between("z", "a", 4).empty());
  CHECK(mvcc::keys_between(Bytes(300, 'k') + "a", Bytes(300, 'k') + "z", 4).empty());
}

TEST_CASE("X6: cuts of any two keys ascend, and lie between them") {
  Random random{1};
  const auto draw = [&] {
    Bytes key(random.below(12), '\0');
    for (char& byte : key) byte = BytesView{"\0\1\x7f\x80\xff", 5}[random.below(5)];
    return key;
  };
  size_t cut = 0;
  for (int i = 0; i < 5000; ++i) {
    const Bytes first = draw(), last = draw();
    const auto parts = static_cast<uint32_t>(random.below(40));
    Bytes before = first;
    const auto keys = mvcc::keys_between(first, last, parts);
    CHECK(keys.size() < std::max(parts, 1U));
    for (const Bytes& key : keys) CHECK(std::exchange(before, key) < key);
    CHECK((keys.empty() || before <= last));
    cut += keys.size();
  }
  CHECK(cut > 10'000);
}
