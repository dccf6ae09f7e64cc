#include "keeper/leader_election.hpp"

#include <doctest/doctest.h>

#include "unit/sql/memory_meta.hpp"

using namespace ddb;
using keeper::LeaderElection;

namespace {

/// Metadata and a clock; no nodes.
struct Desk final : keeper::Cluster {
  Desk(test::MemoryMeta& shared, std::string own) : store{shared}, who{std::move(own)} {}

  std::string name() override { return who; }
  Instant now() override { return store.now(); }
  Result<void> pause(Duration length) override {
    store.advance(length);
    return {};
  }
  bool ending() override { return false; }
  env::Meta& meta() override { return store; }
  Result<Timestamp> time() override { return Timestamp{1}; }
  std::vector<Result<proto::AdminReply>> ask(const std::vector<proto::NodeInfo>&, const proto::AdminRequest&, Duration) override {
    return {};
  }
  Result<proto::RangeReply> send(const Bytes&, const proto::RangeRequestBody&, uint32_t, Instant) override {
    return fail(Code::unavailable, "no nodes");
  }
  Duration patience() override { return {}; }
  Result<bool> has_row(const env::KeySpan&) override { return false; }

  test::MemoryMeta& store;
  const std::string who;
};

Bytes read(test::MemoryMeta& meta, BytesView key) {
  const auto found = meta.range(key, {});
  return found->entries.empty() ? "" : found->entries.front().value;
}

}  // namespace

TEST_CASE("U15: who slept writes nothing over what the next one remembers") {
  test::MemoryMeta meta;
  Desk first{meta, "first"}, second{meta, "second"};
  LeaderElection slept{first}, heir{second};
  REQUIRE(slept.take().value());
  REQUIRE(slept.write({{"upkeep/x", "old", {}, {}}}));
  CHECK_FALSE(heir.take().value());
  CHECK(heir.holder() == "first");

  meta.advance(LeaderElection::term * 2);
  REQUIRE(heir.take().value());
  REQUIRE(heir.write({{"upkeep/x", "new", {}, {}}}));

  const auto late = slept.write({{"upkeep/x", "late", {}, {}}});
  REQUIRE_FALSE(late);
  CHECK(late.error().code == Code::not_found);
  CHECK(read(meta, "upkeep/x") == "new");
  CHECK_FALSE(slept.held());
}

TEST_CASE("U15: who has the office again after another one had it can tell") {
  test::MemoryMeta meta;
  Desk first{meta, "first"}, second{meta, "second"};
  LeaderElection slept{first}, heir{second};
  REQUIRE(slept.take().value());
  const Revision since = slept.since();
  REQUIRE(slept.take().value());
  CHECK(slept.since() == since);

  meta.advance(LeaderElection::term * 2);
  REQUIRE(heir.take().value());
  heir.leave();
  REQUIRE(slept.take().value());
  CHECK(slept.since() != since);
}
