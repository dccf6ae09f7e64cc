#include "codec/key.hpp"
#include "unit/txn/one_range.hpp"

using namespace one_range;

TEST_CASE("P1: nothing to write, nothing to send") {
  World world;
  SUBCASE("nothing read either") {
    world.coordinator.commit({});
    CHECK(world.outcome() == Timestamp{});
  }
  SUBCASE("after a read") {
    world.read("a", 10);
    world.coordinator.commit({});
    CHECK(world.outcome() == Timestamp{10});
  }
}

TEST_CASE("SC5: a commit carries how far its range may go, and takes no timestamp from after its lease") {
  World world;
  world.coordinator.commit({{env::WriteKind::put, "k", "v"}});
  CHECK(world.coordinator.take().want_timestamp);
  SUBCASE("in time") {
    world.coordinator.timestamp(Timestamp{10}, Timestamp{99});
    const auto sent = world.sent_as<proto::CommitRequest>();
    CHECK(sent.attempt.c0 == Timestamp{10});
    CHECK(sent.latest == Timestamp{99});
  }
  SUBCASE("too late") {
    world.coordinator.timestamp(fail(Code::conflict, "the lease has run out"));
    CHECK(world.outcome().error().code == Code::conflict);
  }
}

TEST_CASE("all reads are at one read_ts, taken at the first of them") {
  World world;
  const auto first = world.coordinator.read("a", point("a"));
  const auto second = world.coordinator.read("b", point("b"));
  CHECK(first != second);
  CHECK(world.coordinator.take().want_timestamp);
  world.coordinator.timestamp(Timestamp{10});
  const auto effects = world.coordinator.take();
  REQUIRE(effects.sends.size() == 2);
  for (const auto& send : effects.sends) CHECK(std::get<ReadRequest>(*send.body).read_ts == Timestamp{10});
  CHECK(effects.sends[1].key == "b");
  world.coordinator.reply(effects.sends[1].token, values({"value of b"}));
  const auto done = world.coordinator.take();
  REQUIRE(done.reads.size() == 1);
  CHECK(done.reads[0].id == second);
  CHECK(done.reads[0].reply->values[0] == "value of b");
}

TEST_CASE("R3: a transaction that reads one key as of now needs no timestamp") {
  World world;
  world.coordinator.read_now("k");
  const auto asked = world.sent_as<ReadRequest>();
  CHECK(asked == point("k"));
  ReadReply now = values({"v"});
  now.read_ts = Timestamp{7};  // since when it holds
  SUBCASE("and nothing else") {
    world.reply(now);
    CHECK(world.read_done()->values[0] == "v");
    world.coordinator.commit({});
    CHECK(world.outcome() == Timestamp{7});
  }
  SUBCASE("until it goes on: the key has to be unchanged at read_ts (K2)") {
    world.reply(now);
    CHECK(world.read_done());
    world.coordinator.read("b", point("b"));
    world.give_timestamp(10);
    const auto validate = world.sent_as<proto::ValidateRequest>();
    CHECK(validate.read_ts == Timestamp{7});
    CHECK(validate.at == Timestamp{10});
    CHECK(validate.read_spans == std::vector{span_of("k")});
    const Send moving = world.last;
    world.coordinator.read("c", point("c"));
    CHECK(!world.coordinator.has_effects());
    SUBCASE("it is") {
      world.coordinator.reply(moving.token, proto::Done{});
      const Effects effects = world.coordinator.take();
      REQUIRE(effects.sends.size() == 2);
      for (const Send& send : effects.sends) CHECK(std::get<ReadRequest>(*send.body).read_ts == Timestamp{10});
    }
    SUBCASE("it is not: then nothing can be read with it") {
      world.coordinator.reply(moving.token, Error{Code::conflict, "a newer version of k", {}, "k"});
      const Effects effects = world.coordinator.take();
      REQUIRE(effects.reads.size() == 2);
      for (const auto& read : effects.reads) CHECK(read.reply.error().code == Code::conflict);
      world.coordinator.read("b", point("b"));
      world.give_timestamp(20);
      CHECK(world.sent_as<proto::ValidateRequest>().at == Timestamp{20});
    }
  }
  SUBCASE("nor does what was asked for meanwhile: all is read at its timestamp") {
    const Send first = world.last;
    world.coordinator.read("b", point("b"));
    world.give_timestamp(10);
    CHECK(world.sent_as<ReadRequest>().read_ts == Timestamp{10});
    world.coordinator.reply(first.token, now);
    CHECK(world.sent_as<ReadRequest>().read_ts == Timestamp{10});
    CHECK(world.last.key == "k");
  }
  SUBCASE("what it writes is validated from when the key was like that") {
    world.reply(now);
    CHECK(world.read_done());
    world.coordinator.commit(one_write);
    world.give_timestamp(20);
    const auto request = world.sent_as<CommitRequest>();
    CHECK(request.attempt == proto::Attempt{Timestamp{20}, Timestamp{20}});
    CHECK(request.read_ts == Timestamp{7});
    CHECK(request.read_spans == std::vector{span_of("k")});
    world.reply(CommitReply{Timestamp{20}});
    CHECK(world.outcome() == Timestamp{20});
  }
}

