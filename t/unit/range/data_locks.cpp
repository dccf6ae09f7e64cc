// Reads that lock rows, at the leader (K5 to K12): who waits, and what is read then.
#include <doctest/doctest.h>

#include "unit/range/data_group.hpp"

using namespace ddb;
using range::test::DataGroup;
using replica::ConnectionId;

namespace {

proto::ReadRequest update(Timestamp id, Bytes key) {
  proto::ReadRequest request = DataGroup::get(id, {std::move(key)});
  request.update_id = id;
  request.lock = env::LockMode::no_key_update;
  return request;
}

/// n = n + 1 by transaction `id`, which has read `reply`.
proto::CommitRequest increment(DataGroup& group, Timestamp id, const proto::ReadReply& reply) {
  const Timestamp read_ts = std::max(id, reply.read_ts);
  const int n = std::stoi(reply.values[0].value_or("0"));
  return {{id, group.next_timestamp()}, read_ts, {DataGroup::put("k", std::to_string(n + 1))}, {env::point_span("k")}};
}

void pass(DataGroup& group, std::chrono::milliseconds time) {
  group.host().clock += time;
  group.machine().tick();
  group.settle();
}

}  // namespace

TEST_CASE("K6: who comes second waits, and reads what the first has written: no conflict") {
  DataGroup group;
  group.commit_now({DataGroup::put("k", "1")});
  std::vector<Timestamp> ids;
  std::vector<uint64_t> reads;
  for (int i = 0; i < 4; ++i) {
    ids.push_back(group.next_timestamp());
    reads.push_back(group.send(update(ids.back(), "k")));
  }
  group.settle();
  Timestamp committed;
  for (size_t i = 0; i < ids.size(); ++i) {
    for (size_t later = i + 1; later < ids.size(); ++later) CHECK_FALSE(group.answered(reads[later]));
    const auto read = group.answer<proto::ReadReply>(reads[i]);
    CHECK(read.values[0] == std::to_string(i + 1));
    CHECK((read.read_ts > ids[i]) == (i > 0));
    CHECK(read.read_ts == committed);  // nobody has asked the oracle for it
    committed = group.ask<proto::CommitReply>(increment(group, ids[i], read)).commit_ts;
  }
  CHECK(group.value("k") == "5");
}

TEST_CASE("K6: what has changed since read_ts is read at the last commit, under R1 as ever") {
  DataGroup group;
  const Timestamp id = group.next_timestamp();
  const Timestamp last = group.commit_now({DataGroup::put("k", "new")});
  const auto txn = group.txn({DataGroup::put("k", "newer")});
  group.value("q");  // by then the leader has heard of all these timestamps
  SUBCASE("once") {
    const auto reply = group.answer<proto::ReadReply>(group.send(update(id, "k")));
    CHECK(reply.values[0] == "new");
    CHECK(reply.read_ts == last);
  }
  SUBCASE("while a commit has the latch") {
    const uint64_t other = group.send(txn);
    const uint64_t read = group.send(update(id, "k"));
    CHECK_FALSE(group.answered(read));
    group.settle();
    const auto reply = group.answer<proto::ReadReply>(read);
    CHECK(reply.values[0] == "newer");
    CHECK(reply.read_ts == group.answer<proto::CommitReply>(other).commit_ts);
  }
}

TEST_CASE("K16: a read that moves validates the earlier keys that its request names") {
  DataGroup group;
  const Timestamp id = group.next_timestamp();
  const auto writer = group.txn({DataGroup::put("a", "below")});
  const Timestamp last = group.commit_now({DataGroup::put("k", "new")});
  proto::ReadRequest request = update(id, "k");
  request.earlier = {"a", "b"};
  SUBCASE("unchanged: nobody commits below it any more") {
    CHECK(group.ask<proto::ReadReply>(request).validated);
    CHECK(group.ask<proto::CommitReply>(writer).commit_ts > last);
  }
  SUBCASE("changed") {
    CHECK(group.ask<proto::CommitReply>(writer).commit_ts < last);
    CHECK_FALSE(group.ask<proto::ReadReply>(request).validated);
  }
  SUBCASE("about to change, under a latch") {
    const uint64_t commit = group.send(writer);
    const uint64_t read = group.send(request);
    group.settle();
    CHECK(group.answer<proto::CommitReply>(commit).commit_ts < last);
    CHECK_FALSE(group.answer<proto::ReadReply>(read).validated);
  }
}

