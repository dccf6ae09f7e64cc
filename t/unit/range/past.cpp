// Reads of the past, which any replica answers (F5-F9, F13, F14, F15).
#include <doctest/doctest.h>

#include "unit/range/data_group.hpp"
#include "unit/range/split_group.hpp"

using namespace ddb;
using range::test::DataGroup;
using range::test::left;
using range::test::Node;
using range::test::others;
using range::test::right;
using range::test::SplitGroup;
using Why = proto::Behind::Why;

namespace {

proto::ReadRequest read_anywhere(Timestamp ts, Bytes key) {
  proto::ReadRequest request{ts, {std::move(key)}, {}, false, 0, 0};
  request.anywhere = true;
  return request;
}

/// Of the replica that does not lead.
struct Follower {
  explicit Follower(DataGroup& of) : group{of}, member{of.members[1]} { group.catch_up(1); }
  uint64_t send(proto::RangeRequestBody body) {
    member.machine->request({replica::ConnectionId{1}, ++group.last_request},
                            codec::encode(proto::RangeRequest{group.epoch(), std::move(body)}));
    return group.last_request;
  }
  DataGroup& group;
  DataGroup::Member& member;
};

/// Timestamps rise by themselves only as they are asked for.
void pass_a_second(SplitGroup& group) { group.timestamp += Timestamp::of(1000, 0).value; }

std::optional<Timestamp> closed(SplitGroup& group, size_t node, RangeId range = left) {
  return group[node].replica(range)->closed();
}

}  // namespace

TEST_CASE("F13: a follower answers what is closed as its leader would, and says how far it is") {
  DataGroup group;
  const Timestamp written = group.commit_now({DataGroup::put("k", "old")});
  const Timestamp then = group.next_timestamp();
  group.commit_now({DataGroup::put("k", "new")});
  Follower follower{group};
  follower.member.host.closed_up_to = then;
  CHECK(group.answer<proto::ReadReply>(follower.send(read_anywhere(then, "k"))).values[0] == "old");
  CHECK_FALSE(group.answer<proto::ReadReply>(follower.send(read_anywhere(written.prev(), "k"))).values[0]);
  const auto later = group.answer<proto::Behind>(follower.send(read_anywhere(then.next(), "k")));
  CHECK(later == proto::Behind{Why::not_closed, then});
  // Older programs are sent to the leader.
  CHECK(group.answer<proto::Redirect>(follower.send(DataGroup::get(then, {"k"}))).leader == ReplicaId{1});
  follower.member.host.closed_up_to = std::nullopt;
  CHECK(group.answer<proto::Behind>(follower.send(read_anywhere(then, "k"))).why == Why::unfit);
}

TEST_CASE("F13: a lock that may commit below, or has, is the leader's matter") {
  DataGroup group;
  const auto txn = group.txn({DataGroup::put("k", "v")});
  const Timestamp lock = group.ask<proto::PrepareReply>(range::test::prepare(txn, "elsewhere")).min_commit_ts;
  Follower follower{group};
  follower.member.host.closed_up_to = lock;
  CHECK(group.answer<proto::Behind>(follower.send(read_anywhere(lock, "k"))).why == Why::locked);
  CHECK(group.answer<proto::ReadReply>(follower.send(read_anywhere(lock.prev(), "k"))).values.size() == 1);
  CHECK(group.answer<proto::ReadReply>(follower.send(read_anywhere(lock, "j"))).values.size() == 1);
}

TEST_CASE("X2: who is asked for the newest reads a little below what is closed, and below what may yet commit") {
  DataGroup group;
  const auto apart = [&] { group.now += Timestamp::of(1000, 0).value; };
  const Timestamp old = group.commit_now({DataGroup::put("k", "old")});
  apart();
  const Timestamp written = group.commit_now({DataGroup::put("k", "new")});
  apart();
  const auto txn = group.txn({DataGroup::put("k", "v")});
  const Timestamp lock = group.ask<proto::PrepareReply>(range::test::prepare(txn, "elsewhere")).min_commit_ts;
  apart();
  Follower follower{group};
  const auto read = [&](Timestamp least, Bytes key) {
    auto request = read_anywhere(least, std::move(key));
    request.newest = true;
    return follower.send(request);
  };
  follower.member.host.closed_up_to = group.next_timestamp();
  const auto free = group.answer<proto::ReadReply>(read(old, "j"));
  CHECK(free.read_ts > lock);
  CHECK(free.read_ts < *follower.member.host.closed_up_to);
  const auto evading = group.answer<proto::ReadReply>(read(old, "k"));
  CHECK(evading.values[0] == "new");
  CHECK(evading.read_ts >= written);
  CHECK(evading.read_ts < lock);
  CHECK(group.answer<proto::Behind>(read(lock, "k")).why == Why::locked);
  // Nobody gets less than he asks for: not at a follower that was cut off.
  follower.member.host.closed_up_to = written;
  CHECK(group.answer<proto::ReadReply>(read(written, "k")).read_ts == written);
  CHECK(group.answer<proto::Behind>(read(written.next(), "k")).why == Why::not_closed);
}

