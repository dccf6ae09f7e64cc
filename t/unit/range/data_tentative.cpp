// Large transactions whose writes are stored once, as tentative versions: T1 to T6.
#include <doctest/doctest.h>

#include <map>

#include "env/random.hpp"
#include "env/span.hpp"
#include "proto/changes.hpp"
#include "replica/row_hash.hpp"
#include "unit/range/data_group.hpp"

using namespace ddb;
using mvcc::Tentative;
using proto::RecordKind;
using range::test::DataGroup;

namespace {

/// A range that keeps the writes of any large attempt as tentative versions.
struct TentativeGroup : DataGroup {
  explicit TentativeGroup(size_t attempts_max = 64) : DataGroup{with(attempts_max)} {}
  static range::DataOptions with(size_t attempts_max) {
    range::DataOptions options;
    options.tentative = {.keys_min = 1, .attempts_max = attempts_max};
    return options;
  }

  static proto::PrepareRequest large(const proto::CommitRequest& txn) {
    auto request = range::test::prepare(txn, "z");
    request.large = true;
    return request;
  }
  proto::CommitRequest prepared(std::vector<env::Write> writes) {
    const auto made = txn(std::move(writes));
    CHECK(ask<proto::PrepareReply>(large(made)).tentative);
    return made;
  }
  void resolve(const proto::CommitRequest& made, std::optional<Timestamp> commit_ts) {
    ask<proto::Done>(proto::ResolveRequest{made.attempt, commit_ts, {"a"}});
  }
  /// The answer after the request has waited for locks as long as it may.
  proto::RangeReply patiently(proto::RangeRequestBody body) {
    const uint64_t sent = send(std::move(body));
    settle();
    if (!answered(sent)) host().clock += std::chrono::seconds{1};
    if (!answered(sent)) machine().tick();
    settle();
    return reply_to(sent).value_or(proto::Done{});
  }
  bool is_locked(proto::RangeRequestBody body) { return std::holds_alternative<proto::Locked>(patiently(std::move(body))); }
  std::string rows(Timestamp at, uint32_t page = 100, bool reverse = false) {
    std::string all;
    for (std::optional rest{env::KeySpan{"a", "w"}}; rest;) {
      auto request = scan(at, rest->start, rest->end, page);
      request.reverse = reverse;
      const auto reply = ask<proto::ReadReply>(request);
      for (const auto& row : reply.rows) all.insert(reverse ? 0 : all.size(), row.key + "=" + row.value + " ");
      rest = reply.rest;
    }
    return all;
  }
  void collect(Timestamp threshold) {
    for (auto& member : members) member.host.allowed.threshold = threshold;
    for (int ticks = 0; ticks < 5; ++ticks) {
      machine().tick();
      settle();
    }
  }
  const replica::DataRecord& record() { return machine().record(); }
  size_t versions() { return host().rows[env::Table::data].size(); }
  void check_sums() {
    uint64_t hash = 0;
    for (const auto table : {env::Table::data, env::Table::lock, env::Table::txn}) {
      for (const auto& [key, value] : host().rows[table]) hash += replica::row_hash(key, value);
    }
    CHECK(record().hash == hash);
    CHECK(record().versions == versions());
    check_replicas_agree();
  }
};

/// Rows at a, c and d; a pending attempt adds b, changes c and erases d.
struct PendingGroup : TentativeGroup {
  Timestamp first = commit_now({put("a", "old"), put("c", "old"), put("d", "old")});
  proto::CommitRequest pending = prepared({put("b", "new"), put("c", "new"), erase("d")});
};

}  // namespace

