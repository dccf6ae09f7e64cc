// Which step of a merge comes next, by what the stores say (M1-M3).
#include "policy/merger.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <functional>

using namespace ddb;
using policy::Merger;

namespace {

constexpr RangeId left{4};
constexpr RangeId right{7};
constexpr Instant start{std::chrono::hours{1}};

/// Three stores with two ranges, and what they do with requests: at once, everywhere.
struct Cluster {
  Cluster() {
    for (uint64_t i = 1; i <= 3; ++i) {
      proto::NodeStatusReply store;
      store.store = StoreId{100 + i};
      for (const auto& range : {describe(left, {"a", "m"}), describe(right, {"m", "z"})}) {
        proto::ReplicaStatus replica;
        replica.descriptor = range;
        replica.replica = ReplicaId{i};
        replica.applied = LogIndex{20};
        store.replicas.push_back(replica);
      }
      stores.push_back(store);
    }
  }

  static proto::RangeDescriptor describe(RangeId id, env::KeySpan span) {
    proto::RangeDescriptor range{id, std::move(span), {1, 3}, {}, ReplicaId{4}};
    for (uint64_t i = 1; i <= 3; ++i) range.replicas.push_back({ReplicaId{i}, StoreId{100 + i}, NodeId{i}});
    return range;
  }
  void each(RangeId range, const std::function<void(proto::ReplicaStatus&)>& change) {
    for (auto& store : stores) {
      for (auto& replica : store.replicas) {
        if (replica.descriptor.id == range) change(replica);
      }
    }
  }
  proto::ReplicaStatus& one(size_t store, RangeId range) {
    return *std::ranges::find(stores.at(store).replicas, range, [](const auto& replica) { return replica.descriptor.id; });
  }
  void freeze(const proto::Freeze& by, bool held = true) {
    each(right, [&](auto& replica) {
      replica.frozen = proto::Frozen{by, LogIndex{21}, Term{6}};
      replica.holds_freeze = held;
    });
  }
  proto::RangeDescriptor raise(RangeId range) {
    each(range, [](auto& replica) {
      ++replica.descriptor.epoch.split;
      replica.frozen.reset();
    });
    return one(0, range).descriptor;
  }

  std::vector<proto::NodeStatusReply> stores;
};

template <class T>
T asked(Merger::Step step) {
  const auto* ask = std::get_if<Merger::Ask>(&step);
  REQUIRE(ask != nullptr);
  REQUIRE(std::holds_alternative<T>(ask->request.step));
  return std::get<T>(ask->request.step);
}

Error refused(Merger::Step step) {
  const auto* over = std::get_if<Merger::Over>(&step);
  REQUIRE(over != nullptr);
  REQUIRE_FALSE(*over);
  return over->error();
}

const proto::Freeze by_left{left, {1, 3}, "a"};

}  // namespace

TEST_CASE("A7: no merge begins while a disk has no room for it: clients would wait in vain") {
  Cluster cluster;
  cluster.stores[1].full = true;
  Merger merger{left};
  const Error error = refused(merger.next(cluster.stores, start));
  CHECK(error.code == Code::refused);
  CHECK(error.message.find("disk of node 2") != std::string::npos);
}

TEST_CASE("SK14: no merge begins while a store is slow") {
  Cluster cluster;
  cluster.stores[1].vitals.ailment = proto::Ailment::slow_disk;
  CHECK(refused(Merger{left}.next(cluster.stores, start)).message == "node 2 is much slower than others");
}

TEST_CASE("M1, M2: freeze, wait until every replica holds that, absorb") {
  Cluster cluster;
  Merger merger{left};
  CHECK(asked<proto::Freeze>(merger.next(cluster.stores, start)) == by_left);
  CHECK(asked<proto::Freeze>(merger.next(cluster.stores, start)) == by_left);  // whatever became of the first one
  cluster.freeze(by_left);
  for (const auto& lacking : {+[](proto::ReplicaStatus& replica) { replica.holds_freeze = false; },
                              +[](proto::ReplicaStatus& replica) { replica.frozen.reset(); },
                              +[](proto::ReplicaStatus& replica) { replica.replica = ReplicaId{9}; }}) {
    const auto before = cluster.one(2, right);
    lacking(cluster.one(2, right));
    CHECK(std::holds_alternative<Merger::Wait>(merger.next(cluster.stores, start)));
    cluster.one(2, right) = before;
  }
  const auto absorb = asked<proto::Absorb>(merger.next(cluster.stores, start));
  CHECK(absorb == proto::Absorb{right, {1, 3}, LogIndex{21}, Term{6}});
  cluster.one(1, left).descriptor.span.end = "z";
  cluster.one(1, left).descriptor.epoch.split = 4;
  cluster.one(1, left).applied = LogIndex{22};
  const auto over = merger.next(cluster.stores, start);
  REQUIRE(std::holds_alternative<Merger::Over>(over));
  CHECK(std::get<Merger::Over>(over)->span.end == "z");
}