TEST_CASE("X2: the leader answers whatever its followers cannot, and says when") {
  DataGroup group;
  const Timestamp written = group.commit_now({DataGroup::put("k", "new")});
  auto request = read_anywhere(written, "k");
  request.newest = true;
  request.anywhere = false;
  group.host().closed_up_to = written.prev();
  const auto reply = group.ask<proto::ReadReply>(request);
  CHECK(reply.values[0] == "new");
  CHECK(reply.read_ts == written);
}

TEST_CASE("F5: what is closed stays as it is: a commit that was on its way takes a higher timestamp") {
  DataGroup group;
  group.commit_now({DataGroup::put("k", "old")});
  const auto late = group.txn({DataGroup::put("k", "new")});
  const Timestamp ts = group.next_timestamp();
  REQUIRE(group.machine().close(ts));
  CHECK(group.ask<proto::CommitReply>(late).commit_ts > ts);
  CHECK(group.value("k", ts) == "old");
}

TEST_CASE("F8: who leads a frozen range promises nothing, though another one froze it") {
  DataGroup group;
  REQUIRE(group.machine().close(group.next_timestamp()));
  group.ask<proto::Done>(proto::MergeRequest{"", group.epoch(), proto::Freeze{RangeId{3}, {1, 1}, ""}});
  group.settle();
  CHECK_FALSE(group.machine().close(group.next_timestamp()));
  group.elect(1);
  group.give();
  CHECK_FALSE(group.machine().close(group.next_timestamp()));
}

TEST_CASE("F14: a leader answers what is closed without lease, latches or floor") {
  DataGroup group;
  group.commit_now({DataGroup::put("k", "old")});
  const Timestamp then = group.next_timestamp();
  group.host().closed_up_to = then;
  group.host().lease = false;
  CHECK(group.answer<proto::ReadReply>(group.send(DataGroup::get(then, {"k"}))).values[0] == "old");
  CHECK(group.host().confirms.empty());
  const auto present = group.send(DataGroup::get(group.next_timestamp(), {"k"}));
  CHECK_FALSE(group.answered(present));
  group.host().lease = true;
  group.settle();
  CHECK(group.answered(present));
}

TEST_CASE("F5, F6: leaders close timestamps by themselves, and all replicas can be read there") {
  SplitGroup group;
  group.put(left, "k", "old");
  const Timestamp then = group.next_timestamp();
  pass_a_second(group);
  group.put(left, "k", "new");
  group.run(std::chrono::milliseconds{250});
  for (size_t i = 0; i < 3; ++i) {
    CHECK(closed(group, i) >= then);
    CHECK(group.ask<proto::ReadReply>(group[i], left, read_anywhere(then, "k")).values[0] == "old");
  }
  // Nobody wakes for that.
  group.heartbeats = true;
  group.run(std::chrono::seconds{2});
  Node& leader = group.leader_of(left);
  REQUIRE(leader.replica(left)->quiesced());
  CHECK(group.ask<proto::ReadReply>(leader, left, read_anywhere(then, "k")).values[0] == "old");
  CHECK(leader.replica(left)->quiesced());
}

TEST_CASE("F5: a leader stands still between asking and promising; another one is elected and written to") {
  SplitGroup group;
  group.put(left, "k", "old");
  const size_t paused = group.index_of(group.leader_of(left));
  group[paused].timestamps_held = true;
  group.run(std::chrono::milliseconds{150});
  REQUIRE(group[paused].questions.size() == 1);
  group[paused].paused = true;
  const auto [one, other] = others(paused);
  group.run_until([&, a = one, b = other] { return group[a].leads(left) || group[b].leads(left); });
  const size_t next = group[one].leads(left) ? one : other;
  const Timestamp ts = group.next_timestamp();
  const proto::CommitRequest commit{{ts, group.next_timestamp()}, ts, {{env::WriteKind::put, "k", "new"}}, {}};
  group.ask<proto::CommitReply>(group[next], left, commit);
  const Timestamp then = group.next_timestamp();
  pass_a_second(group);
  // It goes on with the answer, before it notices how late it is.
  group[paused].paused = false;
  group[paused].core->oracle_answer(group[paused].questions[0], proto::OracleReply{proto::TimestampReply{group.next_timestamp()}},
                                    group.now);
  const auto request = group.send(group[paused], left, read_anywhere(then, "k"));
  group.settle();
  const auto reply = group.replies.find(request);
  if (reply != group.replies.end()) CHECK_FALSE(std::holds_alternative<proto::ReadReply>(reply->second));
}