TEST_CASE("T1: pending versions are locks on their keys and on no others, and one small entry commits them") {
  PendingGroup group;
  CHECK(group.record().locks == 0);
  CHECK(group.rows(group.pending.read_ts) == "a=old c=old d=old ");
  CHECK(group.is_locked(DataGroup::get(group.next_timestamp(), {"b"})));
  CHECK(group.is_locked(DataGroup::scan(group.next_timestamp(), "c0", "w")));
  CHECK(group.is_locked(group.txn({DataGroup::put("d", "other")})));
  CHECK(group.is_locked(group.txn({DataGroup::put("q", "other")}, {{"a", "c"}})));
  CHECK_FALSE(group.is_locked(group.txn({DataGroup::put("b0", "between")}, {{"b0", "c"}})));
  group.ask<proto::Done>(
      proto::ValidateRequest{group.pending.attempt, group.pending.read_ts, group.next_timestamp(), {{"c", "w"}}});
  const size_t entries = group.log.size();
  group.ask<proto::PrepareReply>(TentativeGroup::large(group.pending));  // P6
  CHECK(group.log.size() == entries);

  const Timestamp commit_ts = group.next_timestamp();
  const uint64_t waits = group.send(DataGroup::get(group.next_timestamp(), {"c"}));
  const auto stored = group.host().rows[env::Table::data];
  group.resolve(group.pending, commit_ts);
  CHECK(group.answer<proto::ReadReply>(waits).values[0] == "new");
  CHECK(group.host().rows[env::Table::data] == stored);
  CHECK(group.record().rows == 4);
  group.check_sums();
}

TEST_CASE("T1: small attempts, long keys, a full list and replicas of an earlier release get ordinary locks") {
  TentativeGroup group{1};
  auto request = TentativeGroup::large(group.txn({DataGroup::put("k", "new")}));
  SUBCASE("small") { request.large = false; }
  SUBCASE("long") { request.writes[0].key.append(env::bound_bytes_max, 'k'); }
  SUBCASE("full") { group.prepared({DataGroup::put("b", "new")}); }
  SUBCASE("earlier") { group.host().known_level = 4; }
  CHECK_FALSE(group.ask<proto::PrepareReply>(request).tentative);
  CHECK(group.record().locks == 1);
}

TEST_CASE("T2: a key with a version at C0 or above gets an ordinary lock") {
  TentativeGroup group;
  const Timestamp at = group.commit_now({DataGroup::put("k", "old")});
  const proto::CommitRequest txn{{group.next_timestamp(), at}, at, {DataGroup::put("k", "new")}, {}};
  group.ask<proto::PrepareReply>(TentativeGroup::large(txn));
  group.ask<proto::Done>(proto::ResolveRequest{txn.attempt, std::nullopt, {"k"}});
  CHECK(group.value("k") == "old");
}

TEST_CASE("T2: nothing else commits at C0 among tentative versions, and a second attempt with that C0 takes locks") {
  PendingGroup group;
  const Timestamp c0 = group.pending.attempt.c0;
  CHECK(
      group.ask<proto::CommitReply>(proto::CommitRequest{{c0.prev(), c0}, c0, {DataGroup::put("b0", "between")}, {}}).commit_ts >
      c0);
  const proto::CommitRequest twin{
      {group.next_timestamp(), c0}, c0, {DataGroup::put("a", "twin"), DataGroup::put("e", "twin")}, {}};
  group.ask<proto::PrepareReply>(TentativeGroup::large(twin));
  CHECK(group.record().locks == 2);
}

TEST_CASE("T3: committed versions count from C, for reads, conflicts, validation and feeds") {
  PendingGroup group;
  const Timestamp between = group.next_timestamp();
  const Timestamp commit_ts = group.next_timestamp();
  group.resolve(group.pending, commit_ts);
  SUBCASE("the same leader") {}
  SUBCASE("the next one") { group.elect(1); }
  for (const bool reverse : {false, true}) {
    CHECK(group.rows(between, 1, reverse) == "a=old c=old d=old ");
    CHECK(group.rows(commit_ts, 1, reverse) == "a=old b=new c=new ");
  }
  CHECK(group.value("b", between) == std::nullopt);
  CHECK(group.ask<proto::ReadReply>(DataGroup::get({}, {"b"})).read_ts == commit_ts);
  CHECK(group.ask<Error>(group.txn_since(between, {DataGroup::put("c", "lost")})).code == Code::conflict);
  CHECK(group.ask<Error>(group.txn_since(between, {DataGroup::put("q", "skew")}, {{"a", "c"}})).code == Code::conflict);
  CHECK(group.ask<Error>(TentativeGroup::large(group.pending)).code == Code::conflict);  // V5

  auto feed = DataGroup::scan(group.next_timestamp(), "c", "d");
  feed.select = proto::select_changes(between);
  const auto changed = group.ask<proto::ReadReply>(feed).rows;
  REQUIRE(changed.size() == 1);
  const auto changes = codec::decode<proto::KeyChanges>(changed[0].value).value();
  CHECK(changes.before == "old");
  REQUIRE(changes.versions.size() == 1);
  CHECK(changes.versions[0].ts == commit_ts);
}