TEST_CASE("a read_ts given by the caller is used, and is no id") {
  World world{Options{.read_ts = Timestamp{7}}};
  world.coordinator.read("a", point("a"));
  CHECK(world.sent_as<ReadRequest>().read_ts == Timestamp{7});
  world.reply(values({std::nullopt}));
  CHECK(world.read_done());
  world.coordinator.commit(one_write);
  world.give_timestamp(20);
  const auto request = world.sent_as<CommitRequest>();
  CHECK(request.read_ts == Timestamp{7});
  CHECK(request.attempt == proto::Attempt{Timestamp{20}, Timestamp{20}});
}

TEST_CASE("X2: who answers first tells what time it is read at; the others wait for that") {
  World world{Options{.read_ts = Timestamp{7}, .newest = true}};
  const uint64_t first = world.coordinator.read("a", point("a"));
  const ReadRequest asked = world.sent_as<ReadRequest>();
  CHECK(asked.read_ts == Timestamp{7});
  CHECK((asked.newest && asked.anywhere));
  world.coordinator.read("b", point("b"));
  CHECK_FALSE(world.coordinator.has_effects());
  ReadReply reply = values({"v"});
  uint64_t at = 7;
  SUBCASE("a newer time") { reply.read_ts = Timestamp{at = 9}; }
  SUBCASE("an older program reads at the least") {}
  SUBCASE("it is dropped: the next one tells") {
    world.coordinator.drop(first);
    CHECK(world.sent_as<ReadRequest>().newest);
    reply.read_ts = Timestamp{9};
    world.reply(reply);
    CHECK(world.read_done());
    CHECK(world.coordinator.read_ts() == Timestamp{9});
    return;
  }
  world.reply(reply);
  Effects effects = world.coordinator.take();
  CHECK(effects.reads.size() == 1);
  REQUIRE(effects.sends.size() == 1);
  const auto& second = std::get<ReadRequest>(*effects.sends[0].body);
  CHECK(second.read_ts == Timestamp{at});
  CHECK_FALSE(second.newest);
  world.last = effects.sends[0];
  world.reply(values({"w"}));
  CHECK(world.read_done());
  world.coordinator.commit({});
  CHECK(world.outcome() == Timestamp{at});
}

TEST_CASE("a read_ts in the future writes nothing") {
  World world{Options{.read_ts = Timestamp{70}}};
  world.read("a", 70);
  world.coordinator.commit(one_write);
  world.give_timestamp(20);
  CHECK(world.outcome().error().code == Code::refused);
}

