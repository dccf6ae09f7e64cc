// Commits over several ranges: P2 to P7, P11, K1, and what is left for others to finish: V1 to V3.
#include "several_ranges.hpp"

using namespace several_ranges;

TEST_CASE("P2, P7: all locks at C0: the client hears of the commit at once; record, locks and forgetting follow") {
  SeveralRanges world;
  world.begin({"a"}, {put("a"), put("z"), put("b")});
  CHECK(world.sent.size() == 2);  // in parallel
  const auto anchor = world.prepared("a");
  CHECK(anchor.record == RecordKind::staging);
  CHECK(anchor.keys == std::vector<Bytes>{"a", "z", "b"});
  CHECK(anchor.writes == std::vector<Write>{put("a"), put("b")});
  CHECK(anchor.read_spans == std::vector{span_of("a")});
  CHECK(anchor.read_ts == Timestamp{10});
  CHECK(anchor.attempt == proto::Attempt{Timestamp{10}, Timestamp{c0}});
  CHECK(!world.outcome);
  const auto other = world.prepared("z");
  CHECK(other.record == RecordKind::none);
  CHECK(other.anchor == "a");
  CHECK(other.keys.empty());
  REQUIRE(world.outcome);
  CHECK(*world.outcome == Timestamp{c0});

  CHECK(!world.has<proto::ResolveRequest>());  // P9: not before COMMITTED is applied
  const auto decide = world.answer<proto::DecideRequest>(SettleReply{Timestamp{c0}});
  CHECK(decide.commit_ts == Timestamp{c0});
  CHECK(decide.keys == std::vector<Bytes>{"a", "b"});
  world.answer<proto::ResolveRequest>(proto::Done{}, "a");
  CHECK(!world.has<proto::ForgetRequest>());
  CHECK(world.answer<proto::ResolveRequest>(proto::Done{}, "z").commit_ts == Timestamp{c0});
  CHECK(!world.coordinator.idle());
  world.answer<proto::ForgetRequest>(proto::Done{});
  CHECK(world.coordinator.idle());
}

TEST_CASE("P9: only the locks that have not gone with the decision are resolved, also if the ranges have merged since") {
  SeveralRanges world;
  world.begin({}, {put("b"), put("a"), put("z")});
  world.prepared("b");
  world.prepared("z");
  SUBCASE("as they were") {}
  SUBCASE("merged") { world.cuts.at = {}; }
  world.answer<proto::DecideRequest>(SettleReply{Timestamp{c0}, true});
  CHECK(!world.has<proto::ForgetRequest>());
  CHECK(world.answer<proto::ResolveRequest>(proto::Done{}).keys == std::vector<Bytes>{"z"});
  world.answer<proto::ForgetRequest>(proto::Done{});
  CHECK(world.coordinator.idle());
}

TEST_CASE("K17: a decision is only called certain after the client has heard of the commit") {
  for (const bool at_c0 : {true, false}) {
    SeveralRanges world;
    world.begin({}, {put("a"), put("z")});
    world.prepared("a");
    world.answer<proto::PrepareRequest>(proto::PrepareReply{Timestamp{at_c0 ? c0 : c0 + 1}}, "z");
    if (!at_c0) world.give(c0 + 10);
    CHECK(world.outcome.has_value() == at_c0);
    CHECK(world.answer<proto::DecideRequest>(SettleReply{Timestamp{c0}}).certain == at_c0);
  }
}

TEST_CASE("K15: the row that a transaction had to wait for is its anchor, and is resolved with the record") {
  SeveralRanges world;
  world.coordinator.read_for_update("z");
  world.give(10);
  proto::ReadReply waited{{"old"}, {}, {}};
  waited.read_ts = Timestamp{12};
  world.answer<proto::ReadRequest>(waited);
  world.coordinator.commit({put("a"), put("b"), put("z")});
  world.give(c0);
  CHECK(world.prepared("z").record == RecordKind::staging);
  const auto other = world.prepared("a");
  CHECK(other.anchor == "z");
  CHECK(other.writes == std::vector<Write>{put("a"), put("b")});
  CHECK(world.answer<proto::DecideRequest>(SettleReply{Timestamp{c0}}).keys == std::vector<Bytes>{"z"});
}

