#include "keeper/leader_election.hpp"

#include <doctest/doctest.h>

#include "codec/archive.hpp"
#include "keeper/keeper.hpp"
#include "unit/keeper/desk.hpp"
#include "unit/policy/upkeep_model.hpp"

using namespace ddb;
using keeper::LeaderElection;
using test::Desk;

namespace {

/// Three nodes with one range that is too large. It refuses every split, and records what a successor would know at that moment.
struct OversizedRange final : Desk {
  explicit OversizedRange(test::MemoryMeta& shared) : Desk{shared, "first"} {
    model.add_keys(200, 1, policy::Thresholds{}.split_bytes / 150);
    for (int step = 0; step < 10; ++step) model.pass();
    for (const proto::NodeInfo& node : model.nodes)
      REQUIRE(store.txn({}, {{proto::node_prefix + proto::meta_id(node.node.value), codec::encode(node), {}, {}}}));
  }

  Result<Timestamp> time() override { return model.now; }
  std::vector<Result<proto::AdminReply>> ask(const std::vector<proto::NodeInfo>&, const proto::AdminRequest& request,
                                             Duration) override {
    std::vector<Result<proto::AdminReply>> answers;
    if (std::holds_alternative<proto::CutsRequest>(request)) {
      proto::CutsReply cuts;
      for (const auto& key : model.keys) cuts.keys.push_back(key.name);
      answers.emplace_back(proto::AdminReply{cuts});
    } else if (std::holds_alternative<proto::NodeStatusRequest>(request)) {
      const auto& range = model.ranges.front();
      for (const proto::ReplicaInfo& replica : range.descriptor.replicas) {
        proto::NodeStatusReply status;
        status.store = replica.store;
        proto::ReplicaStatus& own = status.replicas.emplace_back();
        own.descriptor = range.descriptor;
        own.replica = replica.id;
        own.leader = range.leader;
        answers.emplace_back(proto::AdminReply{status});
      }
    } else {
      const policy::Figures figures = model.figures();
      for (const auto& said : figures.said) answers.emplace_back(proto::AdminReply{said});
    }
    return answers;
  }
  Result<proto::RangeReply> send(const Bytes& key, const proto::RangeRequestBody& body, uint32_t, Instant) override {
    if (std::holds_alternative<proto::SplitRequest>(body)) was_stored.push_back(keeper::recall(*this).value().cuts.contains(key));
    return fail(Code::refused, "not now");
  }
  Duration patience() override { return std::chrono::seconds{1}; }

  test::ModelCluster model{3};
  std::vector<bool> was_stored;  // for each split request: whether the metadata had its key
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

TEST_CASE("U8: a split's key is stored before its request leaves, so that a successor can merge it again") {
  test::MemoryMeta meta;
  OversizedRange cluster{meta};
  int tasks = 0;
  keeper::Shell shell;
  shell.spawn = [&](const std::function<void()>& task) {
    if (++tasks > 1) task();  // the first one renews the lease for ever
  };
  shell.tell = [](const policy::Decision&, const std::vector<Bytes>&, Timestamp) {};
  shell.note = [](const std::string&) {};
  keeper::Keeper upkeep{cluster, {.once = true}, shell};
  REQUIRE(upkeep.run());
  REQUIRE(cluster.was_stored.size() == 1);
  CHECK(std::ranges::count(cluster.was_stored, true) == 1);
}