TEST_CASE("reads are repeated until someone answers") {
  World world;
  world.coordinator.read("a", point("a"));
  world.give_timestamp(10);
  const Send first = world.sent();
  SUBCASE("redirected") { world.reply(Redirect{}); }
  SUBCASE("busy") { world.reply(Error{Code::try_again, "busy", {}, {}}); }
  SUBCASE("not the leader") { world.reply(Error{Code::not_leader, "", {}, {}}); }
  SUBCASE("lost") { world.coordinator.no_answer(first.token, broken); }
  SUBCASE("unsent") { world.coordinator.no_answer(first.token, refused_connection); }
  const Send again = world.sent();
  CHECK(again.repeats == 1);
  CHECK(again.token != first.token);
  CHECK(*again.body == *first.body);
  world.coordinator.reply(first.token, values({"late"}));
  CHECK(!world.coordinator.has_effects());
  world.reply(values({"v"}));
  CHECK(world.read_done()->values[0] == "v");
}

TEST_CASE("a read's own errors end it, and so does a reply of another kind") {
  World world;
  world.coordinator.read("a", point("a"));
  world.give_timestamp(10);
  world.sent();
  Code expected{};
  SUBCASE("too old") {
    world.reply(Error{Code::too_old, "", {}, {}});
    expected = Code::too_old;
  }
  SUBCASE("conflict (K1)") {
    world.reply(conflict);
    expected = Code::conflict;
  }
  SUBCASE("another kind") {
    world.reply(CommitReply{Timestamp{1}});
    expected = Code::bad_data;
  }
  SUBCASE("another number of values") {
    world.reply(values({"a", "b"}));
    expected = Code::bad_data;
  }
  CHECK(world.read_done().error().code == expected);
}

TEST_CASE("no timestamp, no reads; the next read asks again") {
  World world;
  world.coordinator.read("a", point("a"));
  CHECK(world.coordinator.take().want_timestamp);
  world.coordinator.timestamp(fail(Code::unavailable, "no oracle answers"));
  CHECK(world.read_done().error().code == Code::unavailable);
  world.read("a", 12);
}

TEST_CASE("commit carries what was read, gaps included, and C0 (P2, P4)") {
  World world;
  world.read("k5", 10);
  world.coordinator.read("a", scan("a", "f"));
  world.sent();
  ReadReply page;
  page.rest = KeySpan{"c", "f"};
  world.reply(page);
  CHECK(world.read_done());
  world.coordinator.read("p", scan("p", "", true));
  world.sent();
  page.rest = KeySpan{"p", "x"};
  world.reply(page);
  CHECK(world.read_done());
  world.coordinator.read("g", scan("g", "h"));
  world.sent();
  world.reply(ReadReply{});
  CHECK(world.read_done());

  world.coordinator.commit(one_write);
  world.give_timestamp(20);
  const auto request = world.sent_as<CommitRequest>();
  CHECK(request.attempt == proto::Attempt{Timestamp{10}, Timestamp{20}});
  CHECK(request.read_ts == Timestamp{10});
  CHECK(request.writes == one_write);
  CHECK(request.read_spans == std::vector<KeySpan>{{"a", "c"}, {"g", "h"}, {"k5", Bytes{"k5\0", 3}}, {"x", ""}});
  CHECK(world.last.key == "k");
  world.reply(CommitReply{Timestamp{21}});
  CHECK(world.outcome() == Timestamp{21});
}

TEST_CASE("what read nothing reads at C0") {
  World world;
  world.coordinator.commit(one_write);
  world.give_timestamp(20);
  const auto request = world.sent_as<CommitRequest>();
  CHECK(request.attempt == proto::Attempt{Timestamp{20}, Timestamp{20}});
  CHECK(request.read_ts == Timestamp{20});
  CHECK(request.read_spans.empty());
}