TEST_CASE("F5, F7: what is in the log but not applied is not read past") {
  SplitGroup group;
  group.put(left, "k", "old");
  const size_t lead = group.index_of(group.leader_of(left));
  for (const size_t i : others(lead)) group[i].disk_held = true;
  const Timestamp ts = group.next_timestamp();
  const proto::CommitRequest commit{{ts, group.next_timestamp()}, ts, {{env::WriteKind::put, "k", "new"}}, {}};
  group.send(group[lead], left, commit);
  const Timestamp then = group.next_timestamp();
  pass_a_second(group);
  group.run(std::chrono::milliseconds{250});
  for (const size_t i : others(lead)) {
    CHECK(group.ask<proto::Behind>(group[i], left, read_anywhere(then, "k")).why == Why::not_closed);
  }
  const auto at_leader = group.send(group[lead], left, read_anywhere(then, "k"));
  group.run(std::chrono::milliseconds{50});
  CHECK_FALSE(group.replies.contains(at_leader));
  for (const size_t i : others(lead)) group[i].disk_held = false;
  group.run_until([&] { return group.replies.contains(at_leader); });
  CHECK(std::get<proto::ReadReply>(group.replies.at(at_leader)).values[0] == "new");
  group.run(std::chrono::milliseconds{250});
  for (const size_t i : others(lead)) {
    CHECK(group.ask<proto::ReadReply>(group[i], left, read_anywhere(then, "k")).values[0] == "new");
  }
}

TEST_CASE("F9: what is closed after a split is the left half's: a slow follower hears of it, then splits, and is asked right") {
  SplitGroup group;
  for (const char* key : {"a", "m"}) group.put(left, key, "old");
  const Timestamp before = group.next_timestamp();
  pass_a_second(group);
  group.put(left, "a", "new");
  group.run(std::chrono::milliseconds{250});
  const size_t lead = group.index_of(group.leader_of(left));
  const size_t slow = others(lead)[1];
  group[slow].disk_held = true;
  group.filter = [slow](size_t, size_t to, const auto& message) { return to != slow || message.range != right; };
  group.split(left, "k", right);
  group.put(right, "m", "new");
  const Timestamp after = group.next_timestamp();
  pass_a_second(group);
  group.put(left, "a", "newer");
  group.run(std::chrono::milliseconds{250});
  group[slow].disk_held = false;
  group.run_until([&] { return group[slow].replica(right) != nullptr && group[slow].replica(right)->initialised(); });
  CHECK(closed(group, slow, left) >= after);
  CHECK(group.ask<proto::ReadReply>(group[slow], right, read_anywhere(before, "m")).values[0] == "old");  // S1: copied
  CHECK(group.ask<proto::Behind>(group[slow], right, read_anywhere(after, "m")).why == Why::not_closed);
}

TEST_CASE("D5: a store whose lease has run out says nothing of the past either") {
  SplitGroup group;
  group.put(left, "k", "old");
  const Timestamp then = group.next_timestamp();
  pass_a_second(group);
  group.put(left, "k", "new");
  group.run(std::chrono::milliseconds{250});
  const size_t follower = others(group.index_of(group.leader_of(left)))[0];
  REQUIRE(closed(group, follower) >= then);
  group.oracle_answers = false;
  group.run(std::chrono::milliseconds{proto::store_lease_ms + 1000});
  CHECK(group.ask<proto::Behind>(group[follower], left, read_anywhere(then, "k")).why == Why::unfit);
}

TEST_CASE("F11: ranges at rest are closed by their stores, and rest on; who wakes commits above that") {
  SplitGroup group;
  group.heartbeats = true;
  group.put(left, "k", "old");
  group.run(std::chrono::seconds{2});
  const Timestamp read_ts = group.next_timestamp();
  const proto::CommitRequest late{{read_ts, group.next_timestamp()}, read_ts, {{env::WriteKind::put, "k", "new"}}, {}};
  const Timestamp then = group.next_timestamp();
  group.run(std::chrono::seconds{1});
  for (size_t i = 0; i < 3; ++i) {
    CHECK(group[i].replica(left)->quiesced());
    CHECK(closed(group, i) >= then);
    CHECK(group.ask<proto::ReadReply>(group[i], left, read_anywhere(then, "k")).values[0] == "old");
    CHECK(group[i].replica(left)->quiesced());
  }
  CHECK(group.ask<proto::CommitReply>(group.leader_of(left), left, late).commit_ts > then);
  CHECK(group.get(left, "k") == "new");
  for (size_t i = 0; i < 3; ++i) CHECK(closed(group, i) >= then);  // for good
}