TEST_CASE("P2: STAGING leaves only when all that was merely read is validated; other locks need not wait") {
  SeveralRanges world;
  world.cuts.at = {"g", "m", "t"};
  world.begin({"h", "u"}, {put("a"), put("n")});
  const Send locks = world.take<proto::PrepareRequest>("n");
  CHECK(!world.has<proto::PrepareRequest>());
  const auto first = world.answer<proto::ValidateRequest>(proto::Done{}, "h");
  CHECK(first.at == Timestamp{c0});
  CHECK(first.read_ts == Timestamp{10});
  CHECK(!world.has<proto::PrepareRequest>());
  SUBCASE("it passes") {
    world.answer<proto::ValidateRequest>(proto::Done{}, "u");
    world.prepared("a");
    world.coordinator.reply(locks.token, proto::PrepareReply{Timestamp{c0}});
    world.pump();
    CHECK(world.outcome == Timestamp{c0});
  }
  SUBCASE("it fails: settled, and the locks are taken back") {
    world.answer<proto::ValidateRequest>(conflict_at("u"), "u");
    CHECK(!world.outcome);
    world.answer<proto::SettleRequest>(SettleReply{});
    REQUIRE(world.outcome);
    CHECK(world.outcome->error().code == Code::conflict);
    CHECK(world.answer<proto::ResolveRequest>(proto::Done{}, "n").commit_ts == std::nullopt);
  }
}

TEST_CASE("P12: under snapshot isolation only reads that more rests on are validated, at C0 and at a later commit") {
  SeveralRanges world{{.isolation = env::Isolation::snapshot}};
  world.cuts.at = {"g", "m", "t"};
  const auto read = [&](Bytes key) {
    proto::ReadRequest request;
    request.keys = {key};
    world.coordinator.read(key, std::move(request));
    if (!world.coordinator.read_ts()) world.give(10);
    world.answer<proto::ReadRequest>(proto::ReadReply{{"old"}, {}, {}});
  };
  read("h");
  world.coordinator.validate_reads(true);
  read("b");
  world.coordinator.validate_reads(false);
  read("u");
  world.coordinator.commit({put("a"), put("n")});
  world.give(c0);
  const auto anchor = world.prepared("a");
  CHECK(anchor.read_spans == std::vector{span_of("b")});
  CHECK(anchor.read_ts == Timestamp{10});  // P3 holds: what is written must not have changed since
  CHECK(world.prepared("n", c0 + 5).read_spans.empty());
  world.give(30);
  CHECK(world.answer<proto::ValidateRequest>(proto::Done{}, "b").at == Timestamp{30});  // P7
  CHECK(!world.has<proto::ValidateRequest>());
  world.answer<proto::DecideRequest>(SettleReply{Timestamp{30}});
  CHECK(world.outcome == Timestamp{30});
}

TEST_CASE("P7: a lock above C0: a fresh timestamp, and all that was read is validated there, before COMMITTED") {
  SeveralRanges world;
  world.begin({"b", "y"}, {put("a"), put("z")});
  world.prepared("a");
  world.prepared("z", 25);
  CHECK(!world.outcome);
  world.give(24);  // below an answer: taken again
  world.give(30);
  CHECK(world.answer<proto::ValidateRequest>(proto::Done{}, "b").at == Timestamp{30});
  CHECK(!world.has<proto::DecideRequest>());
  SUBCASE("unchanged") {
    world.answer<proto::ValidateRequest>(proto::Done{}, "y");
    CHECK(!world.outcome);  // the record decides
    CHECK(world.answer<proto::DecideRequest>(SettleReply{Timestamp{30}}).commit_ts == Timestamp{30});
    CHECK(world.outcome == Timestamp{30});
  }
  SUBCASE("changed") {
    world.answer<proto::ValidateRequest>(conflict_at("y"), "y");
    world.answer<proto::SettleRequest>(SettleReply{});
    CHECK(world.outcome->error().code == Code::conflict);
  }
  SUBCASE("somebody gave it up for dead") {
    world.answer<proto::ValidateRequest>(proto::Done{}, "y");
    world.answer<proto::DecideRequest>(SettleReply{});
    CHECK(!world.outcome);
    world.answer<proto::SettleRequest>(SettleReply{});
    CHECK(!world.outcome);
    CHECK(world.answer<proto::ResolveRequest>(proto::Done{}, "a").commit_ts == std::nullopt);
    world.answer<proto::ResolveRequest>(proto::Done{}, "z");
    world.give(40);  // K2
    CHECK(world.answer<proto::ValidateRequest>(proto::Done{}, "b").at == Timestamp{40});
    world.answer<proto::ValidateRequest>(proto::Done{}, "y");
    world.give(50);
    CHECK(world.prepared("a", 50).read_ts == Timestamp{40});
  }
}

