// What a range has to do with transactions and rows that are large: many locks, and long rows.
#include <doctest/doctest.h>

#include "env/limits.hpp"
#include "unit/range/data_group.hpp"

using namespace ddb;
using proto::RecordKind;
using range::test::DataGroup;
using range::test::prepare;

namespace {

constexpr size_t many = 20'000;  // more than one step of a search for locks looks at

Bytes nth_key(size_t i) {
  const Bytes digits = std::to_string(i);
  return "k" + Bytes(6 - digits.size(), '0') + digits;
}

std::vector<env::Write> many_writes(const Bytes& value) {
  std::vector<env::Write> writes;
  for (size_t i = 0; i < many; ++i) writes.push_back(DataGroup::put(nth_key(i), value));
  return writes;
}

}  // namespace

TEST_CASE("P4, P9: a transaction's own locks, however many, are no conflict, and are found again piece by piece") {
  DataGroup group;
  const auto txn = group.txn(many_writes("new"));
  group.ask<proto::PrepareReply>(prepare(txn, nth_key(0), RecordKind::pending));
  const auto other = group.txn({DataGroup::put("l", "1")});
  group.ask<proto::PrepareReply>(prepare(other, "z"));
  group.ask<proto::Done>(proto::ValidateRequest{txn.attempt, txn.read_ts, group.next_timestamp(), {{"k", "l"}}});

  std::vector<Bytes> found;
  proto::FindLocksRequest search{txn.attempt, {"k", "m"}};
  for (bool on = true; on;) {
    const auto reply = group.ask<proto::FindLocksReply>(search);
    found.insert(found.end(), reply.keys.begin(), reply.keys.end());
    on = reply.next.has_value();
    if (on) search.span.start = *reply.next;
  }
  CHECK(found.size() == many);
  CHECK(found.back() == nth_key(many - 1));
}

TEST_CASE("P3: a large commit meets the one key that is there, at either end or amid") {
  constexpr size_t rows = 500;
  std::vector<env::Write> writes;
  for (size_t i = 0; i < rows; ++i) writes.push_back(DataGroup::insert(nth_key(i), "new"));
  for (const size_t there : {size_t{0}, rows / 2, rows - 1}) {
    DataGroup group;
    const auto early = group.txn(writes);
    group.commit_now({DataGroup::put(nth_key(there), "old"), DataGroup::put(nth_key(rows), "next")});
    CHECK(group.ask<Error>(early).code == Code::conflict);
    const auto error = group.ask<Error>(group.txn(writes));
    CHECK(error.code == Code::exists);
    CHECK(error.detail == nth_key(there));
    group.commit_now({DataGroup::erase(nth_key(there))});
    group.ask<proto::CommitReply>(group.txn(writes));
    CHECK(group.value(nth_key(there)) == "new");
  }
}

TEST_CASE("a row may be as long as the limit says, and is read, changed and erased like any other") {
  DataGroup group;
  const Bytes longest(env::row_bytes_max, 'x');
  group.commit_now({DataGroup::put("k", longest)});
  CHECK(group.value("k") == longest);
  CHECK(group.ask<proto::ReadReply>(DataGroup::scan(group.next_timestamp(), "a", "w")).rows.size() == 1);
  const auto refused = group.ask<Error>(group.txn({DataGroup::put("k", longest + "x")}));
  CHECK(refused.code == Code::too_long);
  CHECK(refused.message == "a row of 32000001 bytes is over the limit");
  group.commit_now({DataGroup::put("l", longest)});
  CHECK(group.ask<Error>(DataGroup::get(group.next_timestamp(), {"k", "l"})).code == Code::too_long);  // one at a time
  group.commit_now({DataGroup::erase("k")});
  CHECK(group.value("k") == std::nullopt);
}

TEST_CASE("V1: many locks are resolved in any order, once each, and others' stay") {
  DataGroup group;
  std::vector<env::Write> own;
  std::vector<env::Write> others;
  std::vector<Bytes> keys;
  for (size_t i = 0; i < 900; ++i) {
    if (i % 100 < 60) (i % 7 == 0 || i % 100 > 50 ? others : own).push_back(DataGroup::put(nth_key(i), "new"));
    if (i % 100 < 52 || i % 100 > 90) keys.push_back(nth_key(i));
  }
  group.commit_now({DataGroup::put(nth_key(1), "old")});
  const auto txn = group.txn(own);
  group.ask<proto::PrepareReply>(prepare(txn, "z"));
  group.ask<proto::PrepareReply>(prepare(group.txn(others), "z"));
  SUBCASE("ascending") {}
  SUBCASE("descending") { std::ranges::reverse(keys); }
  SUBCASE("twice") { keys.insert(keys.begin() + 1, nth_key(1)); }
  group.ask<proto::Done>(proto::ResolveRequest{txn.attempt, group.next_timestamp(), keys});
  CHECK(group.machine().record().locks == others.size());
  CHECK(group.machine().record().rows == own.size());
  CHECK(group.machine().record().versions == own.size() + 1);
  CHECK(group.value(nth_key(1)) == "new");
  group.check_replicas_agree();
}
