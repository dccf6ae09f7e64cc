// Riders and receipts (P18, P19), and the reads of lone queries (P20, P22), in one range.
#include "data_group.hpp"
#include "env/span.hpp"

using namespace ddb;
using range::test::DataGroup;

namespace {

struct RidingGroup : DataGroup {
  static constexpr Duration patience = std::chrono::milliseconds{50};

  RidingGroup() : DataGroup{with_riders()} { commit_now({put("k", "old")}); }

  static range::DataOptions with_riders() {
    range::DataOptions with;
    with.rider_patience = patience;
    return with;
  }

  /// The other key is "z", in another range.
  proto::Attempt lock_k(const Bytes& row, bool is_anchor = false) {
    const auto update = txn({put("k", row)}, {env::point_span("k")});
    const auto request =
        is_anchor ? range::test::prepare(update, "k", proto::RecordKind::staging, {"k", "z"}) : range::test::prepare(update, "z");
    CHECK(ask<proto::PrepareReply>(request).takes_riders);
    return update.attempt;
  }
  uint64_t finish(const proto::Attempt& attempt, bool is_anchor = false) {
    if (is_anchor) return send(proto::DecideRequest{attempt, "k", attempt.c0, {"k"}, {}, true, true});
    return send(proto::ResolveRequest{attempt, attempt.c0, {"k"}, true, "z"});
  }
  void wait_a_little() {
    host().clock += 2 * patience;
    machine().tick();
    settle();
  }
  static proto::ReadRequest current_scan(Timestamp ts, bool is_first) {
    proto::ReadRequest request = scan(ts, "j", "m");
    request.wants_current = true;
    request.newest = is_first;
    return request;
  }
};

}  // namespace

TEST_CASE("P18: each of many transactions that update one row takes one entry") {
  for (const bool is_anchor : {false, true}) {
    RidingGroup group;
    const size_t before = group.log.size();
    proto::Attempt last = group.lock_k("0", is_anchor);
    for (int i = 1; i < 10; ++i) {
      const uint64_t rider = group.finish(last, is_anchor);
      CHECK(group.value("k") == std::to_string(i - 1));
      CHECK(group.value("k", last.c0.prev()) != std::to_string(i - 1));
      CHECK(!group.answered(rider));
      const proto::Attempt next = group.lock_k(std::to_string(i), is_anchor);
      CHECK(group.answered(rider));
      group.ask<proto::Done>(proto::ForgetRequest{last, "k"});
      last = next;
    }
    CHECK(group.log.size() == before + 10);
    group.finish(last, is_anchor);
    group.wait_a_little();
    CHECK(group.machine().record().locks == 0);
    CHECK(group.machine().record().records == 1);
    group.check_replicas_agree();
  }
}

TEST_CASE("P18: a rider is a conflict for older writers, and leaves for a scan, a split or an election") {
  RidingGroup group;
  const Timestamp before = group.next_timestamp();
  const uint64_t rider = group.finish(group.lock_k("new"));
  CHECK(group.ask<Error>(group.txn_since(before, {DataGroup::put("k", "lost")})).code == Code::conflict);
  SUBCASE("scan") {
    CHECK(group.ask<proto::ReadReply>(DataGroup::scan(group.next_timestamp(), "a", "m")).rows.at(0).value == "new");
    group.answer<proto::Done>(rider);
  }
  SUBCASE("split") {
    group.ask<proto::SplitReply>(proto::SplitRequest{"c", RangeId{8}});
    group.answer<proto::Redirect>(rider);
  }
  SUBCASE("election") {
    group.elect(1);
    group.answer<proto::Redirect>(rider);
  }
}

TEST_CASE("P18: a range offers no riders while older programs may run (UP1)") {
  RidingGroup group;
  group.host().known_level = 8;
  CHECK(!group.ask<proto::PrepareReply>(range::test::prepare(group.txn({DataGroup::put("k", "v")}), "z")).takes_riders);
}

TEST_CASE("P19: a receipt answers for its lock until somebody has seen the record decided") {
  RidingGroup group;
  const proto::Attempt attempt = group.lock_k("new");
  for (int copy = 0; copy < 2; ++copy) {
    group.finish(attempt);
    group.wait_a_little();
  }
  CHECK(group.machine().record().locks == 0);
  CHECK(group.ask<proto::QueryLocksReply>(proto::QueryLocksRequest{attempt, {"k"}}).all);
  CHECK(!group.ask<proto::QueryLocksReply>(proto::QueryLocksRequest{attempt, {"k", "l"}}).all);
  group.ask<proto::Done>(proto::ResolveRequest{attempt, attempt.c0, {"k"}});
  CHECK(group.machine().record().records == 0);
}

TEST_CASE("P20: a first read sees the last commit without the oracle, and later writes of its span need a new timestamp") {
  RidingGroup group;
  const auto inside = group.txn({DataGroup::put("l", "v")});
  const auto outside = group.txn({DataGroup::put("m", "v")});
  const Timestamp given = group.next_timestamp();
  const auto reply = group.answer<proto::ReadReply>(group.send(RidingGroup::current_scan(Timestamp{1}, true)));
  CHECK(reply.is_newest);
  CHECK(reply.rows.size() == 1);
  CHECK(group.ask<proto::CommitReply>(inside).commit_ts > given);
  CHECK(group.ask<proto::CommitReply>(outside).commit_ts == outside.attempt.c0);
  CHECK(!group.ask<proto::ReadReply>(RidingGroup::current_scan(reply.read_ts, false)).is_newest);
}

TEST_CASE("P22: the bound is just below the first change") {
  RidingGroup group;
  const Timestamp since = group.next_timestamp();
  const auto bound = [&] {
    const proto::ValidateRequest request{
        .attempt = {}, .read_ts = since, .at = group.next_timestamp(), .read_spans = {{"j", "m"}}, .wants_bound = true};
    return group.ask<proto::BoundReply>(request).bound;
  };
  CHECK(bound() > since);
  const proto::Attempt first = group.lock_k("new");
  CHECK(!group.ask<proto::ReadReply>(RidingGroup::current_scan(since, false)).is_newest);
  CHECK(bound() == first.c0.prev());
  group.finish(first);
  group.commit_now({DataGroup::put("j", "later"), DataGroup::put("k", "later")});
  CHECK(bound() == first.c0.prev());
}