TEST_CASE("P2: a first C0 may be known already, if it is above what the transaction has asked for itself") {
  World world;
  const auto wanted = [&] {
    const Effects effects = world.coordinator.take();
    CHECK(effects.want_timestamp);
    return effects.known_above;
  };
  SUBCASE("it has read") {
    world.read("a", 10);
    world.coordinator.commit(one_write);
    CHECK(wanted() == Timestamp{10});
    world.coordinator.timestamp(Timestamp{11});
    CHECK(world.sent_as<CommitRequest>().attempt == proto::Attempt{Timestamp{10}, Timestamp{11}});
    world.reply(conflict);
    world.sent_as<SettleRequest>();
    world.reply(SettleReply{});
    CHECK(wanted() == Timestamp{});  // K2
    world.coordinator.timestamp(Timestamp{20});
    world.sent_as<proto::ValidateRequest>();
    world.reply(proto::Done{});
    CHECK(wanted() == Timestamp{});  // (id, C0) names one attempt
  }
  SUBCASE("it has read nothing") {
    world.coordinator.commit(one_write);
    CHECK(wanted() == Timestamp{});
  }
  SUBCASE("it has read without a timestamp") {
    world.coordinator.read_now("a");
    world.sent();
    ReadReply reply = values({"old"});
    reply.read_ts = Timestamp{5};
    world.reply(reply);
    CHECK(world.read_done());
    world.coordinator.commit(one_write);
    CHECK(wanted() == Timestamp{});
  }
}

TEST_CASE("P14: a spare timestamp does only for what has read nothing, and is one request") {
  const auto spare_will_do = [](World& world, const std::vector<Write>& writes) {
    world.coordinator.commit(writes);
    return world.coordinator.take().spare_will_do;
  };
  World blind, reader, large{{.whole_keys_max = 1}};
  CHECK(spare_will_do(blind, one_write));
  reader.read("a", 10);
  CHECK(!spare_will_do(reader, one_write));
  CHECK(!spare_will_do(large, {{WriteKind::put, "a", "v"}, {WriteKind::put, "b", "v"}}));
}

TEST_CASE("P14: a spare timestamp names one attempt, and nothing commits at it") {
  struct Splitting final : Ranges {
    bool split = false;
    KeySpan range_of(BytesView key) const override { return !split ? KeySpan{} : key < "b" ? KeySpan{"", "b"} : KeySpan{"b", ""}; }
  } ranges;
  World world{{.ranges = &ranges}};
  world.coordinator.commit({{WriteKind::put, "a", "v"}, {WriteKind::put, "b", "v"}});
  REQUIRE(world.coordinator.take().spare_will_do);
  world.coordinator.spare_timestamp(Timestamp{5}, Timestamp{99});
  const auto request = world.sent_as<CommitRequest>();
  CHECK(request.attempt == proto::Attempt{Timestamp{5}, Timestamp{5}});
  CHECK(request.read_ts == proto::never_read);
  CHECK(request.latest == Timestamp{99});
  const Error older_node{Code::usage, "a commit's C0 is below its read timestamp", {}, {}};
  const auto goes_on_at_a_fresh_one = [&] {
    const Effects effects = world.coordinator.take();
    CHECK((effects.want_timestamp && !effects.spare_will_do && !effects.known_above && effects.sends.empty()));
    world.coordinator.timestamp(Timestamp{20});
  };
  SUBCASE("the leader tells C") {
    world.reply(CommitReply{Timestamp{30}});
    CHECK(world.outcome() == Timestamp{30});
  }
  SUBCASE("UP4: an older node refuses it") {
    world.reply(older_node);
    goes_on_at_a_fresh_one();
    CHECK(world.sent_as<CommitRequest>().read_ts == Timestamp{20});
    world.reply(older_node);
    CHECK(world.outcome().error() == older_node);
  }
  SUBCASE("P11: an older node refuses it, but a newer one may have got a copy") {
    world.coordinator.no_answer(world.last.token, broken);
    world.sent();
    world.reply(older_node);
    CHECK(world.sent_as<SettleRequest>().attempt == request.attempt);
    world.reply(SettleReply{});
    goes_on_at_a_fresh_one();
    CHECK(world.sent_as<CommitRequest>().attempt == proto::Attempt{Timestamp{5}, Timestamp{20}});
  }
  SUBCASE("its keys are in two ranges by now") {
    ranges.split = true;
    world.reply(Error{Code::wrong_range, "the request spans several ranges", {}, {}});
    goes_on_at_a_fresh_one();
    const Effects effects = world.coordinator.take();
    REQUIRE(!effects.sends.empty());
    CHECK(std::get<proto::PrepareRequest>(*effects.sends[0].body).attempt.c0 == Timestamp{20});
  }
}

