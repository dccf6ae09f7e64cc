// Requests and entries whose rows are not in memory (OV6, OV7).
#include <doctest/doctest.h>

#include "data_group.hpp"
#include "split_group.hpp"
#include "unit/support/cold_state.hpp"

using namespace ddb;
using range::test::DataGroup;

namespace {

/// While it lives, the member's rows are on a disk that reads when the test says so.
class SlowDisk {
 public:
  SlowDisk(DataGroup& group, size_t member) : group_{group}, member_{group.members[member]} {
    state_.cool();
    member_.host.cold = &state_;
    member_.host.on_postponed = [this] { read(); };
  }
  ~SlowDisk() { member_.host.cold = nullptr; }

  /// Ends the fetches under way.
  void read() {
    for (const auto& done : std::exchange(fetches_, {})) done();
    ++rounds;
  }
  /// Reads until nothing waits. Before each `evict_every`th round all rows leave the memory.
  void serve(int evict_every = 1'000) {
    for (group_.give(); !fetches_.empty(); group_.give()) {
      if (rounds % evict_every == 0) state_.evict();
      read();
      member_.machine->fetched();
    }
  }

  void evict() { state_.evict(); }

  int rounds = 0;
  std::function<bool()> is_cold = [] { return true; };  // asked for each row that is not known to be in memory

