#include "codec/group_key.hpp"
#include "env/span.hpp"
#include "unit/txn/one_range.hpp"

using namespace one_range;

TEST_CASE("P13: a transaction that the caller has given a timestamp reads all at that") {
  World world{{.read_ts = Timestamp{10}, .isolation = env::Isolation::read_committed}};
  world.read("a", 10);
  world.coordinator.next_statement(false);
  world.coordinator.read("b", point("b"));
  CHECK(world.sent_as<ReadRequest>().read_ts == Timestamp{10});
}

TEST_CASE(
    "P13: at read committed each statement reads at a time of its own, and written rows have to be as they were first read") {
  World world{{.isolation = env::Isolation::read_committed}};
  world.read("a", 10);
  world.coordinator.next_statement(false);
  world.coordinator.validate_reads(true);
  world.read("b", 20);
  world.coordinator.validate_reads(false);
  SUBCASE("what was merely read is left alone") {
    world.coordinator.commit({{WriteKind::put, "k", "v", Timestamp{10}}});
    world.give_timestamp(30);
    const auto request = world.sent_as<CommitRequest>();
    CHECK(request.read_ts == Timestamp{10});
    CHECK(request.read_spans == std::vector{span_of("b")});
    SUBCASE("a conflict may be with somebody from before the later read: each part is validated for itself") {
      world.reply(Error{Code::conflict, "a newer version of b", {}, "b"});
      world.sent_as<SettleRequest>();
      world.reply(SettleReply{});
      world.give_timestamp(40);
      const auto first = world.sent_as<proto::ValidateRequest>();
      CHECK(first.read_ts == Timestamp{10});
      CHECK(first.at == Timestamp{40});
      CHECK(first.read_spans == std::vector{span_of("k")});
      world.reply(proto::Done{});
      const auto second = world.sent_as<proto::ValidateRequest>();
      CHECK(second.read_ts == Timestamp{20});
      CHECK(second.read_spans == std::vector{span_of("b")});
      SUBCASE("nothing has changed since") {
        world.reply(proto::Done{});
        world.give_timestamp(50);
        CHECK(world.sent_as<CommitRequest>().read_ts == Timestamp{40});
        world.reply(CommitReply{Timestamp{50}});
        CHECK(world.outcome() == Timestamp{50});
      }
      SUBCASE("something has") {
        world.reply(Error{Code::conflict, "a newer version of b", {}, "b"});
        CHECK(world.outcome().error().code == Code::conflict);
      }
    }
  }
  SUBCASE("whoever wants a row alone says so to all who do, though it stays as it is") {
    world.coordinator.next_statement(false);
    world.read("c", 25);
    const std::vector<Bytes> alone{"c"};
    world.coordinator.keep(alone, true);
    SUBCASE("by writing it, where it does") {
      world.coordinator.commit({{WriteKind::put, "c", "v", Timestamp{25}}});
      world.give_timestamp(30);
      CHECK(world.sent_as<CommitRequest>().writes.size() == 1);
      return;
    }
    world.coordinator.commit({});
    world.give_timestamp(30);
    const auto request = world.sent_as<CommitRequest>();
    CHECK(request.writes == std::vector<Write>{{WriteKind::erase, env::lock_of("c"), {}, Timestamp{25}}});
    CHECK(request.read_ts == Timestamp{20});
    REQUIRE(request.read_spans.size() == 2);
    CHECK(codec::contains(request.read_spans[1], env::lock_of("c")));
    CHECK(codec::contains(request.read_spans[1], env::shared_lock_of("c")));
  }
  SUBCASE("a statement that is done again has not read") {
    world.coordinator.next_statement(true);
    world.coordinator.commit({{WriteKind::insert, "k", "v"}});
    world.give_timestamp(30);
    const auto request = world.sent_as<CommitRequest>();
    CHECK(request.read_ts == Timestamp{30});
    CHECK(request.read_spans.empty());
  }
  SUBCASE("without writes it ends when it has read last") {
    world.coordinator.next_statement(false);
    world.coordinator.commit({});
    CHECK(world.outcome() == Timestamp{20});
  }
}

TEST_CASE("P16: a statement reuses the last timestamp while leaders confirm its reads") {
  World world{{.isolation = env::Isolation::read_committed}};
  const auto confirmed = [](uint64_t moved_to) {
    ReadReply reply = values({"row"});
    reply.is_newest = true;
    reply.read_ts = Timestamp{moved_to};
    return reply;
  };
  const auto validates_b_at = [&](uint64_t at) {
    const auto request = world.sent_as<proto::ValidateRequest>();
    CHECK(request.read_ts == Timestamp{10});
    CHECK(request.at == Timestamp{at});
    CHECK(request.read_spans == std::vector{span_of("b")});
  };
  world.read("a", 10);
  world.coordinator.next_statement(false);
  world.coordinator.choose_snapshot(env::Snapshot::reused);
  world.coordinator.read("b", point("b"));
  const auto first = world.sent_as<ReadRequest>();
  CHECK(first.read_ts == Timestamp{10});
  CHECK(first.wants_newest);
  world.reply(confirmed(0));
  CHECK(world.read_done());
  SUBCASE("a read that moves fails if an earlier one has changed") {
    world.coordinator.read("c", point("c"));
    world.sent();
    world.reply(confirmed(15));
    validates_b_at(15);
    world.reply(Error{Code::conflict, "a newer version of b", {}, "b"});
    CHECK(world.read_done().error().code == Code::conflict);
  }
  SUBCASE("a validation that outlives its statement moves no later one") {
    const uint64_t read = world.coordinator.read("c", point("c"));
    world.sent();
    world.reply(confirmed(15));
    validates_b_at(15);
    world.coordinator.drop(read);
    world.coordinator.next_statement(false);
    world.reply(proto::Done{});
    CHECK(world.coordinator.read_ts() == Timestamp{});
  }
  SUBCASE("a fresh timestamp ends the reuse") {
    SUBCASE("for a scan") {
      ReadRequest scan;
      scan.scan = env::KeySpan{"c", "d"};
      world.coordinator.read("c", scan);
    }
    SUBCASE("for an older node") {
      world.coordinator.read("c", point("c"));
      world.sent();
      world.reply(values({"stale"}));
    }
    world.give_timestamp(20);
    validates_b_at(20);
    world.reply(proto::Done{});
    const auto again = world.sent_as<ReadRequest>();
    CHECK(again.read_ts == Timestamp{20});
    CHECK_FALSE(again.wants_newest);
    CHECK_FALSE(world.coordinator.reuses_snapshot());
  }
}