TEST_CASE("P2: C0 is fresh where the caller gave the timestamp that was read at") {
  World world{{.read_ts = Timestamp{7}}};
  world.read("a", 0);
  world.coordinator.commit(one_write);
  const Effects effects = world.coordinator.take();
  CHECK(effects.want_timestamp);
  CHECK(effects.known_above == Timestamp{});
}

TEST_CASE("V5, P8: an unanswered commit is repeated as it was") {
  World world;
  world.read("a", 10);
  world.coordinator.commit(one_write);
  world.give_timestamp(20);
  const Send first = world.sent();
  for (uint32_t repeats = 1; repeats <= 4; ++repeats) {
    if (repeats == 1) world.coordinator.no_answer(world.last.token, broken);
    if (repeats == 2) world.reply(Redirect{.descriptors = {}, .leader = {}, .in_doubt = true});
    if (repeats == 3) world.reply(Error{Code::try_again, "too much waits", {}, {}});
    if (repeats == 4) world.coordinator.no_answer(world.last.token, refused_connection);
    const Send again = world.sent();
    CHECK(*again.body == *first.body);
    CHECK(again.key == first.key);
    CHECK(again.repeats == repeats);
  }
  world.coordinator.reply(first.token, CommitReply{Timestamp{99}});  // late: the copy under way will answer
  CHECK(!world.coordinator.has_effects());
  world.reply(CommitReply{Timestamp{21}});
  CHECK(world.outcome() == Timestamp{21});
}

TEST_CASE("a read that gives up behind a lock names the lock") {
  World world;
  world.coordinator.read("k", point("k"));
  world.give_timestamp(10);
  world.sent();
  world.reply(proto::Locked{{Timestamp{5}, Timestamp{6}}, "a", {"k"}});
  world.sent_as<proto::RecoverRequest>();
  world.reply(proto::RecoverReply{proto::RecoverReply::State::pending, {}, {}});
  world.sent();
  world.coordinator.no_answer(world.last.token, {Code::unavailable, "no time is left", {}, {}});
  world.coordinator.give_up();
  const Error error = world.read_done().error();
  CHECK(error.code == Code::unavailable);
  CHECK(error.message == "key 6b is locked by transaction 5, whose commit has not ended in time");
}

TEST_CASE("A11: a commit makes room if it deletes rows, and writes little else") {
  const auto key = [](uint64_t table, uint64_t index) {
    Bytes prefix;
    codec::append_key_prefix(prefix, table, index);
    return prefix + "k";
  };
  const auto makes_room = [](std::vector<Write> writes) {
    World world;
    world.coordinator.commit(std::move(writes));
    world.give_timestamp(20);
    const Send sent = world.sent();
    const auto* commit = std::get_if<CommitRequest>(sent.body.get());
    return commit != nullptr ? commit->makes_room : std::get<proto::PrepareRequest>(*sent.body).makes_room;
  };
  const Write row_erased{WriteKind::erase, key(1, 0), {}}, entry_erased{WriteKind::erase, key(1, 1), {}};
  CHECK(makes_room({row_erased, entry_erased}));
  CHECK(makes_room({row_erased, {WriteKind::put, key(2, 0), "child"}}));
  CHECK_FALSE(makes_room({{WriteKind::put, key(1, 0), "updated"}, entry_erased}));
  CHECK_FALSE(makes_room({row_erased, {WriteKind::put, key(2, 0), Bytes(5 << 20, 'x')}}));
  CHECK(makes_room({{WriteKind::insert, key(codec::system_table, codec::transaction_names), "marker"}}));
  CHECK_FALSE(makes_room({{WriteKind::insert, key(codec::system_table, codec::transaction_names), "marker"}, {WriteKind::put, key(1, 0), "row"}}));
  CHECK_FALSE(makes_room(one_write));
}