 private:
  DataGroup& group_;
  DataGroup::Member& member_;
  std::vector<std::function<void()>> fetches_;
  ddb::test::ColdState state_{member_.host.rows, [this] { return is_cold(); },
                              [this](auto done) { fetches_.push_back(std::move(done)); }};
};

std::vector<env::Write> numbered_puts(int count) {
  std::vector<env::Write> writes;
  for (int i = 0; i < count; ++i) writes.push_back(DataGroup::put("k" + std::to_string(1'000 + i), "old"));
  return writes;
}

}  // namespace

TEST_CASE("disk: a cold read waits while a warm one is answered (OV6)") {
  DataGroup group;
  group.commit_now({DataGroup::put("a", "1"), DataGroup::put("b", "2")});
  const Timestamp ts = group.next_timestamp();
  SUBCASE("of the present") {}
  SUBCASE("of the past") { group.host().closed_up_to = ts; }
  SlowDisk disk{group, 0};
  group.send(DataGroup::get(ts, {"a"}));
  disk.serve();
  const uint64_t cold = group.send(DataGroup::get(ts, {"b"}));
  CHECK(group.value("a", ts) == "1");
  CHECK_FALSE(group.answered(cold));
  std::vector<replica::RequestToken> waiters;
  group.machine().list_disk_waiters(waiters, false);
  CHECK(waiters.size() == 1);
  disk.serve();
  CHECK(group.answer<proto::ReadReply>(cold).values.at(0) == "2");
}

TEST_CASE("disk: a read sees the commit that overtook it while it waited (OV6, R1)") {
  DataGroup group;
  group.commit_now({DataGroup::put("a", "1"), DataGroup::put("b", "2")});
  const proto::CommitRequest writer = group.txn({DataGroup::put("c", "3")});
  SlowDisk disk{group, 0};
  // Choosing the mode of the lock misses, so the read has raised no floor yet.
  proto::ReadRequest read = DataGroup::get(group.next_timestamp(), {"a", "c"});
  read.update_id = read.read_ts;
  read.lock = env::LockMode::key_share;
  read.absent_lock = env::LockMode::none;
  read.waits = false;
  const uint64_t cold = group.send(read);
  group.give();
  const uint64_t commit = group.send(writer);
  disk.serve();
  group.commit();
  disk.serve();
  CHECK(group.answer<proto::CommitReply>(commit).commit_ts < read.read_ts);
  CHECK(group.answer<proto::ReadReply>(cold).values.at(1) == "3");
}

TEST_CASE("disk: a write of many cold keys reads them together and finds the one that exists (OV7)") {
  DataGroup group;
  auto writes = numbered_puts(1'000);
  group.commit_now(writes);
  writes.back().kind = env::WriteKind::insert;
  SlowDisk disk{group, 0};
  const uint64_t request = group.send(group.txn(writes));
  SUBCASE("with enough memory") { disk.serve(); }
  SUBCASE("with pages that do not stay") {
    group.give();
    disk.read();
    disk.evict();
    group.machine().fetched();
    disk.serve(2);
  }
  CHECK(group.refusal(request) == Code::exists);
  CHECK(disk.rounds < 10);
}

TEST_CASE("disk: a write that misses again and again repeats few of its lookups (OV7)") {
  constexpr int keys = 6'000;
  DataGroup group;
  const auto writes = numbered_puts(keys);
  group.commit_now(writes);
  SlowDisk disk{group, 0};
  int lookups = 0, round = -1, in_round = 0;
  disk.is_cold = [&] {
    ++lookups;
    if (std::exchange(round, disk.rounds) != disk.rounds) in_round = 0;
    return ++in_round == 300;
  };
  const uint64_t request = group.send(group.txn(writes));
  disk.serve(1);
  group.settle();
  group.answer<proto::CommitReply>(request);
  CHECK(disk.rounds >= keys / 400);
  CHECK(lookups < 4 * keys);
}

TEST_CASE("disk: validation goes on where it has missed and finds a change at the end (OV7)") {
  DataGroup group;
  group.commit_now(numbered_puts(30));
  const Timestamp read_ts = group.next_timestamp();
  group.commit_now({DataGroup::put("k1029", "new")});
  group.elect(1);  // it does not remember that write
  group.give();
  SlowDisk disk{group, 1};
  const uint64_t request = group.send(group.txn_since(read_ts, {DataGroup::put("w", "1")}, {{"k", "l"}}));
  disk.serve(8);
  CHECK(group.refusal(request) == Code::conflict);
  CHECK(disk.rounds < 60);
}

TEST_CASE("disk: a follower applies cold entries as its leader did (OV6, A4)") {
  DataGroup group;
  const proto::CommitRequest txn = group.txn(numbered_puts(100));
  group.ask<proto::PrepareReply>(range::test::prepare(txn, "y"));
  proto::ResolveRequest resolve{txn.attempt, txn.attempt.c0, {}};
  for (const env::Write& write : txn.writes) resolve.keys.push_back(write.key);
  group.ask<proto::Done>(resolve);
  SlowDisk disk{group, 1};
  group.check_replicas_agree();
  CHECK(disk.rounds > 0);
  CHECK(disk.rounds < 5);
}

TEST_CASE("OV12: versions are removed only when the store admits that") {
  const auto admission = std::make_shared<range::test::UpkeepSwitch>();
  range::DataOptions options;
  options.upkeep = admission;
  DataGroup group{options};
  group.commit_now(numbered_puts(10));
  SUBCASE("old ones") {
    group.commit_now(numbered_puts(10));
    group.host().allowed.threshold = group.next_timestamp();
  }
  SUBCASE("aborted ones") {
    const proto::CommitRequest txn = group.txn(numbered_puts(9'000));
    auto prepare = range::test::prepare(txn, "y");
    prepare.large = true;
    REQUIRE(group.ask<proto::PrepareReply>(prepare).tentative);
    group.ask<proto::Done>(proto::ResolveRequest{txn.attempt, std::nullopt, {"a"}});
  }
  const auto versions_later = [&] {
    for (int tick = 0; tick < 5; ++tick) {
      group.machine().tick();
      group.settle();
    }
    return group.machine().record().versions;
  };
  const uint64_t with_garbage = versions_later();
  CHECK(with_garbage > 10);
  admission->is_open = true;
  CHECK(versions_later() == 10);

  admission->is_open = false;
  DataGroup::Member& follower = group.members[1];
  uint64_t when_postponed = 0;
  follower.host.cold = &follower.host.rows;
  follower.host.on_postponed = [&] {
    when_postponed = follower.machine->record().versions;
    admission->is_open = true;
  };
  group.check_replicas_agree();
  CHECK(when_postponed >= with_garbage);
}