TEST_CASE("another one goes on with what is frozen") {
  Cluster cluster;
  cluster.freeze(by_left);
  Merger merger{left};
  CHECK(std::holds_alternative<Merger::Wait>(merger.next(cluster.stores, start)));
  asked<proto::Absorb>(merger.next(cluster.stores, start));
}

TEST_CASE("M3: a node falls silent, or it takes too long: fence first, then unfreeze; and again until that is seen") {
  for (const bool silent : {false, true}) {
    Cluster cluster;
    Merger merger{left};
    merger.next(cluster.stores, start);
    cluster.freeze(by_left, false);
    merger.next(cluster.stores, start);
    if (silent) cluster.stores.pop_back();
    const Instant now = start + (silent ? Duration{0} : Merger::patience + std::chrono::seconds{1});
    asked<proto::Fence>(merger.next(cluster.stores, now));
    merger.answered(proto::Redirect{});
    asked<proto::Fence>(merger.next(cluster.stores, now));
    const auto evidence = cluster.raise(left);
    merger.answered(proto::SplitReply{evidence});
    CHECK(asked<proto::Unfreeze>(merger.next(cluster.stores, now)).left == evidence);
    asked<proto::Unfreeze>(merger.next(cluster.stores, now));
    cluster.raise(right);
    CHECK(refused(merger.next(cluster.stores, now)).code == (silent ? Code::unavailable : Code::try_again));
  }
}

TEST_CASE("M3: COMMIT was faster than its undoing: merged it is") {
  Cluster cluster;
  Merger merger{left};
  merger.next(cluster.stores, start);
  cluster.freeze(by_left, false);
  merger.next(cluster.stores, start);
  asked<proto::Fence>(merger.next(cluster.stores, start + 2 * Merger::patience));
  auto merged = Cluster::describe(left, {"a", "z"});
  merger.answered(proto::SplitReply{merged});
  const auto over = merger.next(cluster.stores, start);
  REQUIRE(std::holds_alternative<Merger::Over>(over));
  CHECK(std::get<Merger::Over>(over) == merged);
}

TEST_CASE("what an earlier merge left frozen, for a left half of another epoch, is undone at that one's first key") {
  Cluster cluster;
  cluster.freeze({RangeId{3}, {1, 2}, "A"});
  Merger merger{left};
  const auto step = merger.next(cluster.stores, start);
  REQUIRE(std::holds_alternative<Merger::Ask>(step));
  CHECK(std::get<Merger::Ask>(step).request.key == "A");
  asked<proto::Fence>(step);
}

TEST_CASE("what cannot be merged is refused before anything is touched, and says what to do") {
  Cluster cluster;
  CHECK(refused(Merger{RangeId{99}}.next(cluster.stores, start)).code == Code::not_found);
  cluster.each(right, [](auto& replica) { replica.descriptor.span.end = {}; });
  CHECK(refused(Merger{right}.next(cluster.stores, start)).code == Code::refused);

  Cluster moved;
  moved.each(right, [](auto& replica) { replica.descriptor.replicas[2] = {ReplicaId{4}, StoreId{104}, NodeId{4}}; });
  const Error elsewhere = refused(Merger{left}.next(moved.stores, start));
  CHECK(elsewhere.code == Code::refused);
  CHECK(elsewhere.message == "range 4 is on nodes 1,2,3, and range 7 on 1,2,4");
  CHECK(elsewhere.hint == "first: ddb-split move 7 4 3");

  Cluster down;
  down.stores.pop_back();
  const Error silent = refused(Merger{left}.next(down.stores, start));
  CHECK(silent.code == Code::unavailable);
  CHECK(silent.message == "node 3 does not answer for range 4");

  Cluster lagging;
  lagging.one(1, right).applied = LogIndex{5000};
  CHECK(refused(Merger{left}.next(lagging.stores, start)).code == Code::try_again);
}
