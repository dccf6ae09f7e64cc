#include "env/span.hpp"
#include "unit/txn/one_range.hpp"

using namespace one_range;

TEST_CASE("K6: a read that had to wait for a lock moves read_ts up, if all that was read before is still so (K2)") {
  World world;
  world.coordinator.read_for_update("k");
  world.give_timestamp(10);
  const auto asked = world.sent_as<ReadRequest>();
  CHECK(asked.update_id == Timestamp{10});
  CHECK(asked.read_ts == Timestamp{10});
  CHECK(asked.lock == env::LockMode::no_key_update);
  ReadReply fresh = values({"new"});
  fresh.read_ts = Timestamp{30};
  SUBCASE("nothing was read before") {
    world.reply(fresh);
    CHECK(world.read_done()->values[0] == "new");
    CHECK(world.coordinator.read_ts() == Timestamp{30});
    world.coordinator.commit(one_write);
    world.give_timestamp(40);
    const auto request = world.sent_as<CommitRequest>();
    CHECK(request.attempt == proto::Attempt{Timestamp{10}, Timestamp{40}});
    CHECK(request.read_ts == Timestamp{30});
    CHECK(request.read_spans == std::vector{span_of("k")});
    world.reply(CommitReply{Timestamp{40}});
    CHECK(world.outcome() == Timestamp{40});  // which says that its turn is over
  }
  SUBCASE("something was") {
    const Send update = world.last;
    world.read("a", 10);
    world.coordinator.reply(update.token, fresh);
    const auto validate = world.sent_as<proto::ValidateRequest>();
    CHECK(validate.at == Timestamp{30});
    CHECK(validate.read_ts == Timestamp{10});
    CHECK(validate.read_spans == std::vector{span_of("a")});
    SUBCASE("unchanged") {
      world.reply(proto::Done{});
      CHECK(world.read_done()->values[0] == "new");
      CHECK(world.coordinator.read_ts() == Timestamp{30});
    }
    SUBCASE("changed") {
      world.reply(Error{Code::conflict, "a newer version of a", {}, "a"});
      CHECK(world.read_done().error().detail == "a");
      CHECK(world.coordinator.read_ts() == Timestamp{10});
    }
    SUBCASE("what is asked meanwhile waits, and is read where all else is") {
      const Send moving = world.last;
      world.coordinator.read("b", point("b"));
      CHECK(!world.coordinator.has_effects());
      world.coordinator.reply(moving.token, proto::Done{});
      Effects effects = world.coordinator.take();
      CHECK(effects.reads.size() == 1);
      REQUIRE(effects.sends.size() == 1);
      CHECK(std::get<ReadRequest>(*effects.sends[0].body).read_ts == Timestamp{30});
    }
  }
  SUBCASE("what was asked before and is answered later is read again") {
    const Send update = world.last;
    world.coordinator.read("b", point("b"));
    const Send other = world.sent();
    world.coordinator.reply(update.token, fresh);
    CHECK(world.read_done());
    world.coordinator.reply(other.token, values({"of long ago"}));
    CHECK(world.sent_as<ReadRequest>().read_ts == Timestamp{30});
    world.reply(values({"of now"}));
    CHECK(world.read_done()->values[0] == "of now");
  }
}

TEST_CASE("K7: a transaction unlocks what it has not written, so that nobody waits for it") {
  World world;
  world.coordinator.read_for_update("k");
  world.give_timestamp(10);
  world.sent();
  world.reply(values({"v"}));
  CHECK(world.read_done());
  SUBCASE("dropped") { world.coordinator.leave(); }
  SUBCASE("without writes") { world.coordinator.commit({}); }
  SUBCASE("a commit in the same range says it") {
    world.coordinator.commit({{WriteKind::put, "l", "v"}});
    world.give_timestamp(20);
    world.sent();
    world.reply(CommitReply{Timestamp{20}});
    CHECK(world.outcome() == Timestamp{20});
    world.coordinator.leave();
    CHECK(!world.coordinator.has_effects());
    return;
  }
  SUBCASE("one that fails does not") {
    world.coordinator.commit({{WriteKind::put, "l", "v"}});
    world.give_timestamp(20);
    world.sent();
    world.reply(Error{Code::too_long, "l", {}, {}});
  }
  const Effects effects = world.coordinator.take();
  REQUIRE(effects.sends.size() == 1);
  CHECK(std::get<proto::LeaveRequest>(*effects.sends[0].body) ==
        proto::LeaveRequest{.update_id = Timestamp{10}, .key = "k", .all = true});
  world.coordinator.leave();
  CHECK(!world.coordinator.has_effects());
}

