// What a commit says about its row locks (K21), what it does if one was lost (K23), and what ROLLBACK TO spares it (K7).
#include "unit/txn/one_range.hpp"

using namespace one_range;

namespace {

/// One statement, which locks an existing row.
void lock_row_at(World& world, const Bytes& key, env::LockMode mode, uint64_t ts) {
  world.coordinator.next_statement(false);
  world.coordinator.lock({key}, mode, true);
  if (!world.coordinator.read_ts()) world.give_timestamp(ts);
  world.sent();
  world.reply(values({"row"}));
  CHECK(world.read_done());
}

CommitRequest commit_of_k(World& world) {
  world.coordinator.commit({{WriteKind::put, "k", "v", Timestamp{10}}});
  world.give_timestamp(30);
  return world.sent_as<CommitRequest>();
}

}  // namespace

TEST_CASE("K21: at every level a commit names the locks that its writes do not prove") {
  for (const auto level : {env::Isolation::serializable, env::Isolation::snapshot, env::Isolation::read_committed}) {
    World world{{.isolation = level}};
    lock_row_at(world, "k", env::LockMode::no_key_update, 10);
    lock_row_at(world, "parent", env::LockMode::key_share, 20);
    CHECK(commit_of_k(world).proofs == std::vector<proto::LockProof>{{"parent", env::LockMode::key_share, {}}});
  }
}

TEST_CASE("K21: the reads of the statement that takes the first lock are guarded") {
  World world{{.isolation = env::Isolation::read_committed}};
  world.read("subquery", 10);
  world.coordinator.lock({"k"}, env::LockMode::no_key_update, true);
  world.sent();
  world.reply(values({"row"}));
  CHECK(world.read_done());
  CHECK(commit_of_k(world).proofs == std::vector<proto::LockProof>{{"k", env::LockMode::no_key_update, Timestamp{10}}});
}

TEST_CASE("K23: after a lost lock the commit validates what was read under it") {
  World world{{.isolation = env::Isolation::read_committed}};
  world.read("before", 5);
  lock_row_at(world, "k", env::LockMode::no_key_update, 10);
  world.coordinator.next_statement(false);
  world.read("under", 20);
  const CommitRequest first = commit_of_k(world);
  CHECK(first.proofs == std::vector<proto::LockProof>{{"k", env::LockMode::no_key_update, Timestamp{10}}});
  CHECK(first.read_spans.empty());
  world.reply(proto::UnprovenLock{proto::UnprovenLock::Why::lost, "k", Timestamp{25}});
  world.sent_as<SettleRequest>();
  world.reply(SettleReply{});
  world.give_timestamp(40);
  CHECK(world.sent_as<proto::ValidateRequest>().read_spans == std::vector{span_of("k")});
  world.reply(proto::Done{});
  CHECK(world.sent_as<proto::ValidateRequest>().read_spans == std::vector{span_of("under")});
  SUBCASE("it has changed") {
    world.reply(conflict);
    CHECK(world.coordinator.take().outcome->error().message == "the lock on key 6b was lost");
  }
  SUBCASE("it has not") {
    world.reply(proto::Done{});
    world.give_timestamp(50);
    const auto second = world.sent_as<CommitRequest>();
    CHECK(second.proofs.empty());
    CHECK(second.read_spans == std::vector{span_of("under")});
  }
}

TEST_CASE("K7: ROLLBACK TO undoes the validated reads and the proofs of later statements, and no others") {
  for (const auto level : {env::Isolation::snapshot, env::Isolation::read_committed}) {
    World world{{.isolation = level}};
    world.coordinator.validate_reads(true);
    world.read("before", 10);
    env::LockMark savepoint = world.coordinator.lock_mark();
    savepoint.undoes_reads = true;
    lock_row_at(world, "parent", env::LockMode::key_share, 20);
    world.read("children", 20);
    world.coordinator.unlock_since(savepoint);
    world.sent_as<proto::LeaveRequest>();
    const CommitRequest request = commit_of_k(world);
    CHECK(request.read_spans == std::vector{span_of("before")});
    CHECK(request.proofs.empty());
  }
}
