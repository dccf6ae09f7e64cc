// What a range's leader does while regional clocks are on.
#include "data_group.hpp"
#include "proto/cached_ranges.hpp"
#include "replica/record.hpp"
#include "replica/timestamps.hpp"

using namespace ddb;
using namespace std::chrono_literals;

namespace {

constexpr Timestamp at_ms(uint64_t millis) { return Timestamp::of(millis, 0); }

range::DataOptions with_slack() {
  range::DataOptions options;
  options.timestamp_slack = 5s;
  return options;
}

/// The oracle is at 1 s, its ceiling at 1.5 s, and all before `wall` is past.
struct ClockedRange : range::test::DataGroup {
  ClockedRange() : DataGroup{with_slack()} {
    now = at_ms(1000).value;
    for (Member& member : members) member.host.regional = clock();
  }

  regional::Clock clock() {
    regional::Clock made{[this] { return regional::Reading{wall, 0ms}; }, 1};
    made.hear(made.ask(1, {}), {at_ms(1000), proto::RegionalTime{Timestamp{}, at_ms(1500)}}, {});
    return made;
  }
  /// The lowest timestamp at which the key can be written.
  Timestamp floor_of(const Bytes& key) {
    return ask<proto::PrepareReply>(range::test::prepare(txn({put(key, "new")}), "a")).min_commit_ts;
  }
  uint64_t commit_at(Timestamp ts, const Bytes& key) {
    const uint64_t request = send(proto::CommitRequest{{ts, ts}, ts, {put(key, "row")}, {}});
    settle();
    return request;
  }
  /// Zero: the answer leaves at once.
  Timestamp held_until(proto::RangeRequestBody body) {
    const uint64_t request = send(std::move(body));
    settle();
    return host().held_until[request];
  }

  Duration wall = 1000ms;
};

}  // namespace

TEST_CASE_FIXTURE(ClockedRange, "RC2: a new leader commits above the ceiling, and reads at once") {
  CHECK_FALSE(value("k", at_ms(1400)));
  elect(1);
  give();
  CHECK_FALSE(value("k"));
  CHECK(floor_of("k") > at_ms(1400));
}

TEST_CASE_FIXTURE(ClockedRange, "RC2: a merged range commits above the ceiling") {
  const proto::RangeDescriptor right{RangeId{8}, {"x", ""}, {1, 1}, {}, ReplicaId{3}};
  host().right_half.emplace().descriptor = right;
  host().right_half->frozen = proto::Frozen{{host().range.id, epoch(), ""}, LogIndex{5}, Term{1}};
  send(proto::MergeRequest{"", epoch(), proto::Absorb{right.id, right.epoch, LogIndex{5}, Term{1}}});
  give();
  const auto command = codec::decode<range::DataCommand>(host().proposals.at(0).command);
  CHECK(std::get<range::AbsorbCommand>(command->body).floor == at_ms(1500));
}

TEST_CASE_FIXTURE(ClockedRange, "RC10: only the first leader of a right half starts at what the left half has used") {
  CHECK_FALSE(value("k", at_ms(1100)));
  members[1].machine->split_above(machine().highest_used());
  const Term first = replica::initial_base.term.next();
  Timestamp floor = at_ms(1100);
  SUBCASE("the first") { members[1].host.at_term = first; }
  SUBCASE("a later one") {
    members[1].host.at_term = first.next();
    floor = at_ms(1500);
  }
  elect(1);
  give();
  CHECK(floor_of("k") == floor.next());
}

TEST_CASE_FIXTURE(ClockedRange, "RC6: a leader asks for a timestamp above all that its range has used") {
  CHECK_FALSE(value("k", at_ms(1200)));
  send(txn({put("k", "new")}));
  CHECK(host().wanted_above == at_ms(1200));
}

TEST_CASE_FIXTURE(ClockedRange, "RC4: an answer waits only if it tells of a version that is not past") {
  wall = 7s;  // the leader knows all writes since its slack has passed
  machine().look_ahead(at_ms(7000), true);
  const Timestamp commit = at_ms(7002);
  CHECK(host().held_until[commit_at(commit, "k")] == commit);
  CHECK(held_until(get(at_ms(7003), {"k"})) == commit);
  CHECK(held_until(get({}, {"k"})) == commit);
  CHECK(held_until(scan(at_ms(7003), "a", "l")) == commit);
  CHECK(held_until(proto::CommitRequest{{at_ms(7004), at_ms(7004)}, at_ms(7004), {insert("k", "again")}, {}}) == commit);
  CHECK_FALSE(held_until(get(at_ms(7003), {"j"})));
  CHECK_FALSE(held_until(scan(at_ms(7003), "a", "k")));
  wall = 7003ms;
  CHECK_FALSE(held_until(get(at_ms(7005), {"k"})));
}

TEST_CASE_FIXTURE(ClockedRange, "RC4: no lease is given while the last commit is not past") {
  ask<proto::Done>(proto::AheadRequest{host().range.id, "", proto::cached_ahead_ms});
  commit_at(at_ms(1300), "k");
  host().clock += 1s;
  for (const bool is_past : {false, true}) {
    wall = is_past ? 1301ms : 1300ms;
    machine().look_ahead(at_ms(1300), true);
    CHECK(ask<proto::ReadReply>(get(at_ms(1310), {"k"})).lease.has_value() == is_past);
  }
}

TEST_CASE_FIXTURE(ClockedRange, "RC4: only what is past is closed") {
  replica::OracleCalls calls;
  const replica::TimestampQueue queue{calls, clock()};
  CHECK(queue.past_part(at_ms(900)) == at_ms(900));
  CHECK(queue.past_part(at_ms(1002)) == at_ms(1000).prev());
}

TEST_CASE("RC7: a replica that leads again tells of a much newer version only when it has heard from the oracle") {
  range::test::DataGroup group{with_slack()};
  group.elect(1);
  group.now = at_ms(6000).value;
  group.give();
  group.commit_now({group.put("k", "row")});
  group.elect(0);
  const uint64_t old_row = group.send(group.get({}, {"j"}));
  const uint64_t new_row = group.send(group.get({}, {"k"}));
  CHECK(group.answered(old_row));
  CHECK_FALSE(group.answered(new_row));
  group.give();
  CHECK(group.answer<proto::ReadReply>(new_row).values.at(0) == "row");
}