TEST_CASE("P11: a conflict is no verdict; the anchor says what became of the attempt") {
  World world;
  world.read("a", 10);
  world.coordinator.commit(one_write);
  world.give_timestamp(20);
  world.sent();
  Error reason{Code::conflict, "a newer version of a", {}, "a"};
  SUBCASE("conflict at a key that was read") {}
  SUBCASE("exists") { reason = {Code::exists, "k exists", {}, "k"}; }
  SUBCASE("a failure that says nothing of what was done") { reason = {Code::internal, "oops", {}, {}}; }
  world.reply(reason);
  const auto settle = world.sent_as<SettleRequest>();
  CHECK(settle.attempt == proto::Attempt{Timestamp{10}, Timestamp{20}});
  CHECK(settle.anchor == "k");
  CHECK(world.last.key == "k");
  SUBCASE("aborted: now the reason is told") {
    world.reply(SettleReply{});
    CHECK(world.outcome().error() == reason);
  }
  SUBCASE("an earlier copy had committed: that is the answer") {
    world.reply(SettleReply{Timestamp{21}});
    CHECK(world.outcome() == Timestamp{21});
  }
  SUBCASE("the settling is repeated like anything else") {
    const Send first = world.last;
    world.coordinator.no_answer(world.last.token, broken);
    CHECK(*world.sent().body == *first.body);
    world.reply(Redirect{});
    CHECK(*world.sent().body == *first.body);
    world.reply(SettleReply{});
    CHECK(world.outcome().error() == reason);
  }
  SUBCASE("the anchor no longer knows (P9)") {
    world.reply(Error{Code::unknown_outcome, "the record is gone", {}, {}});
    CHECK(world.outcome().error().code == Code::unknown_outcome);
  }
}

TEST_CASE("P11: what read nothing starts over after a conflict, once the old attempt is settled") {
  World world;
  world.coordinator.commit(one_write);
  for (const uint64_t c0 : {20, 30}) {
    world.give_timestamp(c0);
    CHECK(world.sent_as<CommitRequest>().attempt == proto::Attempt{Timestamp{20}, Timestamp{c0}});
    world.reply(conflict);
    CHECK(world.sent_as<SettleRequest>().attempt.c0 == Timestamp{c0});
    world.reply(SettleReply{});
  }
  CHECK(world.coordinator.restarts() == 2);
  world.give_timestamp(40);
  const auto request = world.sent_as<CommitRequest>();
  CHECK(request.attempt == proto::Attempt{Timestamp{20}, Timestamp{40}});
  CHECK(request.read_ts == Timestamp{40});
  world.reply(CommitReply{Timestamp{41}});
  CHECK(world.outcome() == Timestamp{41});
}

