// Which history a cluster may continue, and which one a restore means: J31, J32.
#include "backup/timeline.hpp"

#include <doctest/doctest.h>

#include <random>

#include "backup/format.hpp"

using namespace ddb;
using namespace ddb::backup;

namespace {

constexpr Timeline branch{0x5d1c0a7e};

Timestamp tick(uint64_t number) { return Timestamp::of(number, 0); }
Part file_of(Timeline timeline, uint64_t from, uint64_t to) {
  return {from == 0 ? Kind::full : Kind::incr, tick(from), tick(to), 0, timeline};
}
Parts sorted_files(Parts parts) {
  sort_parts(parts);
  return parts;
}

}  // namespace

TEST_CASE("J31: the name of a file has its timeline, but for the first") {
  CHECK(file_of(branch, 0, 1000).name() == "19700101T000001Z-65536000-0.5d1c0a7e.full");
  for (const Timeline timeline : {Timeline::first, Timeline{1}, branch}) {
    CHECK(Part::named(file_of(timeline, 5, 9).name())->timeline == timeline);
    CHECK(timeline_named(name_of(timeline)) == timeline);
  }
  for (const char* other : {"", "5d1c", "00000000", "5D1C0A7E0"}) CHECK_FALSE(timeline_named(other));
  CHECK_FALSE(Part::named("19700101T000001Z-65536000-0.first.full"));
}

TEST_CASE("J31: a restore takes the timeline that has replaced the others, and asks about those that ran side by side") {
  Parts parts{file_of(Timeline::first, 0, 10), file_of(Timeline::first, 10, 20), file_of(branch, 0, 30), file_of(branch, 30, 50)};
  CHECK(choose_timeline(parts, {}, "b") == branch);
  CHECK(choose_timeline(parts, tick(15), "b") == Timeline::first);
  parts.push_back(file_of(Timeline::first, 20, 40));
  parts = sorted_files(parts);
  for (const Timestamp at : {Timestamp{}, tick(30), tick(40)}) CHECK_FALSE(choose_timeline(parts, at, "b"));
  CHECK(choose_timeline(parts, tick(29), "b") == Timeline::first);
  CHECK(choose_timeline(parts, tick(41), "b") == branch);
}

TEST_CASE("J31: the timeline of a copy never replaces the original's") {
  std::mt19937_64 random{1};
  for (int round = 0; round < 100; ++round) {
    const bool is_of_copy = round % 2 == 0;
    const Parts parts{file_of(Timeline::first, 0, 10), file_of(new_timeline(random(), is_of_copy), 0, 30)};
    CHECK(choose_timeline(parts, {}, "b").has_value() != is_of_copy);
  }
  const ChainRecord record{.oracles = {"a:1", "b:1"}};
  CHECK(record.has_moved_to({"a:2", "b:2"}));
  CHECK_FALSE(record.has_moved_to({"c:1", "b:1"}));
  CHECK_FALSE(record.has_moved_to({}));
}

TEST_CASE("J31: a cluster knows its files after any kills, and no snapshot knows a later one") {
  for (uint32_t seed = 0; seed < 30; ++seed) {
    CAPTURE(seed);
    std::mt19937 random{seed};
    ChainRecord record, snapshot;
    Parts parts;
    bool has_newer_file = false;
    for (uint64_t now = 1; now < 300; ++now) {
      if (random() % 40 == 0) {
        snapshot = record;
        has_newer_file = false;
      }
      record.add(tick(now), parts);
      const bool appears = parts.empty() || random() % (1 + 2 * seed) == 0;
      if (appears) parts.push_back(file_of(Timeline::first, parts.empty() ? 0 : parts.back().to.millis(), now));
      has_newer_file |= appears;
      REQUIRE(is_own_timeline({&record, 1}, parts));
      REQUIRE(is_own_timeline({&snapshot, 1}, parts) == !has_newer_file);
      REQUIRE(record.ends.size() <= 50);
    }
  }
}

TEST_CASE("J31: a copy's file is noticed behind a newer one, unless another record of the cluster has it") {
  std::vector<ChainRecord> records{{.ends = {tick(10), tick(30)}}};
  const Parts parts{file_of(branch, 0, 10), file_of(branch, 0, 20), file_of(branch, 10, 30)};
  CHECK_FALSE(is_own_timeline(records, parts));
  records.push_back({.horizon = tick(90), .ends = {tick(90)}});
  CHECK_FALSE(is_own_timeline(records, parts));
  records.push_back({.ends = {tick(20)}});
  CHECK(is_own_timeline(records, parts));
}

TEST_CASE("J32: an increment follows its beginning, and the backups that it names") {
  Head head{.from = tick(10), .to = tick(30)};
  CHECK(head.may_follow(tick(15)));
  head.follows = {{tick(20), tick(21)}};
  for (uint64_t end = 10; end < 30; ++end) CHECK(head.may_follow(tick(end)) == (end == 10 || end == 20 || end == 21));
}
