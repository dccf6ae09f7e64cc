// Row locks at the leader: their proofs (K21, K22), and how they outlast connections, pauses and leaders (K10, K24).
#include <doctest/doctest.h>

#include "unit/range/data_group.hpp"

using namespace ddb;
using namespace std::chrono_literals;
using env::LockMode;
using range::test::DataGroup;

namespace {

using Unproven = proto::UnprovenLock::Why;

/// A range with the row "k".
struct SeatRange : DataGroup {
  SeatRange() { commit_now({put("k", "seat")}); }

  proto::ReadRequest wish(LockMode mode) {
    proto::ReadRequest request = get(next_timestamp(), {"k"});
    request.update_id = request.read_ts;
    request.lock = mode;
    request.is_leased = true;
    request.waits = false;
    return request;
  }
  /// Returns the id of a new transaction that has the lock; zero: the row is busy.
  Timestamp lock(LockMode mode) {
    const proto::ReadRequest request = wish(mode);
    return ask<proto::ReadReply>(request).busy.empty() ? request.update_id : Timestamp{};
  }
  proto::CommitRequest booking(Timestamp id, LockMode mode) {
    return {.attempt = {id, next_timestamp()},
            .read_ts = id,
            .writes = {put("b" + std::to_string(id.value), "")},
            .read_spans = {env::point_span("k")},
            .proofs = {{"k", mode, id}}};
  }
  void run_for(Duration time) {
    for (; time > Duration{}; time -= 500ms) host().clock += 500ms, machine().tick();
  }
};

}  // namespace

TEST_CASE("K21: an expired lock fails its proof exactly if another transaction has used a conflicting one") {
  constexpr std::array modes{LockMode::key_share, LockMode::share, LockMode::no_key_update, LockMode::update};
  for (const LockMode first : modes) {
    for (const LockMode second : modes) {
      SeatRange group;
      const Timestamp holder = group.lock(first);
      group.run_for(10s);
      const Timestamp rival = group.lock(second);
      REQUIRE(rival);
      const bool conflicts = range::modes_conflict(first, second);
      if (conflicts) CHECK(group.ask<proto::UnprovenLock>(group.booking(holder, first)).why == Unproven::taken);
      group.ask<proto::CommitReply>(group.booking(rival, second));
      auto again = group.wish(first);  // taking it again does not hide the gap
      again.update_id = holder;
      group.ask<proto::ReadReply>(again);
      if (conflicts) CHECK(group.ask<proto::UnprovenLock>(group.booking(holder, first)).why == Unproven::lost);
      else group.ask<proto::CommitReply>(group.booking(holder, first));
    }
  }
}

TEST_CASE("K21: a lock that another leader granted is proven only if it was handed over directly") {
  for (const uint64_t term : {2, 3}) {
    for (const bool hands_over : {false, true}) {
      SeatRange group;
      const Timestamp holder = group.lock(LockMode::update);
      if (hands_over) group.members[1].machine->told(ReplicaId{1}, *group.machine().bequest(replica::Machine::Heir::successor));
      group.members[1].host.at_term = Term{term};
      group.elect(1);
      group.give();
      const auto commit = group.booking(holder, LockMode::update);
      if (hands_over && term == 2) group.ask<proto::CommitReply>(commit);
      else CHECK(group.ask<proto::UnprovenLock>(commit).why == Unproven::lost);
    }
  }
}

TEST_CASE("K21: a proof in an unknown mode is refused") {
  SeatRange group;
  CHECK(group.ask<Error>(group.booking(group.next_timestamp(), LockMode{5})).code == Code::usage);
}

