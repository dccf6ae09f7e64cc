// Scans skip runs of deleted keys, and miss no row for it: R9.
#include <doctest/doctest.h>

#include <set>

#include "env/random.hpp"
#include "unit/range/data_group.hpp"

using namespace ddb;
using range::test::DataGroup;

namespace {

/// A range whose pages end after 50 keys, so that the number of pages tells how many keys a scan has passed.
struct QueueGroup : DataGroup {
  explicit QueueGroup(size_t recent_writes_max) : DataGroup{with(recent_writes_max)} {}
  static range::DataOptions with(size_t recent_writes_max) {
    range::DataOptions options;
    options.recent_writes_max = recent_writes_max;
    options.read.versions_max = 50;
    options.tentative = {.keys_min = 1, .attempts_max = 64};
    return options;
  }

  static Bytes key(uint64_t number) { return "k" + std::to_string(10'000 + number); }
  static std::vector<env::Write> changes(uint64_t first, uint64_t count, bool live) {
    std::vector<env::Write> writes;
    for (uint64_t i = first; i < first + count; ++i) writes.push_back(live ? put(key(i), "job") : erase(key(i)));
    return writes;
  }

  std::set<Bytes> keys(Timestamp at, bool reverse, env::KeySpan span = {"k", "l"}) {
    std::set<Bytes> found;
    pages = 0;
    for (std::optional rest{std::move(span)}; rest; ++pages) {
      auto request = scan(at, rest->start, rest->end);
      request.reverse = reverse;
      const auto reply = ask<proto::ReadReply>(request);
      for (const auto& row : reply.rows) found.insert(row.key);
      rest = reply.rest;
    }
    return found;
  }

  /// In two phases, with a scan between them, which sees neither locks nor tentative versions.
  Timestamp commit_prepared(std::vector<env::Write> writes, bool large) {
    const auto made = txn(std::move(writes));
    auto request = range::test::prepare(made, "z");
    request.large = large;
    ask<proto::PrepareReply>(request);
    keys(made.read_ts, false);
    proto::ResolveRequest resolve{made.attempt, next_timestamp(), {}};
    for (const env::Write& write : made.writes)
      if (!large || resolve.keys.empty()) resolve.keys.push_back(write.key);
    ask<proto::Done>(resolve);
    return *resolve.commit_ts;
  }

  int pages = 0;  // of the last scan
};

}  // namespace

TEST_CASE("R9: a poll of a queue passes few keys, however many jobs were deleted, also with a slightly older snapshot") {
  for (const bool reverse : {false, true}) {
    QueueGroup group{512};
    group.commit_now(QueueGroup::changes(0, 2000, false));
    CHECK(group.keys(group.next_timestamp(), reverse).empty());
    CHECK(group.pages == 40);
    for (int poll = 0; poll < 3; ++poll) group.keys(group.next_timestamp(), reverse);
    for (uint64_t job = 2000; job < 2100; ++job) {
      const Timestamp queued = group.commit_now(QueueGroup::changes(job, 1, true));
      group.commit_now(QueueGroup::changes(job, 1, false));
      CHECK(group.keys(group.next_timestamp(), reverse).empty());
      CHECK(group.pages == 1);
      CHECK(group.keys(queued, reverse) == std::set{QueueGroup::key(job)});
      CHECK(group.pages == 1);
    }
    group.commit_now(QueueGroup::changes(700, 1, true));
    CHECK(group.keys(group.next_timestamp(), reverse) == std::set{QueueGroup::key(700)});
    CHECK(group.pages == 1);
  }
}

TEST_CASE("R9: seeded scans of any time find the live keys, among all kinds of commits and changes of the leader") {
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    CAPTURE(seed);
    Random random{seed};
    QueueGroup group{128 * (1 + seed % 3)};
    std::vector<std::pair<Timestamp, std::set<Bytes>>> history{{group.next_timestamp(), {}}};
    for (int step = 0; step < 120; ++step) {
      const bool live = random.below(2) == 0;
      const uint64_t first = random.below(60);
      const auto writes = QueueGroup::changes(first, 1 + random.below(live ? 3 : 20), live);
      std::set<Bytes> after = history.back().second;
      for (const env::Write& write : writes) live ? (void)after.insert(write.key) : (void)after.erase(write.key);
      const uint64_t kind = random.below(8);
      history.emplace_back(kind < 2 ? group.commit_prepared(writes, kind == 0) : group.commit_now(writes), after);
      if (step % 25 == 24) group.elect((group.leader + 1) % group.members.size());
      for (const size_t age_max : {1, 3, 1, 100}) {
        const auto& [at, all] = history[history.size() - 1 - random.below(std::min(age_max, history.size()))];
        const env::KeySpan span{QueueGroup::key(random.below(30)), QueueGroup::key(30 + random.below(60))};
        REQUIRE(group.keys(at, random.below(2) == 0, span) == std::set(all.lower_bound(span.start), all.lower_bound(span.end)));
      }
    }
  }
}

TEST_CASE("R9: the number of runs is bounded") {
  mvcc::TombstoneRuns runs{1};
  const auto pass = [&](uint64_t first, uint64_t count) {
    mvcc::TombstoneRuns::Scan scan{&runs, Timestamp{2}};
    for (uint64_t i = first; i < first + count; ++i) scan.tombstone(mvcc::encode_key(QueueGroup::key(i)), Timestamp{1});
    scan.end_run();
  };
  pass(0, 1000);
  CHECK(runs.size() == 1);
  for (uint64_t i = 0; i < 1000; ++i) runs.written(QueueGroup::key(i));
  CHECK(runs.size() <= mvcc::TombstoneRuns::runs_max);
  for (uint64_t i = 1000; i < 3000; i += 4) pass(i, 3);
  CHECK(runs.size() <= mvcc::TombstoneRuns::runs_max);
}