TEST_CASE("K10: an older node's word to give way is followed: locks elsewhere go, and it asks again") {
  World world;
  world.coordinator.read_for_update("k");
  world.give_timestamp(10);
  CHECK_FALSE(world.sent_as<ReadRequest>().holds_turns);
  world.reply(values({"v"}));
  CHECK(world.read_done());
  world.coordinator.read_for_update("l");
  CHECK(world.sent_as<ReadRequest>().holds_turns);
  world.reply(proto::GiveWay{});
  const Effects effects = world.coordinator.take();
  REQUIRE(effects.sends.size() == 2);
  CHECK(std::get<proto::LeaveRequest>(*effects.sends[0].body).key == "k");
  const auto& again = std::get<ReadRequest>(*effects.sends[1].body);
  CHECK(again.keys == std::vector<Bytes>{"l"});
  CHECK_FALSE(again.holds_turns);
}

TEST_CASE("K11: who is told for whom it waits says so where it has locks, asks again, and ends if it waits in a circle") {
  World world;
  world.coordinator.read_for_update("k");
  world.give_timestamp(10);
  world.sent();
  world.reply(values({"v"}));
  CHECK(world.read_done());
  world.coordinator.read_for_update("l");
  CHECK(world.coordinator.is_waiting());
  world.sent();
  std::vector<proto::Waiting> own;
  const auto tell = [&] {
    std::vector<proto::Waiting> waits = own;
    waits.push_back({.id = Timestamp{5}, .wait = 1, .round = 1, .blockers = {Timestamp{10}}});
    world.reply(proto::GiveWay{.blockers = {Timestamp{5}}, .waits = waits});
    return world.coordinator.take();
  };
  for (int round = 0; round < 2; ++round) {
    const Effects effects = tell();
    REQUIRE(effects.sends.size() == 2);
    const auto& said = std::get<proto::KeepRequest>(*effects.sends[0].body);
    CHECK(said.key == "k");
    own = {said.waits.front()};
    CHECK(own.front().blockers == std::vector{Timestamp{5}});
    CHECK(std::get<ReadRequest>(*effects.sends[1].body).keys.front() == "l");
    world.coordinator.reply(effects.sends[0].token, proto::Done{});
    world.last = effects.sends[1];
    if (round == 0) own.clear();
  }
  const Effects effects = tell();
  REQUIRE(effects.reads.size() == 1);
  CHECK(effects.reads[0].reply.error().code == Code::deadlock);
  REQUIRE(effects.sends.size() == 1);
  CHECK(std::get<proto::LeaveRequest>(*effects.sends[0].body) ==
        proto::LeaveRequest{.update_id = Timestamp{10}, .key = "l", .number = 4});
  CHECK(world.coordinator.has_locks());
}

TEST_CASE("K16: the leader's word for the earlier keys saves a request, unless more was read since") {
  World world;
  world.read("a", 10);
  world.coordinator.read_for_update("k");
  CHECK(world.sent_as<ReadRequest>().earlier == std::vector<Bytes>{"a"});
  const Send update = world.last;
  ReadReply moved = values({"new"});
  moved.read_ts = Timestamp{30};
  moved.validated = true;
  SUBCASE("nothing was") {
    world.reply(moved);
    CHECK(world.read_done()->values[0] == "new");
    CHECK(world.coordinator.read_ts() == Timestamp{30});
  }
  SUBCASE("something was") {
    world.read("b", 10);
    world.coordinator.reply(update.token, moved);
    CHECK(world.sent_as<proto::ValidateRequest>().read_spans == std::vector{span_of("a"), span_of("b")});
  }
}

TEST_CASE("K6: a key that others have locked counts as read only once it is the transaction's own") {
  World world;
  world.coordinator.lock({"a", "b"}, env::LockMode::update, false);
  world.give_timestamp(10);
  world.sent();
  ReadReply some = values({"1", "2"});
  some.busy = {"b"};
  world.reply(some);
  CHECK(world.read_done());
  world.coordinator.lock({"b"}, env::LockMode::update, true);
  world.sent();
  ReadReply fresh = values({"3"});
  fresh.read_ts = Timestamp{30};
  world.reply(fresh);
  CHECK(world.sent_as<proto::ValidateRequest>().read_spans == std::vector{span_of("a")});
}