TEST_CASE("K22: a commit comes after that of the lock's earlier holder, and so does a read at read committed") {
  SeatRange group;
  proto::ReadRequest late = group.wish(LockMode::key_share);
  const Timestamp holder = group.lock(LockMode::update);
  const Timestamp committed = group.ask<proto::CommitReply>(group.booking(holder, LockMode::update)).commit_ts;
  CHECK(group.ask<proto::ReadReply>(late).lock_floor == committed);
  proto::ValidateRequest validate{.attempt = {late.update_id, holder},
                                  .read_ts = late.read_ts,
                                  .at = holder,
                                  .read_spans = {env::point_span("k")},
                                  .proofs = {{"k", LockMode::key_share, {}}}};
  CHECK(group.ask<proto::UnprovenLock>(validate) == proto::UnprovenLock{Unproven::early, "k", committed});
  validate.at = group.next_timestamp();
  group.ask<proto::Done>(validate);
  late.sees_holders = true;
  CHECK(group.ask<proto::ReadReply>(late).read_ts > committed);
}

TEST_CASE("K22: forgotten floors are too high, but not for a lock that is still held") {
  range::RowLocks locks{{}};
  locks.raise_floors(Timestamp{1});
  locks.lock("held", {.id = Timestamp{2}, .mode = LockMode::update, .from = {}}, 0, {});
  CHECK(locks.fix_floor("held", Timestamp{2}, LockMode::update) == Timestamp{1});
  for (size_t i = 0; i < 3 * range::LockFloors::generation_rows; ++i)
    locks.prove({{std::to_string(i), LockMode::share, {}}}, Timestamp{3}, Timestamp{4});
  CHECK(locks.prove({{"0", LockMode::update, Timestamp{2}}}, Timestamp{2}, Timestamp{5}));
  CHECK_FALSE(locks.prove({{"0", LockMode::share, Timestamp{2}}}, Timestamp{2}, Timestamp{5}));
  CHECK_FALSE(locks.prove({{"held", LockMode::update, Timestamp{2}}}, Timestamp{2}, Timestamp{5}));
}

TEST_CASE("K7: a proven lock outlasts the prepare, and ends with the outcome") {
  SeatRange group;
  const auto commit = group.booking(group.lock(LockMode::update), LockMode::update);
  auto request = range::test::prepare(commit, "z");
  request.proofs = commit.proofs;
  request.keeps_locks = true;
  group.ask<proto::PrepareReply>(request);
  CHECK_FALSE(group.lock(LockMode::share));
  group.ask<proto::Done>(proto::ResolveRequest{commit.attempt, commit.attempt.c0, {commit.writes.front().key}});
  CHECK(group.lock(LockMode::share));
}

TEST_CASE("K10: a leased lock outlasts its connection and any pause of the node, but not its lease") {
  SeatRange group;
  REQUIRE(group.lock(LockMode::update));
  group.machine().connection_closed(replica::ConnectionId{1});
  group.run_for(5s);
  group.host().clock += 60s;
  group.run_for(4s);
  CHECK_FALSE(group.lock(LockMode::update));
  group.run_for(2s);
  CHECK(group.lock(LockMode::update));
}

TEST_CASE("K10: another lock ends with its connection, unless a pause of the node has broken that") {
  for (const bool pauses : {false, true}) {
    SeatRange group;
    auto request = group.wish(LockMode::update);
    request.is_leased = false;
    group.ask<proto::ReadReply>(request);
    pauses ? void(group.host().clock += 3s) : group.run_for(3s);
    group.machine().connection_closed(replica::ConnectionId{1});
    CHECK(!group.lock(LockMode::update) == pauses);
  }
}

TEST_CASE("K24: a copied lock keeps others out after an election, and proves nothing") {
  SeatRange group;
  const Timestamp holder = group.lock(LockMode::update);
  group.run_for(1s);
  SUBCASE("it is held") {
    group.elect(0);
    group.give();
    CHECK_FALSE(group.lock(LockMode::update));
    CHECK(group.ask<proto::UnprovenLock>(group.booking(holder, LockMode::update)).why == Unproven::lost);
  }
  SUBCASE("it was released") {
    group.ask<proto::Done>(proto::LeaveRequest{holder, "k"});
    group.run_for(500ms);
    CHECK_FALSE(group.machine().busy());
    group.elect(0);
    group.give();
    CHECK(group.lock(LockMode::update));
  }
}