TEST_CASE("T3: a page among pending versions is bounded, and passes those of a later attempt (J3)") {
  range::DataOptions options = TentativeGroup::with(64);
  options.read.versions_max = 2;
  DataGroup group{options};
  const auto txn = group.txn({DataGroup::put("b", "new"), DataGroup::put("c", "new"), DataGroup::put("d", "new")});
  group.ask<proto::PrepareReply>(TentativeGroup::large(txn));
  auto scan = DataGroup::scan(group.next_timestamp(), "a", "w");
  scan.postponed = {{txn.attempt, group.next_timestamp()}};
  const auto page = group.ask<proto::ReadReply>(scan);
  CHECK(page.rows.empty());
  CHECK(page.rest == env::KeySpan{"d", "w"});
}

TEST_CASE("T4: aborted versions are nothing at once, and any leader erases them in steps") {
  constexpr int rows = 20'000;
  TentativeGroup group;
  group.commit_now({DataGroup::put("k10000", "old"), DataGroup::put("k29999", "old")});
  std::vector<env::Write> writes;
  writes.reserve(rows);
  for (int i = 10'000; i < 10'000 + rows; ++i) writes.push_back(DataGroup::put("k" + std::to_string(i), "new"));
  const auto txn = group.prepared(writes);
  group.send(proto::ResolveRequest{txn.attempt, std::nullopt, {"a"}});
  group.give();
  group.commit(1);
  REQUIRE(group.record().tentatives.any(Tentative::State::aborted));
  CHECK(group.machine().busy());
  CHECK(group.answer<proto::ReadReply>(group.send(DataGroup::scan(txn.attempt.c0, "a", "w"))).rows.size() == 2);
  group.elect(1);
  group.give();
  group.commit_now({DataGroup::put("k29998", "later")});
  CHECK(group.record().tentatives.all().empty());
  CHECK(group.rows(group.next_timestamp()) == "k10000=old k29998=later k29999=old ");
  CHECK(group.record().rows == 3);
  CHECK(group.versions() == 3);
  group.check_sums();
}

TEST_CASE("T5: a threshold between C0 and C takes neither the version before nor the entry") {
  PendingGroup group;
  const Timestamp between = group.next_timestamp();
  const Timestamp commit_ts = group.next_timestamp();
  group.resolve(group.pending, commit_ts);
  group.collect(between);
  REQUIRE(group.record().threshold == between);
  CHECK(group.rows(between) == "a=old c=old d=old ");
  group.collect(commit_ts);
  CHECK(group.record().tentatives.all().empty());
  CHECK(group.rows(commit_ts) == "a=old b=new c=new ");
  CHECK(group.versions() == 3);
  group.check_sums();
}

TEST_CASE(
    "T6: a search for locks comes back until no pending version is left, and a leader reports them when they are old (V4)") {
  PendingGroup group;
  const proto::FindLocksRequest search{group.pending.attempt, {"a", "w"}};
  CHECK(group.ask<proto::FindLocksReply>(search) == proto::FindLocksReply{{"a"}, "a"});
  for (int round = 0; round < 2; ++round) {
    group.machine().tick();
    group.host().clock += std::chrono::seconds{11};
  }
  REQUIRE(group.host().orphans.size() == 1);
  CHECK(group.host().orphans[0] == proto::Locked{group.pending.attempt, "z", {"b"}});
  group.resolve(group.pending, group.next_timestamp());
  CHECK(group.ask<proto::FindLocksReply>(search) == proto::FindLocksReply{});
}