TEST_CASE("K8: a commit waits for a row that others have locked, and is sent again as it was") {
  World world;
  world.coordinator.commit(one_write);
  world.give_timestamp(20);
  const auto request = world.sent_as<CommitRequest>();
  CHECK(request.minds_locks);
  world.reply(proto::GiveWay{.blockers = {Timestamp{5}}, .key = "k"});
  const auto wait = world.sent_as<ReadRequest>();
  CHECK(wait.keys == std::vector<Bytes>{"k"});
  CHECK(wait.lock == env::LockMode::update);
  CHECK(world.coordinator.is_waiting());
  SUBCASE("it comes to it") {
    world.reply(values({"v"}));
    CHECK(world.sent_as<CommitRequest>() == request);
    world.reply(CommitReply{Timestamp{30}});
    CHECK(world.outcome() == Timestamp{30});
  }
  SUBCASE("the caller wants to wait no longer") {
    world.coordinator.stop_waiting({Code::busy, "that is enough", {}, {}});
    const Effects effects = world.coordinator.take();
    CHECK(effects.outcome->error().code == Code::busy);
    REQUIRE(effects.sends.size() == 1);
    CHECK(std::get<proto::LeaveRequest>(*effects.sends[0].body).key == "k");
  }
}

TEST_CASE("P12: of rows that are referred to a commit says that they have to be there, unless it has read them otherwise, too") {
  World world;
  world.coordinator.lock({"p"}, env::LockMode::key_share, true);
  world.give_timestamp(10);
  CHECK(world.sent_as<ReadRequest>().lock == env::LockMode::key_share);
  world.reply(values({"v"}));
  CHECK(world.read_done());
  std::vector<Bytes> there{"p"};
  SUBCASE("alone") {}
  SUBCASE("read, too") {
    world.read("p", 10);
    there.clear();
  }
  world.coordinator.commit(one_write);
  world.give_timestamp(20);
  const auto request = world.sent_as<CommitRequest>();
  CHECK(request.read_spans == std::vector{env::with_cells(span_of("p"), there.empty() ? env::all_cells : env::only_existence)});
  CHECK(request.there == there);
}

TEST_CASE("K6: a snapshot that the caller has asked for does not move: nothing is locked") {
  World world{Options{.read_ts = Timestamp{7}}};
  world.coordinator.read_for_update("k");
  CHECK(world.sent_as<ReadRequest>().update_id == Timestamp{});
}

namespace {

void lock(World& world, const Bytes& key) {
  world.coordinator.read_for_update(key);
  if (!world.coordinator.read_ts()) world.give_timestamp(10);
  world.sent();
  world.reply(values({"v"}));
  CHECK(world.read_done());
}

}  // namespace

TEST_CASE("K7: rows that were first locked after a mark are unlocked by one request, which spares later locks") {
  World world;
  lock(world, "b");
  const env::LockMark mark = world.coordinator.lock_mark();
  for (const char* key : {"c", "b", "a"}) lock(world, key);
  world.coordinator.unlock_since(mark);
  CHECK(world.sent_as<proto::LeaveRequest>() == proto::LeaveRequest{Timestamp{10}, "a", 4, false, {"c"}});
  CHECK(world.coordinator.lock_mark().locked == 1);
}

TEST_CASE("K7: after a split that it has not heard of, a transaction unlocks both halves") {
  struct Halves final : txn::Ranges {
    KeySpan range_of(BytesView key) const override {
      return !split ? KeySpan{} : key < "m" ? KeySpan{{}, "m"} : KeySpan{"m", {}};
    }
    bool split = false;
  } ranges;
  World world{{.ranges = &ranges}};
  for (const char* key : {"a", "x"}) lock(world, key);
  world.coordinator.leave();
  CHECK(world.sent_as<proto::LeaveRequest>().key == "a");
  ranges.split = true;
  world.reply(proto::Done{});
  CHECK(world.sent_as<proto::LeaveRequest>().key == "x");
}

TEST_CASE("K13: a transaction that repeats another has its locks, and reads at a timestamp of its own") {
  World first, second;
  lock(first, "k");
  second.coordinator.take_locks(first.coordinator.pass_locks());
  first.coordinator.leave();
  CHECK_FALSE(first.coordinator.has_effects());
  second.coordinator.read_for_update("l");
  second.give_timestamp(50);
  const auto asked = second.sent_as<ReadRequest>();
  CHECK(asked.update_id == Timestamp{10});
  CHECK(asked.read_ts == Timestamp{50});
  CHECK(asked.holds_turns);
  CHECK(asked.number == 2);
}

TEST_CASE("K2: after read_anew() the next read validates the earlier ones at a fresh timestamp") {
  World world;
  world.read("a", 10);
  world.coordinator.read_anew();
  world.coordinator.read("b", point("b"));
  world.give_timestamp(50);
  const auto validate = world.sent_as<proto::ValidateRequest>();
  CHECK(validate.read_ts == Timestamp{10});
  CHECK(validate.at == Timestamp{50});
  world.reply(proto::Done{});
  CHECK(world.sent_as<ReadRequest>().read_ts == Timestamp{50});
}
