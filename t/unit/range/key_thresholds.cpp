// A range whose keys have different thresholds (F17).
#include <doctest/doctest.h>

#include "env/random.hpp"
#include "unit/range/data_group.hpp"

using namespace ddb;
using proto::Thresholds;
using range::test::DataGroup;

namespace {

/// Keys a, h and p are written before and after `held`. A reader holds those that begin with h.
struct PartlyHeldGroup : DataGroup {
  PartlyHeldGroup() : DataGroup{with_tentatives()} {
    commit_now({put("a", "old"), put("h", "old"), put("p", "old")});
    held = next_timestamp();
    commit_now({put("a", "new"), put("h", "new"), erase("p")});
  }
  static range::DataOptions with_tentatives() {
    range::DataOptions all;
    all.tentative.keys_min = 1;
    return all;
  }

  void collect() {
    host().allowed.threshold = held;
    host().allowed.by_key = Thresholds{held}.within({"h", "i"}, next_timestamp());
    sweep();
  }
  void sweep() {
    for (int ticks = 0; ticks < 12; ++ticks) machine().tick(), settle();
    check_replicas_agree();
  }
  size_t versions() { return host().rows[env::Table::data].size(); }

  Timestamp held;
};

}  // namespace

TEST_CASE("F17: a range removes the garbage beside a hold, and refuses what needs it") {
  PartlyHeldGroup group;
  group.collect();
  CHECK(group.versions() == 3);
  CHECK(group.value("h", group.held) == "old");
  CHECK(group.ask<proto::ReadReply>(DataGroup::scan(group.held, "h", "i")).rows.size() == 1);
  auto batch = DataGroup::scan(group.held, "h", "j");
  CHECK(group.ask<Error>(batch).code == Code::too_old);
  batch.spans = {*std::exchange(batch.scan, std::nullopt)};
  CHECK(group.ask<Error>(batch).code == Code::too_old);
  CHECK(group.ask<Error>(DataGroup::get(group.held, {"h", "p"})).code == Code::too_old);
  CHECK(group.ask<Error>(DataGroup::get(group.held.prev(), {"h"})).code == Code::too_old);

  // No trace is left of the erasure of p.
  CHECK(group.ask<Error>(group.txn_since(group.held, {DataGroup::put("p", "x")})).code == Code::conflict);
  CHECK(group.ask<Error>(group.txn_since(group.held, {DataGroup::put("h2", "x")}, {{"p", "q"}})).code == Code::conflict);
  group.ask<proto::CommitReply>(group.txn_since(group.held, {DataGroup::put("h2", "x")}, {{"h1", "i"}}));

  const size_t entries = group.log.size();
  group.sweep();
  CHECK(group.log.size() == entries);
  group.host().allowed = {.threshold = group.next_timestamp(), .dropped = {}};
  group.sweep();
  CHECK(group.versions() == 3);  // with h2
  CHECK_FALSE(group.machine().record().by_key);
}

TEST_CASE("F17: a range that is wholly held writes nothing while other thresholds rise") {
  PartlyHeldGroup group;
  for (auto& member : group.members) member.host.range.span = {"h", "i"};
  group.collect();
  const size_t entries = group.log.size();
  group.collect();
  CHECK(group.log.size() == entries);
}

TEST_CASE("F17: a dropped table goes unless it is held") {
  PartlyHeldGroup group;
  group.host().allowed.dropped = {{{"a", "b"}, group.next_timestamp()}, {{"h", "i"}, group.next_timestamp()}};
  group.collect();
  CHECK(group.host().clear == std::vector<env::KeySpan>{{"a", "b"}});
  CHECK(group.value("h", group.held) == "old");
}

TEST_CASE("F17: a large commit stays invisible to a held reader, and keeps no garbage of others") {
  PartlyHeldGroup group;
  auto large = range::test::prepare(group.txn({DataGroup::put("h", "large")}), "z");
  large.large = true;
  REQUIRE(group.ask<proto::PrepareReply>(large).tentative);
  group.held = group.next_timestamp();
  group.ask<proto::Done>(proto::ResolveRequest{large.attempt, group.next_timestamp(), {"h"}});
  group.commit_now({DataGroup::erase("a")});
  group.collect();
  CHECK(group.value("h", group.held) == "new");
  CHECK(group.versions() == 2);
}

TEST_CASE("F17: beside an earlier release, all keys have the lowest threshold") {
  PartlyHeldGroup group;
  group.host().known_level = proto::level_of_key_thresholds - 1;
  group.collect();
  CHECK(group.versions() == 6);
  CHECK(group.machine().record().threshold == group.held);
}

TEST_CASE("F17: a merge with a neighbour that has collected further spares held keys") {
  PartlyHeldGroup group;
  for (auto& member : group.members) member.host.range.span = {"", "h"};
  group.collect();
  replica::DataRecord merged;  // of a neighbour that has never collected
  merged.raise_thresholds(group.machine().record().thresholds());
  CHECK(merged.threshold_at("a") > group.held);
  CHECK(merged.threshold_at("h") <= group.held);
}

TEST_CASE("F17: thresholds combine as they would key by key") {
  Random random{1};
  const auto key_at = [](uint64_t place) { return Bytes(place % 8, 'k'); };  // empty at both ends
  Thresholds all;
  std::array<Timestamp, 8> model{};
  for (int step = 0; step < 500; ++step) {
    const uint64_t start = random.below(8), end = start + 1 + random.below(8 - start);
    const env::KeySpan span{key_at(start), key_at(end)};
    const auto inside = std::span{model}.subspan(start, end - start);
    REQUIRE(all.lowest(span) == std::ranges::min(inside));
    REQUIRE(all.highest(span) == std::ranges::max(inside));
    const Timestamp ts{random.below(5)};
    const bool rises = random.below(2) == 0;
    for (Timestamp& one : inside) one = rises ? std::max(one, ts) : std::min(one, ts);
    all = rises ? Thresholds::higher(all, Thresholds{ts}.within(span, {}))
                : Thresholds::lower(all, Thresholds{ts}.within(span, Thresholds::unlimited));
    REQUIRE(all.is_uniform() == (std::ranges::min(model) == std::ranges::max(model)));
    REQUIRE(codec::decode<Thresholds>(codec::encode(all)).value() == all);
  }
}