TEST_CASE("T6: halves take their parts of an entry, and the half that knows the outcome tells the other in a merge") {
  const mvcc::Writer attempt{Timestamp{1}, Timestamp{2}};
  mvcc::Tentatives whole;
  whole.add({attempt, Tentative::State::pending, Timestamp{5}, {"c", "f"}, "z"});
  whole.add({attempt, Tentative::State::pending, Timestamp{3}, {"m", "p"}, "z"});
  CHECK(whole.within({"p", ""}).all().empty());
  auto left = whole.within({"", "k"});
  auto right = whole.within({"k", ""});
  CHECK(right.all()[0] == Tentative{attempt, Tentative::State::pending, Timestamp{5}, {"k", "p"}, "z"});
  SUBCASE("left") { left.decide(attempt, Timestamp{9}); }
  SUBCASE("right") { right.decide(attempt, Timestamp{9}); }
  left.add(right.all()[0]);
  left.decide(attempt, std::nullopt);  // the answer for an attempt that is forgotten
  REQUIRE(left.all().size() == 1);
  CHECK(left.all()[0] == Tentative{attempt, Tentative::State::committed, Timestamp{9}, {"c", "p"}, {}});
}

namespace {

/// Random transactions on twelve keys, and what each key was at each time.
class TentativeModel {
 public:
  explicit TentativeModel(uint64_t seed) : random_{seed} {}

  void step() {
    switch (random_.below(8)) {
      case 0: return write(false);
      case 1:
      case 2: return write(true);
      case 3:
      case 4: return decide();
      case 5: return random_.one_in(4) ? elect() : group_.collect(some_time());
      default: return read();
    }
  }
  void finish() {
    while (!open_.empty()) decide();
    group_.collect(group_.next_timestamp());
    CHECK(group_.record().tentatives.all().empty());
    CHECK(group_.record().rows == group_.versions());
    group_.check_sums();
  }

 private:
  bool is_taken(const Bytes& key) const {
    return std::ranges::any_of(open_, [&](const auto& txn) { return std::ranges::count(txn.writes, key, &env::Write::key) > 0; });
  }
  Timestamp some_time() { return std::max(group_.record().threshold, Timestamp{group_.now - random_.below(200)}); }
  void note(const std::vector<env::Write>& writes, Timestamp at) {
    for (const env::Write& write : writes) history_[write.key][at] = write.value;
  }
  void elect() {
    group_.elect(1 - group_.leader);
    group_.give();
  }
  void write(bool large) {
    std::vector<env::Write> writes;
    for (Bytes key = "a"; key < "m"; ++key[0]) {
      if (!is_taken(key) && random_.one_in(4))
        writes.push_back(random_.one_in(4) ? DataGroup::erase(key) : DataGroup::put(key, std::to_string(group_.now)));
    }
    if (writes.empty()) return;
    if (large) open_.push_back(group_.prepared(writes));
    else note(writes, group_.commit_now(writes));
  }
  void decide() {
    if (open_.empty()) return;
    std::swap(open_[random_.below(open_.size())], open_.back());
    const auto commit_ts = random_.one_in(3) ? std::nullopt : std::optional{group_.next_timestamp()};
    group_.resolve(open_.back(), commit_ts);
    if (commit_ts) note(open_.back().writes, *commit_ts);
    open_.pop_back();
  }
  void read() {
    const Timestamp at = some_time();
    if (group_.is_locked(DataGroup::scan(at, "a", "w"))) {
      CHECK(std::ranges::any_of(open_, [&](const auto& txn) { return txn.attempt.c0 <= at; }));
      return;
    }
    std::string expected;
    for (const auto& [key, versions] : history_) {
      const auto above = versions.upper_bound(at);
      const Bytes value = above == versions.begin() ? Bytes{} : std::prev(above)->second;
      if (!value.empty()) expected.append(key).append("=").append(value).append(" ");
      CHECK(group_.value(key, at).value_or("") == value);
    }
    CHECK(group_.rows(at, static_cast<uint32_t>(1 + random_.below(5)), random_.one_in(2)) == expected);
  }

  Random random_;
  TentativeGroup group_;
  std::vector<proto::CommitRequest> open_;
  std::map<Bytes, std::map<Timestamp, Bytes>> history_;  // empty: erased
};

}  // namespace

TEST_CASE("tentative versions read as a model says, at any time and among any others") {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    CAPTURE(seed);
    TentativeModel model{seed};
    for (int step = 0; step < 150; ++step) model.step();
    model.finish();
  }
}
