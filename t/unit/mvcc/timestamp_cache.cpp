#include "mvcc/timestamp_cache.hpp"

#include <doctest/doctest.h>

#include <map>

#include "env/random.hpp"
#include "mvcc/key.hpp"

using namespace ddb;

namespace {

Bytes numbered(uint64_t n) { return "k" + std::to_string(1'000'000 + n); }

}  // namespace

TEST_CASE("R3: the floor of a span is that of all its keys and gaps, and of no others") {
  mvcc::TimestampCache floor;
  floor.raise(env::KeySpan{"b", "d"}, Timestamp{5});
  CHECK(floor.at("a") == Timestamp{0});
  CHECK(floor.at("b") == Timestamp{5});
  CHECK(floor.at("c and never written") == Timestamp{5});
  CHECK(floor.at("d") == Timestamp{0});
  floor.raise(env::KeySpan{"c", ""}, Timestamp{9});
  CHECK(floor.at("b") == Timestamp{5});
  CHECK(floor.at("c") == Timestamp{9});
  CHECK(floor.at("zzz") == Timestamp{9});
  floor.raise(env::KeySpan{"", ""}, Timestamp{7});
  CHECK(floor.at("") == Timestamp{7});
  CHECK(floor.at("c") == Timestamp{9});
}

TEST_CASE("a floor never sinks") {
  mvcc::TimestampCache floor;
  floor.raise("k", Timestamp{9});
  floor.raise("k", Timestamp{3});
  floor.raise(env::point_span("k"), Timestamp{2});
  floor.raise_all(Timestamp{4});
  floor.raise_all(Timestamp{1});
  CHECK(floor.at("k") == Timestamp{9});
  CHECK(floor.at("other") >= Timestamp{4});
}

TEST_CASE("spans are kept exactly until the bound") {
  Random random{4};
  mvcc::TimestampCache floor;
  std::map<uint64_t, Timestamp> model;
  for (int i = 0; i < 2000; ++i) {
    const uint64_t start = random.below(300);
    const uint64_t end = start + random.below(20);
    const Timestamp ts{random.below(1000)};
    floor.raise(env::KeySpan{numbered(start), numbered(end)}, ts);
    for (uint64_t n = start; n < end; ++n) model[n] = std::max(model[n], ts);
    const uint64_t probe = random.below(330);
    REQUIRE(floor.at(numbered(probe)) == model[probe]);
  }
  mvcc::TimestampCache::Lookups lookups{floor, {}};
  for (uint64_t i = 0; i < 1000; ++i) {
    const uint64_t probe = i < 330 ? i : random.below(330);
    REQUIRE(lookups.at(numbered(probe)) == model[probe]);
  }
}

TEST_CASE("over its bounds the floor answers higher than the truth, never lower") {
  Random random{5};
  mvcc::TimestampCache floor;
  std::map<uint64_t, Timestamp> model;
  constexpr uint64_t keys = 40'000;
  for (uint64_t now = 1; now < 100'000; ++now) {
    const uint64_t n = random.below(keys);
    if (random.one_in(2)) {
      floor.raise(numbered(n), Timestamp{now});
    } else {
      floor.raise(env::point_span(numbered(n)), Timestamp{now});
    }
    model[n] = Timestamp{now};
    const uint64_t probe = random.below(keys);
    REQUIRE(floor.at(numbered(probe)) >= model[probe]);
    REQUIRE(floor.at(numbered(probe)) <= Timestamp{now});
  }
  CHECK(floor.at("unread") < Timestamp{99'000});  // what is fresh is still told apart
}

TEST_CASE("R3: a key read as of now is open until a timestamp asked for later has come") {
  mvcc::TimestampCache floor;
  constexpr Timestamp unknown = mvcc::TimestampCache::unknown;
  const uint64_t before = floor.ask();
  floor.raise("k", Timestamp{5});
  floor.raise_to_now("k");
  CHECK(floor.at("k") == unknown);
  CHECK(floor.at("k", Timestamp{9}) == Timestamp{8});
  CHECK(floor.at("k", Timestamp{3}) == Timestamp{5});
  CHECK(floor.at("other") < unknown);
  floor.settle(before, Timestamp{10});  // asked for before the read
  CHECK(floor.at("k") == unknown);
  const uint64_t after = floor.ask();
  floor.raise_to_now("m");
  floor.settle(after, Timestamp{20});
  CHECK(floor.at("k") == Timestamp{20});
  CHECK(floor.at("m") == unknown);
  floor.settle(floor.ask(), Timestamp{30});
  CHECK(floor.at("k") == Timestamp{20});
  CHECK(floor.at("m") == Timestamp{30});
}

TEST_CASE("R3: no key is closed by more traffic") {
  mvcc::TimestampCache floor;
  floor.raise_to_now("k");
  for (uint64_t n = 0; n < 100'000; ++n) floor.raise(numbered(n), Timestamp{n});
  CHECK(floor.at("k") == mvcc::TimestampCache::unknown);
}

TEST_CASE("R3: one answer closes all open keys, also after the buckets have doubled or folded") {
  for (const int agings : {0, 1, 2}) {
    mvcc::TimestampCache floor;
    for (uint64_t n = 0; n < 10'000; ++n) floor.raise_to_now(numbered(n));
    for (int i = 0; i < agings; ++i) floor.age();
    CHECK(floor.any_open());
    floor.settle(floor.ask(), Timestamp{7});
    CHECK_FALSE(floor.any_open());
    for (uint64_t n = 0; n < 10'000; ++n) REQUIRE(floor.at(numbered(n)) == Timestamp{7});
  }
}

TEST_CASE("OV13: ageing lowers no floor, closes no key, and frees all in two calls") {
  Random random{6};
  mvcc::TimestampCache floor;
  std::map<uint64_t, Timestamp> model;
  uint64_t now = 0;
  for (int round = 0; round < 60; ++round) {
    for (uint64_t reads = random.below(1 << round % 12); reads > 0; --reads) {
      const uint64_t n = random.below(300);
      model[n] = Timestamp{++now};
      random.one_in(4) ? floor.raise(env::point_span(numbered(n)), model[n]) : floor.raise(numbered(n), model[n]);
    }
    floor.age();
    for (const auto& [n, read_at] : model) REQUIRE((read_at <= floor.at(numbered(n)) && floor.at(numbered(n)) <= Timestamp{now}));
  }
  const uint64_t before = floor.ask();
  floor.raise_to_now("k");
  floor.raise(env::KeySpan{"a", "b"}, Timestamp{++now});
  floor.age();
  CHECK(floor.of_all() < Timestamp{now});
  floor.age();
  CHECK(floor.bytes() == 0);
  floor.settle(before, Timestamp{++now});
  CHECK(floor.at("k") == mvcc::TimestampCache::unknown);
  floor.settle(floor.ask(), Timestamp{++now});
  CHECK(floor.at("k") == Timestamp{now});
}