TEST_CASE("P16: a read at a reused timestamp returns the newest version") {
  DataGroup group;
  group.commit_now({DataGroup::put("k", "old")});
  proto::ReadRequest request = DataGroup::get(group.next_timestamp(), {"k"});
  request.wants_newest = true;
  SUBCASE("it stays there if its key has not changed") {
    group.commit_now({DataGroup::put("other", "new")});
    const auto reply = group.answer<proto::ReadReply>(group.send(request));
    CHECK(reply.is_newest);
    CHECK(reply.read_ts == Timestamp{});
  }
  SUBCASE("it moves to the last commit without the oracle") {
    const Timestamp last = group.commit_now({DataGroup::put("k", "new")});
    const auto reply = group.answer<proto::ReadReply>(group.send(request));
    CHECK(reply.values[0] == "new");
    CHECK(reply.read_ts == last);
  }
  SUBCASE("it waits for a later lock, whose commit may have been acknowledged") {
    const auto txn = group.txn({DataGroup::put("k", "new")});
    group.ask<proto::PrepareReply>(range::test::prepare(txn, "k", proto::RecordKind::staging, {"k"}));
    const uint64_t read = group.send(request);
    group.ask<proto::Done>(proto::ResolveRequest{txn.attempt, txn.attempt.c0, {"k"}});
    CHECK(group.answer<proto::ReadReply>(read).values[0] == "new");
  }
}

TEST_CASE("K17: who has waited for a row reads the lock of its holder once that is known to be committed") {
  DataGroup group;
  group.commit_now({DataGroup::put("k", "old")});
  const auto txn = group.txn({DataGroup::put("k", "new")});
  group.ask<proto::ReadReply>(update(txn.attempt.id, "k"));
  const uint64_t read = group.send(update(group.next_timestamp(), "k"));
  group.give();
  group.send(range::test::prepare(txn, "k", proto::RecordKind::staging, {"k", "z"}));
  group.give();
  group.commit();
  proto::DecideRequest decide{txn.attempt, "k", txn.attempt.c0, {"k"}};
  SUBCASE("it waits for the lock when the outcome arrives") {
    group.give();
    decide.certain = true;
    group.send(decide);
  }
  SUBCASE("it still waits for its timestamp then") {
    decide.certain = true;
    group.send(decide);
    group.give();
  }
  SUBCASE("an outcome that is not certain has to be applied") {
    group.give();
    group.send(decide);
    CHECK_FALSE(group.answered(read));
    group.commit();
  }
  const auto reply = group.answer<proto::ReadReply>(read);
  CHECK(reply.values == std::vector<std::optional<Bytes>>{"new"});
  CHECK(reply.read_ts > txn.attempt.c0);
  CHECK(group.host().proposals.size() == (decide.certain ? 1 : 0));
}

TEST_CASE("K5: a mere read waits for no lock") {
  DataGroup group;
  const Timestamp id = group.next_timestamp();
  group.ask<proto::ReadReply>(update(id, "k"));
  CHECK(group.value("k") == std::nullopt);
  CHECK(group.ask<proto::ReadReply>(update(group.next_timestamp(), "l")).read_ts == Timestamp{});
}