TEST_CASE("P11: a conflict is no verdict: the anchor's word is") {
  SeveralRanges world;
  world.begin({"z"}, {put("a"), put("z")});
  const Send late = world.take<proto::PrepareRequest>("a");
  world.answer<proto::PrepareRequest>(conflict_at("z"), "z");
  SUBCASE("committed: somebody finished it (V3)") {
    world.answer<proto::SettleRequest>(SettleReply{Timestamp{c0}});
    CHECK(world.outcome == Timestamp{c0});
  }
  SUBCASE("aborted") {
    world.answer<proto::SettleRequest>(SettleReply{});
    CHECK(world.outcome->error().code == Code::conflict);
  }
  world.coordinator.reply(late.token, proto::PrepareReply{Timestamp{c0}});  // V5
  world.pump();
  CHECK(!world.has<proto::DecideRequest>());
}

TEST_CASE("where nothing was read, a conflict starts over: settled, its locks gone, a new C0, the same id") {
  SeveralRanges world;
  world.begin({}, {put("a"), put("z")});
  world.prepared("a");
  world.answer<proto::PrepareRequest>(conflict_at("z"), "z");
  world.answer<proto::SettleRequest>(SettleReply{});
  CHECK(!world.outcome);
  world.answer<proto::ResolveRequest>(proto::Done{}, "a");
  CHECK(!world.wants_timestamp);
  world.answer<proto::ResolveRequest>(proto::Done{}, "z");
  world.give(40);
  const auto again = world.prepared("a", 40);
  CHECK(again.attempt == proto::Attempt{Timestamp{c0}, Timestamp{40}});
  world.prepared("z", 40);
  CHECK(world.outcome == Timestamp{40});
}

TEST_CASE("K1: the older of two recovers who is in its way, the younger gives way") {
  SeveralRanges world;
  world.begin({"z"}, {put("a"), put("z")});
  world.prepared("a");
  SUBCASE("younger") {
    const proto::Locked locked{{Timestamp{5}, Timestamp{6}}, "q", {"z"}};
    world.answer<proto::PrepareRequest>(locked, "z");
    world.answer<proto::SettleRequest>(SettleReply{});
    CHECK(world.outcome->error().code == Code::conflict);
    CHECK(world.outcome->error().detail == "z");
    CHECK(!world.has<proto::RecoverRequest>());
  }
  SUBCASE("older") {
    const proto::Attempt other{Timestamp{15}, Timestamp{16}};
    world.answer<proto::PrepareRequest>(proto::Locked{other, "q", {"z"}}, "z");
    CHECK(world.answer<proto::RecoverRequest>(RecoverReply{}, "q").attempt == other);
    CHECK(world.answer<proto::ResolveRequest>(proto::Done{}, "z").attempt == other);
    world.prepared("z");
    CHECK(world.outcome == Timestamp{c0});
  }
}

