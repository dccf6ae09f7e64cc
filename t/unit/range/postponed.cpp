// Scans that pass the locks of attempts which commit later: J3.
#include "proto/postponed.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "proto/changes.hpp"
#include "range/unblocked_span.hpp"
#include "unit/range/data_group.hpp"

using namespace ddb;
using proto::RecordKind;
using range::test::DataGroup;
using range::test::prepare;

namespace {

/// Rows at b, k and t; a PENDING attempt has locks at k and l.
struct LargeCommit {
  LargeCommit() {
    group.commit_now({DataGroup::put("b", "old"), DataGroup::put("k", "old"), DataGroup::put("t", "old")});
    txn = group.txn({DataGroup::put("k", "new"), DataGroup::put("l", "new")});
    group.ask<proto::PrepareReply>(prepare(txn, "k", RecordKind::pending));
    at = group.next_timestamp();
  }

  void promise(Timestamp min_commit_ts) {
    auto renewal = prepare(txn, "k", RecordKind::pending);
    renewal.writes.pop_back();
    renewal.min_commit_ts = min_commit_ts;
    group.ask<proto::PrepareReply>(renewal);
  }
  Timestamp promised() { return group.ask<proto::RecoverReply>(proto::RecoverRequest{txn.attempt, "k"}).min_commit_ts; }

  proto::ReadRequest scan(Timestamp min_commit_ts) const {
    proto::ReadRequest request = DataGroup::scan(at, "a", "x");
    request.postponed = {{txn.attempt, min_commit_ts}};
    return request;
  }
  /// The attempt that the request has waited for in vain.
  proto::Attempt waits_for(const proto::ReadRequest& request) {
    const uint64_t sent = group.send(request);
    group.settle();
    group.host().clock += std::chrono::seconds{1};
    group.machine().tick();
    group.settle();
    return group.answer<proto::Locked>(sent).attempt;
  }

  DataGroup group;
  proto::CommitRequest txn;
  Timestamp at;
};

}  // namespace

TEST_CASE("J3: the anchor tells the highest promise that it has heard; a new leader tells none until it hears one") {
  LargeCommit large;
  CHECK(!large.promised());
  large.promise(large.at.next());
  large.promise(large.at);  // overtaken
  large.promise({});        // of an earlier release
  CHECK(large.promised() == large.at.next());
  large.group.elect(1);
  CHECK(!large.promised());
  large.promise(large.at);
  CHECK(large.promised() == large.at);
}

TEST_CASE("J3: a scan passes the locks of an attempt that commits above it, and no others") {
  LargeCommit large;
  const auto reply = large.group.ask<proto::ReadReply>(large.scan(large.at.next()));
  CHECK(reply.rows == std::vector<env::KeyValue>{{"b", "old"}, {"k", "old"}, {"t", "old"}});
  CHECK(!reply.rest);
  CHECK(large.waits_for(large.scan(large.at)) == large.txn.attempt);

  auto of_another_attempt = large.scan(large.at.next());
  of_another_attempt.postponed.front().attempt.c0 = large.at;
  of_another_attempt.scan->start = "k";
  CHECK(large.waits_for(of_another_attempt) == large.txn.attempt);
}

TEST_CASE("J3: a page ends before the lock of a third transaction, and the next one waits for it") {
  LargeCommit large;
  const auto third = large.group.txn({DataGroup::put("m", "new")});
  large.group.ask<proto::PrepareReply>(prepare(third, "m", RecordKind::pending));
  large.at = large.group.next_timestamp();
  const auto later = large.group.txn({DataGroup::put("c", "new")});  // R2: not in the way
  large.group.ask<proto::PrepareReply>(prepare(later, "c", RecordKind::pending));
  auto request = large.scan(large.at.next());
  const auto reply = large.group.ask<proto::ReadReply>(request);
  CHECK(reply.rows.size() == 2);
  REQUIRE(reply.rest == env::KeySpan{"m", "x"});
  request.scan = reply.rest;
  CHECK(large.waits_for(request) == third.attempt);
}

TEST_CASE("J3, R3: what was read among passed locks is read: nothing else commits below") {
  LargeCommit large;
  const auto late = large.group.txn({DataGroup::put("p", "new")});
  large.at = large.group.next_timestamp();
  auto request = large.scan(large.at.next());
  request.select = proto::select_changes(large.txn.attempt.c0);
  CHECK(large.group.ask<proto::ReadReply>(request).rows.empty());
  CHECK(large.group.ask<proto::CommitReply>(late).commit_ts > large.at);
}

TEST_CASE("J3: a page passes a bounded number of locks, and the pages have every row once") {
  LargeCommit large;
  auto more = prepare(large.txn, "k");
  more.writes.clear();
  for (size_t i = 0; i < range::locks_passed_max; ++i) more.writes.push_back(DataGroup::put(fmt::format("m{:06}", i), ""));
  large.group.ask<proto::PrepareReply>(more);
  for (const uint32_t rows_max : {1U, 100U}) {
    auto request = large.scan(large.at.next());
    request.rows_max = rows_max;
    Bytes keys;
    size_t pages = 0;
    for (; request.scan; ++pages) {
      const auto reply = large.group.ask<proto::ReadReply>(request);
      for (const env::KeyValue& row : reply.rows) keys += row.key;
      request.scan = reply.rest;
    }
    CHECK(keys == "bkt");
    CHECK(pages >= 2);
  }
}

TEST_CASE("J3: of many attempts the last ones are remembered") {
  proto::Postponements known;
  const auto attempt = [](uint64_t number) { return proto::Attempt{Timestamp{number}, Timestamp{number}}; };
  for (uint64_t i = 1; i <= 100; ++i) {
    known.note(attempt(1), Timestamp{200 + i});
    known.note(attempt(1 + i), Timestamp{200});
  }
  CHECK(known.all().size() == proto::Postponements::kept_max);
  CHECK(known.of(attempt(1)) == Timestamp{300});
  CHECK(!known.of(attempt(2)));
}