TEST_CASE("K6: an undecided lock is in the way, wherever it may commit") {
  DataGroup group;
  const Timestamp id = group.next_timestamp();
  const auto txn = group.txn({DataGroup::put("k", "v")});  // C0 above the reader's read_ts
  group.ask<proto::PrepareReply>(
      proto::PrepareRequest{txn.attempt, "z", txn.read_ts, txn.writes, {}, proto::RecordKind::none, {}});
  const uint64_t read = group.send(update(id, "k"));
  group.settle();
  CHECK_FALSE(group.answered(read));
  group.ask<proto::Done>(proto::ResolveRequest{txn.attempt, txn.attempt.c0, {"k"}});
  CHECK(group.answer<proto::ReadReply>(read).values[0] == "v");
}

TEST_CASE("K7, K10: a lock lasts until its holder is silent, says that it ends, or commits, or the range has another leader") {
  DataGroup group;
  const Timestamp holder = group.next_timestamp();
  group.ask<proto::ReadReply>(update(holder, "k"));
  const auto ask = [&, id = group.next_timestamp()] {
    const uint64_t waiting = group.send(update(id, "k"));
    group.settle();
    return waiting;
  };
  SUBCASE("silence") {
    pass(group, std::chrono::milliseconds{9'500});
    const uint64_t waiting = ask();
    CHECK_FALSE(group.answered(waiting));
    pass(group, std::chrono::milliseconds{500});
    group.answer<proto::ReadReply>(waiting);
    return;
  }
  SUBCASE("it lives") {
    pass(group, std::chrono::milliseconds{9'500});
    group.ask<proto::Done>(proto::KeepRequest{holder, "k", {}});
    pass(group, std::chrono::milliseconds{500});
    CHECK_FALSE(group.answered(ask()));
    return;
  }
  const uint64_t waiting = ask();
  REQUIRE_FALSE(group.answered(waiting));
  SUBCASE("word") {
    group.ask<proto::Done>(proto::LeaveRequest{.update_id = holder, .key = "a", .all = true});
    group.settle();
  }
  SUBCASE("a commit that fails keeps it") {
    group.commit_now({DataGroup::put("k", "x")});
    CHECK(group.ask<Error>(proto::CommitRequest{{holder, group.next_timestamp()}, holder, {DataGroup::put("k", "y")}, {}}).code ==
          Code::conflict);
    CHECK_FALSE(group.answered(waiting));
    return;
  }
  SUBCASE("a commit") {
    group.ask<proto::CommitReply>(proto::CommitRequest{{holder, group.next_timestamp()}, holder, {DataGroup::put("l", "y")}, {}});
    group.settle();
  }
  SUBCASE("leadership") {
    group.elect(1);
    CHECK_FALSE(group.answer<proto::Redirect>(waiting).in_doubt);
    return;
  }
  group.answer<proto::ReadReply>(waiting);
}

TEST_CASE("K10: a program of an earlier release has its locks for a moment, or until its commit fails") {
  DataGroup group;
  proto::ReadRequest old = update(group.next_timestamp(), "k");
  old.lock = env::LockMode::none;
  group.ask<proto::ReadReply>(old);
  const uint64_t waiting = group.send(update(group.next_timestamp(), "k"));
  group.settle();
  REQUIRE_FALSE(group.answered(waiting));
  SUBCASE("time") { pass(group, std::chrono::milliseconds{500}); }
  SUBCASE("failure") {
    group.commit_now({DataGroup::put("k", "x")});
    group.ask<Error>(
        proto::CommitRequest{{old.update_id, group.next_timestamp()}, old.update_id, {DataGroup::put("k", "y")}, {}});
    group.settle();
  }
  group.answer<proto::ReadReply>(waiting);
}

TEST_CASE("K8: a commit hears of others' locks on what it writes, and has done nothing") {
  DataGroup group;
  const Timestamp holder = group.next_timestamp();
  group.ask<proto::ReadReply>(update(holder, "k"));
  auto commit = group.txn({DataGroup::put("j", "1"), DataGroup::put("k", "1")});
  commit.minds_locks = true;
  const auto way = group.ask<proto::GiveWay>(commit);
  CHECK(way.key == "k");
  CHECK(way.blockers == std::vector{holder});
  CHECK(group.value("j") == std::nullopt);
  group.ask<proto::Done>(proto::LeaveRequest{.update_id = holder, .key = "k", .all = true});
  group.ask<proto::CommitReply>(commit);
  group.ask<proto::ReadReply>(update(group.next_timestamp(), "k"));
  group.ask<proto::CommitReply>(commit);  // a late copy is told that it is committed, whoever has locked the key since
}

TEST_CASE("K8: who inserts a key that is there waits for whoever may be about to erase it") {
  DataGroup group;
  group.commit_now({DataGroup::put("k", "1")});
  const Timestamp holder = group.next_timestamp();
  proto::ReadRequest lock = update(holder, "k");
  group.ask<proto::ReadReply>(lock);
  auto insert = group.txn({DataGroup::insert("k", "2")});
  insert.minds_locks = true;
  CHECK(group.ask<Error>(insert).code == Code::exists);  // an UPDATE leaves it there
  lock.lock = env::LockMode::update;
  group.ask<proto::ReadReply>(lock);
  CHECK(group.ask<proto::GiveWay>(insert).blockers == std::vector{holder});
  group.ask<proto::CommitReply>(proto::CommitRequest{{holder, group.next_timestamp()}, holder, {DataGroup::erase("k")}, {}});
  CHECK(group.ask<Error>(insert).code == Code::conflict);  // it has changed since
}

TEST_CASE("K5: several keys are locked at once, in their order, up to the first that others have") {
  DataGroup group;
  group.commit_now({DataGroup::put("a", "1"), DataGroup::put("b", "2"), DataGroup::put("c", "3")});
  const Timestamp holder = group.next_timestamp();
  group.ask<proto::ReadReply>(update(holder, "b"));
  const Timestamp id = group.next_timestamp();
  proto::ReadRequest several = update(id, "a");
  several.keys = {"a", "b", "c"};
  CHECK(group.ask<Error>(several).code == Code::usage);
  several.waits = false;
  const auto reply = group.ask<proto::ReadReply>(several);
  CHECK(reply.values == std::vector<std::optional<Bytes>>{"1", "2", "3"});
  CHECK(reply.busy == std::vector<Bytes>{"b", "c"});
  const auto locks = group.ask<proto::ListLocksReply>(proto::ListLocksRequest{{"a", "x"}, 10}).locks;
  REQUIRE(locks.size() == 2);
  CHECK(locks[0].id == id);
  CHECK(locks[1].id == holder);
}

TEST_CASE("P12: a row that others refer to may change, but not go") {
  DataGroup group;
  group.commit_now({DataGroup::put("parent", "1")});
  const Timestamp id = group.next_timestamp();
  proto::ReadRequest refer = update(id, "parent");
  refer.lock = env::LockMode::key_share;
  group.ask<proto::ReadReply>(refer);
  auto child = group.txn({DataGroup::put("child", "1")});
  child.attempt.id = child.read_ts = id;
  child.read_spans = {env::point_span("parent")};
  child.there = {"parent"};
  SUBCASE("changed") {
    group.commit_now({DataGroup::put("parent", "2")});
    auto strict = child;
    strict.there = {};
    CHECK(group.ask<Error>(strict).code == Code::conflict);
    group.ask<proto::CommitReply>(child);
  }
  SUBCASE("about to be changed") {
    const auto other = group.txn({DataGroup::put("parent", "2")});
    group.ask<proto::PrepareReply>(
        proto::PrepareRequest{other.attempt, "z", other.read_ts, other.writes, {}, proto::RecordKind::none, {}});
    group.ask<proto::CommitReply>(child);
  }
  SUBCASE("gone") {
    group.commit_now({{env::WriteKind::erase, "parent", ""}});
    child.attempt.c0 = group.next_timestamp();
    CHECK(group.ask<Error>(child).code == Code::conflict);
  }
}

TEST_CASE("K10: a connection that breaks frees what it held and waits for") {
  DataGroup group;
  const auto send = [&](uint64_t connection, Timestamp id) {
    group.machine().request({ConnectionId{connection}, ++group.last_request},
                            codec::encode(proto::RangeRequest{group.epoch(), update(id, "k")}));
    group.settle();
    return group.last_request;
  };
  send(1, group.next_timestamp());
  send(2, group.next_timestamp());
  const uint64_t third = send(3, group.next_timestamp());
  group.machine().connection_closed(ConnectionId{2});
  CHECK_FALSE(group.answered(third));
  group.machine().connection_closed(ConnectionId{1});
  group.settle();
  group.answer<proto::ReadReply>(third);
}

TEST_CASE("K11: a full queue is answered try_again, a long wait by those who hold the row") {
  range::DataOptions options;
  options.row_locks.waiters_max = 2;
  DataGroup group{options};
  const Timestamp holder = group.next_timestamp();
  group.ask<proto::ReadReply>(update(holder, "k"));
  const uint64_t waiting = group.send(update(group.next_timestamp(), "k"));
  const uint64_t refused = group.send(update(group.next_timestamp(), "k"));
  group.settle();
  CHECK(group.refusal(refused) == Code::try_again);
  CHECK_FALSE(group.answered(waiting));
  pass(group, std::chrono::seconds{1});
  CHECK(group.answer<proto::GiveWay>(waiting).blockers == std::vector{holder});
}

using Heir = replica::Machine::Heir;

TEST_CASE("K12: whoever leads next knows who has locked what, and so does the right half of a split") {
  DataGroup group;
  const Timestamp holder = group.next_timestamp();
  group.ask<proto::ReadReply>(update(holder, "k"));
  SUBCASE("a successor") {
    const auto bequest = group.machine().bequest(Heir::successor);
    REQUIRE(bequest);
    group.members[1].machine->told(ReplicaId{1}, *bequest);
    SUBCASE("at once") {
      group.elect(1);
      group.give();
      const uint64_t waiting = group.send(update(group.next_timestamp(), "k"));
      group.settle();
      CHECK_FALSE(group.answered(waiting));
    }
    SUBCASE("long ago") {
      group.members[1].host.clock += std::chrono::seconds{5};
      group.elect(1);
      group.give();
      group.ask<proto::ReadReply>(update(group.next_timestamp(), "k"));
    }
  }
  SUBCASE("the right half") {
    group.ask<proto::ReadReply>(update(holder, "b"));
    group.ask<proto::SplitReply>(proto::SplitRequest{"g", RangeId{8}});
    const auto bequest = group.machine().bequest(Heir::right_half);
    REQUIRE(bequest);
    const auto& locks = std::get<proto::LockTable>(*bequest).locks;
    REQUIRE(locks.size() == 1);
    CHECK(locks.front().key == "k");
    CHECK_FALSE(group.machine().bequest(Heir::right_half));
  }
}

TEST_CASE("K12: who waits for a row beyond a split is sent on") {
  DataGroup group;
  group.ask<proto::ReadReply>(update(group.next_timestamp(), "k"));
  const uint64_t waiting = group.send(update(group.next_timestamp(), "k"));
  group.settle();
  group.ask<proto::SplitReply>(proto::SplitRequest{"g", RangeId{8}});
  CHECK(group.answer<proto::Redirect>(waiting).descriptors.size() == 2);
}

TEST_CASE("K10: to lose a lock is safe: who goes on without it meets the conflict") {
  DataGroup group;
  const Timestamp first = group.next_timestamp();
  const auto stale = group.ask<proto::ReadReply>(update(first, "k"));
  const Timestamp second = group.next_timestamp();
  pass(group, std::chrono::seconds{10});
  const auto fresh = group.ask<proto::ReadReply>(update(second, "k"));
  group.ask<proto::CommitReply>(increment(group, second, fresh));
  CHECK(group.ask<Error>(increment(group, first, stale)).code == Code::conflict);
  CHECK(group.value("k") == "1");
}

namespace {

proto::ReadRequest locking(Timestamp id, env::LockMode of_row, env::LockMode of_absent) {
  proto::ReadRequest request = update(id, "k");
  request.lock = of_row;
  request.absent_lock = of_absent;
  return request;
}
proto::ReadRequest insert(Timestamp id) { return locking(id, env::LockMode::key_share, env::LockMode::update); }
proto::ReadRequest update_row(Timestamp id) { return locking(id, env::LockMode::no_key_update, env::LockMode::none); }

std::vector<proto::RowLock> listed(DataGroup& group, bool awaited = false) {
  return group.ask<proto::ListLocksReply>(proto::ListLocksRequest{env::point_span("k"), 100, awaited}).locks;
}

}  // namespace

TEST_CASE("K5: only an INSERT locks a key without a row, and one that finds a row shares it") {
  DataGroup group;
  group.ask<proto::ReadReply>(update_row(group.next_timestamp()));
  CHECK(listed(group).empty());
  SUBCASE("no row") {
    group.ask<proto::ReadReply>(insert(group.next_timestamp()));
    CHECK_FALSE(group.ask<proto::ReadReply>(update_row(group.next_timestamp())).values[0]);
    CHECK(listed(group, true).empty());
    const uint64_t second = group.send(insert(group.next_timestamp()));
    group.settle();
    CHECK_FALSE(group.answered(second));
    CHECK(listed(group, true).size() == 2);
  }
  SUBCASE("a row") {
    group.commit_now({DataGroup::put("k", "1")});
    group.ask<proto::ReadReply>(update_row(group.next_timestamp()));
    CHECK(group.ask<proto::ReadReply>(insert(group.next_timestamp())).values[0] == "1");
  }
}

TEST_CASE("K6: a row that comes or goes during the wait decides the lock") {
  DataGroup group;
  group.commit_now({DataGroup::put("k", "1")});
  const Timestamp deleter = group.next_timestamp();
  group.ask<proto::ReadReply>(locking(deleter, env::LockMode::update, env::LockMode::none));
  const uint64_t waiting = group.send(insert(group.next_timestamp()));
  group.settle();
  group.ask<proto::CommitReply>(
      proto::CommitRequest{{deleter, group.next_timestamp()}, deleter, {{env::WriteKind::erase, "k", ""}}, {}});
  CHECK_FALSE(group.answer<proto::ReadReply>(waiting).values[0]);
  const auto locks = listed(group);
  REQUIRE(locks.size() == 1);
  CHECK(locks.front().mode == env::LockMode::update);
}

TEST_CASE("K9: those who wait for a row do not keep out the commit of its holder") {
  range::DataOptions options;
  options.requests_max = 4;
  DataGroup group{options};
  const Timestamp holder = group.next_timestamp();
  const auto read = group.ask<proto::ReadReply>(update(holder, "k"));
  std::vector<uint64_t> waiting;
  for (int i = 0; i < 20; ++i) {
    waiting.push_back(group.send(update(group.next_timestamp(), "k")));
    group.settle();
  }
  CHECK_FALSE(group.answered(waiting.back()));
  group.ask<proto::CommitReply>(increment(group, holder, read));
  CHECK(group.answer<proto::ReadReply>(waiting.front()).values[0] == "1");
}

TEST_CASE("K12: a successor does not keep the locks of a transaction that committed during the hand-over") {
  DataGroup group;
  const Timestamp holder = group.next_timestamp();
  const auto read = group.ask<proto::ReadReply>(update(holder, "k"));
  group.members[1].machine->told(ReplicaId{1}, *group.machine().bequest(Heir::successor));
  group.ask<proto::CommitReply>(increment(group, holder, read));
  group.elect(1);
  group.give();
  CHECK(group.ask<proto::ReadReply>(update(group.next_timestamp(), "k")).values[0] == "1");
}