TEST_CASE("V1 to V3: a reader finishes the transaction whose lock it meets") {
  SeveralRanges world;
  proto::ReadRequest request;
  request.keys = {"b"};
  world.coordinator.read("b", request);
  world.give(50);
  const proto::Attempt other{Timestamp{15}, Timestamp{16}};
  world.answer<proto::ReadRequest>(proto::Locked{other, "z", {"b"}});
  const auto resolved = [&](std::optional<Timestamp> commit_ts, BytesView key) {
    const auto resolve = world.answer<proto::ResolveRequest>(proto::Done{}, key);
    CHECK(resolve.attempt == other);
    CHECK(resolve.commit_ts == commit_ts);
  };
  const RecoverReply staging{RecoverReply::State::staging, {}, {"z", "b", "c"}};
  SUBCASE("V1: committed") {
    world.answer<proto::RecoverRequest>(RecoverReply{RecoverReply::State::committed, Timestamp{17}, {}}, "z");
    resolved(Timestamp{17}, "b");
  }
  SUBCASE("V1: committed, and where else it may hold locks is known: all go, and the reader waits only for those it met") {
    world.answer<proto::RecoverRequest>(RecoverReply{RecoverReply::State::committed, Timestamp{17}, {"b", "c", "x"}}, "z");
    const Send elsewhere = world.take<proto::ResolveRequest>("x");
    CHECK(world.take<proto::ResolveRequest>("c").key == "c");
    resolved(Timestamp{17}, "b");
    CHECK(std::get<proto::ResolveRequest>(*elsewhere.body).commit_ts == Timestamp{17});
  }
  SUBCASE("V2: no record") {
    world.answer<proto::RecoverRequest>(RecoverReply{}, "z");
    resolved(std::nullopt, "b");
  }
  SUBCASE("V3: STAGING with all its locks is a commit") {
    world.answer<proto::RecoverRequest>(staging, "z");
    CHECK(world.answer<proto::QueryLocksRequest>(proto::QueryLocksReply{true}, "b").keys == std::vector<Bytes>{"b", "c"});
    CHECK(!world.has<proto::DecideRequest>());
    world.answer<proto::QueryLocksRequest>(proto::QueryLocksReply{true}, "z");
    CHECK(world.answer<proto::DecideRequest>(SettleReply{Timestamp{16}}, "z").commit_ts == Timestamp{16});
    resolved(Timestamp{16}, "b");
    resolved(Timestamp{16}, "z");
  }
  SUBCASE("V3: STAGING without one of them is not; whoever wrote the record first is right") {
    world.answer<proto::RecoverRequest>(staging, "z");
    world.answer<proto::QueryLocksRequest>(proto::QueryLocksReply{true}, "b");
    world.answer<proto::QueryLocksRequest>(proto::QueryLocksReply{false}, "z");
    world.answer<proto::SettleRequest>(SettleReply{Timestamp{18}}, "z");
    resolved(Timestamp{18}, "b");
    resolved(Timestamp{18}, "z");
  }
  SUBCASE("PENDING: the range makes it wait again") {
    world.answer<proto::RecoverRequest>(RecoverReply{RecoverReply::State::pending, {}, {}}, "z");
  }
  world.answer<proto::ReadRequest>(proto::ReadReply{{"seen"}, {}, {}});
  REQUIRE(world.reads.size() == 1);
  CHECK(world.reads[0].reply->values[0] == "seen");
}

TEST_CASE("a range that has been split under a commit: its parts, those that were only read first") {
  SeveralRanges world;
  world.begin({"b", "y"}, {put("a"), put("z")});
  world.prepared("a");
  world.cuts.at = {"m", "z"};
  world.answer<proto::PrepareRequest>(wrong_range, "z");
  CHECK(!world.has<proto::PrepareRequest>());
  world.answer<proto::ValidateRequest>(proto::Done{}, "y");
  CHECK(!world.outcome);
  world.prepared("z");
  CHECK(world.outcome == Timestamp{c0});
  world.cuts.at = {"m", "n", "z"};
  world.answer<proto::DecideRequest>(wrong_range);
  world.answer<proto::DecideRequest>(SettleReply{Timestamp{c0}});
  world.answer<proto::ResolveRequest>(wrong_range, "z");
  world.answer<proto::ResolveRequest>(proto::Done{}, "a");
  world.answer<proto::ResolveRequest>(proto::Done{}, "z");
  world.answer<proto::ForgetRequest>(proto::Done{});
  CHECK(world.coordinator.idle());
}

TEST_CASE("P8: a range that has been split under a commit in one range: P11 where a copy is in doubt, then anew") {
  SeveralRanges world;
  world.cuts.at = {};
  world.begin({"b"}, {put("a"), put("z")});
  const Send commit = world.take<proto::CommitRequest>();
  world.cuts.at = {"m"};
  SUBCASE("in doubt") {
    world.coordinator.no_answer(commit.token, {Code::unknown_outcome, "connection broke", {}, {}});
    world.answer<proto::CommitRequest>(wrong_range);
    world.answer<proto::SettleRequest>(SettleReply{});
    world.give(40);
    world.prepared("a", 40);
    world.prepared("z", 40);
    CHECK(world.outcome == Timestamp{40});
  }
  SUBCASE("certain") {
    world.coordinator.reply(commit.token, wrong_range);
    world.prepared("a");
    world.prepared("z");
    CHECK(world.outcome == Timestamp{c0});
  }
}

TEST_CASE("giving up: unknown_outcome once a lock or the record may be there, and nothing more is sent") {
  SeveralRanges world;
  world.begin({"y"}, {put("a")});
  SUBCASE("before") {
    world.coordinator.give_up();
    world.pump();
    CHECK(world.outcome->error().code == Code::unavailable);
  }
  SUBCASE("after") {
    world.answer<proto::ValidateRequest>(proto::Done{}, "y");
    world.coordinator.give_up();
    world.sent.clear();
    world.pump();
    CHECK(world.outcome->error().code == Code::unknown_outcome);
  }
  CHECK(world.coordinator.idle());
}