TEST_CASE("F11: two elect another leader, unheard by the old one's store, which goes on closing") {
  SplitGroup group;
  group.heartbeats = true;
  group.put(left, "k", "old");
  group.run(std::chrono::seconds{2});
  const size_t old = group.index_of(group.leader_of(left));
  REQUIRE(group[old].replica(left)->quiesced());
  group.filter = [old](size_t from, size_t to, const auto& message) { return from != old && (to != old || !message.range); };
  const auto next = [&]() -> Node* {
    for (const size_t i : others(old)) {
      if (group[i].leads(left)) return &group[i];
    }
    return nullptr;
  };
  group.run_until([&] { return next() != nullptr; });
  const Timestamp ts = group.next_timestamp();
  const proto::CommitRequest commit{{ts, group.next_timestamp()}, ts, {{env::WriteKind::put, "k", "new"}}, {}};
  group.ask<proto::CommitReply>(*next(), left, commit);
  const Timestamp then = group.next_timestamp();
  REQUIRE(group[old].replica(left)->quiesced());
  group.run(std::chrono::seconds{1});
  const auto request = group.send(group[old], left, read_anywhere(then, "k"));
  group.settle();
  const auto reply = group.replies.find(request);
  if (reply != group.replies.end()) CHECK_FALSE(std::holds_alternative<proto::ReadReply>(reply->second));
}

TEST_CASE("F12: woken, written to, and read on one that still rests, while others of its part are closed") {
  constexpr RangeId same_part{left.value + replica::ClosedTsSideTransport::parts};
  SplitGroup group;
  group.heartbeats = true;
  group.put(left, "a", "old");
  group.split(left, "k", same_part);
  group.put(same_part, "m", "m");
  // Both are led by one store.
  Node& leader = group.leader_of(left);
  for (const auto& member : leader.replica(same_part)->descriptor().replicas) {
    if (member.store == leader.self.store && !leader.leads(same_part))
      group.ask<proto::Done>(group.leader_of(same_part), same_part, proto::LeadRequest{same_part, "k", member.id});
  }
  group.run_until([&] { return leader.leads(same_part); });
  group.run(std::chrono::seconds{2});
  const size_t resting = others(group.index_of(leader))[1];
  REQUIRE(group[resting].replica(left)->quiesced());
  group.filter = [resting](size_t, size_t to, const auto& message) { return to != resting || message.range != left; };
  group.put(left, "a", "new");
  const Timestamp then = group.next_timestamp();
  group.run(std::chrono::seconds{1});
  REQUIRE(group[resting].replica(left)->quiesced());
  CHECK(group.ask<proto::Behind>(group[resting], left, read_anywhere(then, "a")).why == Why::not_closed);
}

TEST_CASE("F15: with the leader's read index a follower answers the rest of a scan of the present") {
  DataGroup group;
  group.commit_now({DataGroup::put("a", "1"), DataGroup::put("b", "1"), DataGroup::put("k", "old")});
  Follower follower{group};
  group.commit_now({DataGroup::put("k", "new")});
  const auto late = group.txn({DataGroup::put("m", "late")});
  const Timestamp ts = group.next_timestamp();
  auto request = DataGroup::scan(ts, "a", "x", 1);
  CHECK_FALSE(group.ask<proto::ReadReply>(request).index);
  request.parts = 2;
  const auto first = group.ask<proto::ReadReply>(request);
  REQUIRE(first.index);
  REQUIRE(first.cuts.size() == 1);
  CHECK(first.cuts[0] > "b");
  CHECK(first.cuts[0] < "k");

  auto rest = DataGroup::scan(ts, first.cuts[0], "x");
  rest.anywhere = true;
  rest.index = first.index;
  CHECK(group.answer<proto::Behind>(follower.send(rest)).why == Why::not_closed);
  group.catch_up(1);
  const std::vector<env::KeyValue> rows{{"k", "new"}};
  CHECK(group.answer<proto::ReadReply>(follower.send(rest)).rows == rows);

  // What the follower has answered stays true, though the leader has never read these keys.
  CHECK(group.ask<proto::CommitReply>(late).commit_ts > ts);

  // The log of a range that was split off counts from elsewhere.
  rest.index->range = RangeId{8};
  CHECK(group.answer<proto::Behind>(follower.send(rest)).why == Why::not_closed);
}

TEST_CASE("F15: a lock in the rest of a scan is the leader's matter") {
  DataGroup group;
  group.commit_now({DataGroup::put("a", "1"), DataGroup::put("b", "1")});
  group.ask<proto::PrepareReply>(range::test::prepare(group.txn({DataGroup::put("k", "v")}), "elsewhere"));
  auto request = DataGroup::scan(group.next_timestamp(), "a", "x", 1);
  request.parts = 1;
  request.index = group.ask<proto::ReadReply>(request).index;
  request.anywhere = true;
  request.scan->start = "b";
  Follower follower{group};
  CHECK(group.answer<proto::Behind>(follower.send(request)).why == Why::locked);
}
