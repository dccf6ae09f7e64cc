// Scans for changes: J1, J2, J4, J5.
#include <doctest/doctest.h>

#include <map>
#include <string>
#include <vector>

#include "batch/selector.hpp"
#include "codec/archive.hpp"
#include "env/random.hpp"
#include "proto/changes.hpp"
#include "unit/range/data_group.hpp"

using namespace ddb;
using range::test::DataGroup;

namespace {

using ChangesByKey = std::map<Bytes, proto::KeyChanges>;

proto::ReadRequest changes_between(Timestamp from, Timestamp to, uint32_t rows_max = 100) {
  proto::ReadRequest request = DataGroup::scan(to, "a", "x", rows_max);
  request.select = proto::select_changes(from);
  return request;
}

ChangesByKey all_changes(DataGroup& group, proto::ReadRequest request) {
  ChangesByKey all;
  while (request.scan) {
    const auto reply = group.ask<proto::ReadReply>(request);
    REQUIRE((!reply.rows.empty() || !reply.rest));
    for (const env::KeyValue& row : reply.rows) {
      const auto changes = codec::decode<proto::KeyChanges>(row.value);
      REQUIRE(changes);
      if (!changes->versions.empty()) REQUIRE(all.emplace(row.key, *changes).second);
    }
    request.scan = reply.rest;
  }
  return all;
}

}  // namespace

TEST_CASE("J1: a scan for changes has the versions after one time and up to another, and the value before them") {
  DataGroup group;
  group.commit_now({DataGroup::put("b", "same")});
  const Timestamp from = group.commit_now({DataGroup::put("k", "0")});
  const Timestamp first = group.commit_now({DataGroup::put("k", "1"), DataGroup::put("n", "new")});
  const Timestamp to = group.commit_now({DataGroup::erase("k")});
  group.commit_now({DataGroup::put("k", "later"), DataGroup::put("m", "later")});
  CHECK(all_changes(group, changes_between(from, to)) ==
        ChangesByKey{{"k", {{{to, std::nullopt}, {first, "1"}}, "0"}}, {"n", {{{first, "new"}}, std::nullopt}}});
}

TEST_CASE("J2: the erasure of a key that had no value is no change") {
  DataGroup group;
  const Timestamp from = group.commit_now({DataGroup::put("k", "0")});
  CHECK(all_changes(group, changes_between(from, group.commit_now({DataGroup::erase(env::lock_of("k"))}))).empty());
}

TEST_CASE("J1, R3: nothing commits within the time whose changes were read") {
  DataGroup group;
  const Timestamp from = group.next_timestamp();
  const auto late = group.txn({DataGroup::put("k", "1")});
  const Timestamp to = group.next_timestamp();
  CHECK(all_changes(group, changes_between(from, to)).empty());
  CHECK(group.ask<proto::CommitReply>(late).commit_ts > to);
}

TEST_CASE("J1, R2: a scan for changes waits for a lock that may commit within its time") {
  DataGroup group;
  const Timestamp from = group.next_timestamp();
  const auto txn = group.txn({DataGroup::put("k", "1")});
  group.ask<proto::PrepareReply>(range::test::prepare(txn, "z"));
  const auto read = group.send(changes_between(from, group.next_timestamp()));
  group.settle();
  CHECK_FALSE(group.answered(read));
  group.ask<proto::Done>(proto::ResolveRequest{txn.attempt, txn.attempt.c0, {"k"}});
  CHECK(group.answer<proto::ReadReply>(read).rows.size() == 1);
}

TEST_CASE("J1: the versions of one key are cut where a page is full") {
  DataGroup group;
  const Timestamp from = group.next_timestamp();
  std::vector<Timestamp> times;
  for (const char value : {'1', '2', '3'}) times.push_back(group.commit_now({DataGroup::put("k", Bytes(100, value))}));
  auto request = changes_between(from, times[2]);
  request.bytes_max = 150;
  CHECK(all_changes(group, request).at("k") == proto::KeyChanges{{{times[2], Bytes(100, '3')}}, Bytes(100, '2'), true});
  request.read_ts = times[0];
  CHECK(all_changes(group, request).at("k") == proto::KeyChanges{{{times[0], Bytes(100, '1')}}, std::nullopt, false});
}

TEST_CASE("J4: a leader's memory and a walk over all rows find the same changes, in pages of any size") {
  range::DataOptions options;
  options.recent_writes_max = 40;
  options.read.selected_max = 9;
  DataGroup group{options};
  group.now += 10 * range::test::second;  // beyond what the leader cannot vouch for
  Random random{7};
  std::vector<Timestamp> times;
  for (int i = 0; i < 100; ++i) {
    const Bytes key = "k" + std::to_string(random.below(60));
    times.push_back(group.commit_now({random.below(4) == 0 ? DataGroup::erase(key) : DataGroup::put(key, std::to_string(i))}));
  }
  // Where a key is cut depends on where its page began.
  const auto newest = [&](uint32_t rows_max) {
    std::map<Bytes, proto::KeyVersion> versions;
    for (const auto& [key, changes] : all_changes(group, changes_between(times[82], times[97], rows_max)))
      versions[key] = changes.versions.front();
    return versions;
  };
  const auto remembered = newest(100);
  CHECK(remembered.size() > 8);
  CHECK(newest(1) == remembered);
  CHECK_FALSE(group.ask<proto::ReadReply>(changes_between(times[98], times[99])).rest);
  group.elect(1);
  group.settle();
  CHECK(newest(100) == remembered);
  CHECK(newest(1) == remembered);
  CHECK(group.ask<proto::ReadReply>(changes_between(times[98], times[99])).rest);
}

TEST_CASE("J5: changes from below the threshold are refused") {
  DataGroup group;
  group.now = 1'000'000 * range::test::second;
  const Timestamp from = group.commit_now({DataGroup::put("k", "0")});
  group.commit_now({DataGroup::put("k", "1")});
  group.now += 1000 * range::test::second;
  group.allow_threshold(range::test::second);
  for (int tick = 0; tick < 100 && group.machine().record().threshold <= from; ++tick) {
    group.host().clock += std::chrono::seconds{10};
    group.machine().tick();
    group.settle();
  }
  CHECK(group.ask<Error>(changes_between(from, group.next_timestamp())).code == Code::too_old);
}

TEST_CASE("UP4: a node that knows selections alone refuses a scan for changes") {
  CHECK_FALSE(batch::Selector::open(proto::select_changes(Timestamp{5})));
}