TEST_CASE("K2: a conflict elsewhere than at what was read: read_ts moves up once all that was read is validated there") {
  World world;
  world.read("a", 10);
  world.read("c", 10);
  world.coordinator.commit(one_write);
  world.give_timestamp(20);
  world.sent();
  world.reply(Error{Code::conflict, "a newer version of k", {}, "k"});
  world.sent_as<SettleRequest>();
  world.reply(SettleReply{});
  world.give_timestamp(30);
  const auto validate = world.sent_as<proto::ValidateRequest>();
  CHECK(validate.attempt.id == Timestamp{10});
  CHECK(validate.read_ts == Timestamp{10});
  CHECK(validate.at == Timestamp{30});
  CHECK(validate.read_spans == std::vector{span_of("a"), span_of("c")});
  SUBCASE("unchanged: a new attempt, which reads there") {
    world.reply(proto::Done{});
    CHECK(world.coordinator.read_ts() == Timestamp{30});
    world.give_timestamp(40);
    const auto request = world.sent_as<CommitRequest>();
    CHECK(request.attempt == proto::Attempt{Timestamp{10}, Timestamp{40}});
    CHECK(request.read_ts == Timestamp{30});
    world.reply(CommitReply{Timestamp{40}});
    CHECK(world.outcome() == Timestamp{40});
  }
  SUBCASE("another's lock in the way is found out about (V1), whoever is older") {
    const proto::Attempt other{Timestamp{5}, Timestamp{6}};
    world.reply(proto::Locked{other, "q", {"a"}});
    CHECK(world.sent_as<proto::RecoverRequest>().attempt == other);
    world.reply(proto::RecoverReply{});
    world.sent_as<proto::ResolveRequest>();
    world.reply(proto::Done{});
    CHECK(world.sent_as<proto::ValidateRequest>() == validate);
    world.reply(proto::Done{});
    CHECK(world.coordinator.read_ts() == Timestamp{30});
  }
  SUBCASE("changed: the client hears of the conflict, and read_ts stays") {
    world.reply(Error{Code::conflict, "a newer version of c", {}, "c"});
    CHECK(world.outcome().error().detail == "k");
    CHECK(world.coordinator.read_ts() == Timestamp{10});
  }
  SUBCASE("given up: nothing was done") {
    world.coordinator.give_up();
    CHECK(world.outcome().error().code == Code::conflict);
    world.reply(proto::Done{});
    CHECK(!world.coordinator.has_effects());
  }
}

TEST_CASE("K2 is tried so often, and never for a snapshot that the caller has asked for") {
  SUBCASE("bounded") {
    World world;
    world.read("a", 10);
    world.coordinator.commit(one_write);
    uint64_t ts = 10;
    for (int refreshes = 0;; ++refreshes) {
      world.give_timestamp(ts += 10);
      world.sent();
      world.reply(conflict);
      world.sent_as<SettleRequest>();
      world.reply(SettleReply{});
      if (refreshes == 8) break;
      world.give_timestamp(ts += 10);
      world.sent_as<proto::ValidateRequest>();
      world.reply(proto::Done{});
    }
    CHECK(world.outcome().error() == conflict);
  }
  SUBCASE("a given read_ts") {
    World world{Options{.read_ts = Timestamp{7}}};
    world.coordinator.read("a", point("a"));
    world.sent();
    world.reply(values({std::nullopt}));
    CHECK(world.read_done());
    world.coordinator.commit(one_write);
    world.give_timestamp(20);
    world.sent();
    world.reply(conflict);
    world.sent();
    world.reply(SettleReply{});
    CHECK(world.outcome().error() == conflict);
  }
}

TEST_CASE("a key that exists is no reason to start over") {
  World world;
  world.coordinator.commit(one_write);
  world.give_timestamp(20);
  world.sent();
  world.reply(Error{Code::exists, "", {}, "k"});
  world.sent();
  world.reply(SettleReply{});
  CHECK(world.outcome().error().detail == "k");
}

TEST_CASE("a request that is refused as it stands ends the transaction; in doubt, it is settled first") {
  World world;
  world.coordinator.commit(one_write);
  world.give_timestamp(20);
  world.sent();
  const Error too_long{Code::too_long, "key k", {}, {}};
  SUBCASE("no copy under way") {
    world.reply(too_long);
    CHECK(world.outcome().error() == too_long);
  }
  SUBCASE("an earlier copy was lost") {
    world.coordinator.no_answer(world.last.token, broken);
    world.sent();
    world.reply(too_long);
    CHECK(world.sent_as<SettleRequest>().attempt.c0 == Timestamp{20});
    world.reply(SettleReply{Timestamp{22}});
    CHECK(world.outcome() == Timestamp{22});
  }
  SUBCASE("an earlier copy was proposed and lost its leader") {
    world.reply(Redirect{.descriptors = {}, .leader = {}, .in_doubt = true});
    world.sent();
    world.reply(too_long);
    CHECK(world.sent_as<SettleRequest>().attempt.c0 == Timestamp{20});
    world.reply(SettleReply{});
    CHECK(world.outcome().error() == too_long);
  }
}

TEST_CASE("P9: an answer of unknown outcome is passed on") {
  World world;
  world.coordinator.commit(one_write);
  world.give_timestamp(20);
  world.sent();
  world.reply(Error{Code::unknown_outcome, "below the record threshold", {}, {}});
  CHECK(world.outcome().error().code == Code::unknown_outcome);
}

TEST_CASE("giving up says 'unknown' only when it is") {
  World world;
  Code expected = Code::unavailable;
  SUBCASE("before C0: nothing was sent") {
    world.coordinator.commit(one_write);
    CHECK(world.coordinator.take().want_timestamp);
  }
  SUBCASE("no copy ever left") {
    world.coordinator.commit(one_write);
    world.give_timestamp(20);
    world.coordinator.no_answer(world.sent().token, refused_connection);
  }
  SUBCASE("all copies were turned away") {
    world.coordinator.commit(one_write);
    world.give_timestamp(20);
    world.sent();
    SUBCASE("by followers") { world.reply(Redirect{}); }
    SUBCASE("by a busy leader") {
      world.reply(Error{Code::try_again, "busy", {}, {}});
      expected = Code::try_again;
    }
  }
  SUBCASE("a copy is under way") {
    world.coordinator.commit(one_write);
    world.give_timestamp(20);
    world.sent();
    expected = Code::unknown_outcome;
  }
  SUBCASE("a copy was lost, the next was turned away") {
    world.coordinator.commit(one_write);
    world.give_timestamp(20);
    world.coordinator.no_answer(world.sent().token, broken);
    world.sent();
    world.reply(Redirect{});
    expected = Code::unknown_outcome;
  }
  SUBCASE("an unsettled conflict") {
    world.coordinator.commit(one_write);
    world.give_timestamp(20);
    world.sent();
    world.reply(conflict);
    world.sent();
    expected = Code::unknown_outcome;
  }
  world.coordinator.give_up();
  CHECK(world.outcome().error().code == expected);
  world.coordinator.timestamp(Timestamp{50});  // late
  world.coordinator.reply(world.last.token, CommitReply{Timestamp{50}});
  CHECK(!world.coordinator.has_effects());
}

TEST_CASE("giving up ends reads, with the reason of their last trouble") {
  World world;
  world.coordinator.read("a", point("a"));
  world.give_timestamp(10);
  world.coordinator.no_answer(world.sent().token, refused_connection);
  world.coordinator.give_up();
  const auto result = world.read_done();
  CHECK(result.error().code == Code::unavailable);
  CHECK(result.error().message == refused_connection.message);
}

TEST_CASE("F15: a read index goes with the parts of its span at its timestamp, and with nothing else") {
  World world{{.isolation = env::Isolation::read_committed}};
  const auto ask = [&](const Bytes& start, const Bytes& end) {
    ReadRequest request = scan(start, end);
    request.parts = 1;
    world.coordinator.read(start, request);
    if (!world.coordinator.read_ts()) world.give_timestamp(start == "a" ? 10 : 20);
    return world.sent_as<ReadRequest>();
  };
  const auto answer = [&](const ReadReply& reply) {
    world.reply(reply);
    CHECK(world.read_done());
  };
  CHECK_FALSE(ask("a", "m").anywhere);
  ReadReply first;
  first.rest = KeySpan{"c", "m"};
  first.index = proto::ReadIndex{RangeId{1}, LogIndex{5}};
  answer(first);
  const ReadRequest part = ask("f", "m");
  CHECK(part.anywhere);
  CHECK(part.index == first.index);
  answer({});
  CHECK_FALSE(ask("f", "n").index);
  answer({});
  world.coordinator.next_statement(false);
  const ReadRequest later = ask("f", "m");
  CHECK_FALSE(later.index);
  CHECK_FALSE(later.anywhere);
}
