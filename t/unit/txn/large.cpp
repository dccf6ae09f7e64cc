// Transactions that are larger than one request: P2 (no STAGING), P7, P9, P11, V2, V4.
#include "several_ranges.hpp"

using namespace several_ranges;

namespace {

/// Ten writes, a to j and z, in requests of two keys; the ranges are cut at m.
const std::vector<Write> many{put("a"), put("b"), put("c"), put("d"), put("e"), put("f"),
                              put("g"), put("h"), put("i"), put("j"), put("z")};

Options small_pieces() {
  return {.staging_keys_max = 3, .whole_keys_max = 3, .pieces = {.keys = 2, .bytes = 100, .per_range = 2, .in_all = 3}};
}

std::vector<Bytes> keys_of(const std::vector<Write>& writes) {
  std::vector<Bytes> keys;
  for (const Write& write : writes) keys.push_back(write.key);
  return keys;
}

template <class T>
size_t count(SeveralRanges& world) {
  world.pump();
  return static_cast<size_t>(
      std::ranges::count_if(world.sent, [](const Send& send) { return std::holds_alternative<T>(*send.body); }));
}

void prepare_all(SeveralRanges& world, uint64_t min_commit_ts = c0) {
  while (world.has<proto::PrepareRequest>()) world.prepared({}, min_commit_ts);
}

/// Up to and with COMMITTED.
void commit_at(SeveralRanges& world, uint64_t ts) {
  world.give(ts);
  while (world.has<proto::ValidateRequest>()) world.answer<proto::ValidateRequest>(proto::Done{});
  world.answer<proto::DecideRequest>(SettleReply{Timestamp{ts}});
}

}  // namespace

TEST_CASE("P2, V2: the record comes first, with the first piece; then bounded requests, few at a time, in all ranges at once") {
  SeveralRanges world{small_pieces()};
  world.begin({}, many);
  CHECK(count<proto::PrepareRequest>(world) == 1);
  const auto first = world.prepared("a");
  CHECK(first.record == RecordKind::pending);
  CHECK(first.keys.empty());
  CHECK(keys_of(first.writes) == std::vector<Bytes>{"a", "b"});

  CHECK(count<proto::PrepareRequest>(world) == 3);  // in_all; two of the first range
  const auto other = world.prepared("z");
  CHECK(other.record == RecordKind::none);
  CHECK(other.anchor == "a");
  CHECK(count<proto::PrepareRequest>(world) == 2);  // per_range
  CHECK(keys_of(world.prepared("c").writes) == std::vector<Bytes>{"c", "d"});
  CHECK(count<proto::PrepareRequest>(world) == 2);
  prepare_all(world);
  CHECK(!world.outcome);
  CHECK(world.wants_timestamp);
}

TEST_CASE("a piece has a bound in bytes, and one write at least") {
  SeveralRanges world{small_pieces()};
  world.begin({}, {put("a"), {WriteKind::put, "b", Bytes(1000, 'v')}, put("c"), put("d")});
  CHECK(keys_of(world.prepared("a").writes) == std::vector<Bytes>{"a"});
  CHECK(keys_of(world.prepared("b").writes) == std::vector<Bytes>{"b"});
  CHECK(keys_of(world.prepared("c").writes) == std::vector<Bytes>{"c", "d"});
}

TEST_CASE(
    "P7, P9: what was read is validated once, at a fresh C; COMMITTED names spans; locks go piece by piece, the record last") {
  SeveralRanges world{small_pieces()};
  world.begin({"c", "y"}, many);
  const uint64_t steps = world.coordinator.steps();
  prepare_all(world, 25);
  CHECK(world.coordinator.steps() == steps + 6);  // whoever waits sees that it gets on
  CHECK(!world.has<proto::ValidateRequest>());
  world.give(24);  // below an answer: taken again
  world.give(30);
  CHECK(world.answer<proto::ValidateRequest>(proto::Done{}, "c").at == Timestamp{30});
  CHECK(!world.has<proto::DecideRequest>());
  world.answer<proto::ValidateRequest>(proto::Done{}, "y");

  const auto decide = world.answer<proto::DecideRequest>(SettleReply{Timestamp{30}});
  CHECK(decide.commit_ts == Timestamp{30});
  CHECK(decide.keys.empty());
  CHECK(decide.spans == std::vector{env::KeySpan{"a", Bytes{"j\0", 2}}, span_of("z")});
  CHECK(world.outcome == Timestamp{30});

  std::vector<Bytes> resolved;
  while (world.has<proto::ResolveRequest>()) {
    CHECK(count<proto::ResolveRequest>(world) <= 3);
    CHECK(!world.has<proto::ForgetRequest>());
    const auto request = world.answer<proto::ResolveRequest>(proto::Done{});
    CHECK(request.commit_ts == Timestamp{30});
    CHECK(request.keys.size() <= 2);
    resolved.insert(resolved.end(), request.keys.begin(), request.keys.end());
  }
  std::ranges::sort(resolved);
  CHECK(resolved == keys_of(many));
  world.answer<proto::ForgetRequest>(proto::Done{});
  CHECK(world.coordinator.idle());
}

TEST_CASE("one range, and too much for one request") {
  SeveralRanges world{small_pieces()};
  world.cuts.at = {};
  world.begin({}, {put("d"), put("a"), put("e"), put("c"), put("b")});
  CHECK(keys_of(world.prepared("a").writes) == std::vector<Bytes>{"a", "b"});  // in key order, whatever order they came in
  prepare_all(world);
  commit_at(world, 30);
  CHECK(world.outcome == Timestamp{30});
  CHECK(!world.coordinator.over_several_ranges());
}

TEST_CASE("a large transaction that meets a conflict ends cleanly: settled, and only what was asked for is taken back") {
  SeveralRanges world{small_pieces()};
  world.begin({"c"}, many);
  world.prepared("a");
  world.answer<proto::PrepareRequest>(conflict_at("c"), "c");
  CHECK(!world.outcome);
  world.answer<proto::SettleRequest>(SettleReply{});
  REQUIRE(world.outcome);
  CHECK(world.outcome->error().code == Code::conflict);
  size_t keys = 0;
  while (world.has<proto::ResolveRequest>()) {
    const auto request = world.answer<proto::ResolveRequest>(proto::Done{});
    CHECK(!request.commit_ts);
    keys += request.keys.size();
  }
  CHECK(keys == 7);  // a to f, and z
}

TEST_CASE("while nobody can have committed it, giving up a large transaction leaves no doubt") {
  SeveralRanges world{small_pieces()};
  world.begin({}, many);
  SUBCASE("some locks are there") {
    world.prepared("a");
    world.coordinator.give_up();
    world.pump();
    CHECK(world.outcome->error().code == Code::unavailable);
  }
  SUBCASE("it was to be settled, and nobody answers") {
    world.prepared("a");
    world.answer<proto::PrepareRequest>(Error{Code::store_full, "the disk is full", {}, {}}, "c");
    world.coordinator.give_up();
    world.pump();
    CHECK(world.outcome->error().code == Code::store_full);
  }
  SUBCASE("COMMITTED was asked for") {
    prepare_all(world);
    world.give(30);
    CHECK(world.has<proto::DecideRequest>());
    world.coordinator.give_up();
    world.pump();
    CHECK(world.outcome->error().code == Code::unknown_outcome);
  }
}

TEST_CASE("ranges that are split under a large transaction: its pieces are cut anew, and the record still comes first") {
  SeveralRanges world{small_pieces()};
  world.begin({}, many);
  world.cuts.at = {"b", "m"};
  world.answer<proto::PrepareRequest>(wrong_range, "a");
  CHECK(count<proto::PrepareRequest>(world) == 1);
  CHECK(keys_of(world.prepared("a").writes) == std::vector<Bytes>{"a"});
  world.cuts.at = {"b", "c", "m"};
  world.answer<proto::PrepareRequest>(wrong_range, "b");
  std::vector<Bytes> prepared{"a"};
  while (world.has<proto::PrepareRequest>()) {
    const auto keys = keys_of(world.prepared({}).writes);
    CHECK(world.cuts.range_of(keys.front()) == world.cuts.range_of(keys.back()));
    prepared.insert(prepared.end(), keys.begin(), keys.end());
  }
  std::ranges::sort(prepared);
  CHECK(prepared == keys_of(many));
  commit_at(world, 30);
  world.cuts.at = {"b", "c", "j", "m"};
  world.answer<proto::ResolveRequest>(wrong_range);
  while (world.has<proto::ResolveRequest>()) world.answer<proto::ResolveRequest>(proto::Done{});
  world.answer<proto::ForgetRequest>(proto::Done{});
  CHECK(world.coordinator.idle());
}

TEST_CASE("V4: a large transaction under way is renewed at its record") {
  SeveralRanges world{small_pieces()};
  world.begin({}, many);
  world.coordinator.renew();
  CHECK(count<proto::PrepareRequest>(world) == 1);  // there is no record yet
  world.prepared("a");
  const size_t under_way = count<proto::PrepareRequest>(world);
  world.coordinator.renew();
  world.coordinator.renew();
  CHECK(count<proto::PrepareRequest>(world) == under_way + 1);
  const auto renewal = world.prepared("a");
  CHECK(renewal.record == RecordKind::pending);
  CHECK(renewal.writes.size() == 1);
}

TEST_CASE("V1: who meets one of very many locks clears them away in bulk, and waits only for those that it met") {
  SeveralRanges world;
  const proto::Attempt other{Timestamp{15}, Timestamp{16}};
  const auto read = [&](Bytes key) {
    proto::ReadRequest request;
    request.keys = {key};
    world.coordinator.read(key, std::move(request));
    if (!world.coordinator.read_ts()) world.give(50);
  };
  read("c");
  world.answer<proto::ReadRequest>(proto::Locked{other, "a", {"c"}});
  SUBCASE("committed: the record says where") {
    proto::RecoverReply verdict{RecoverReply::State::committed, Timestamp{17}, {}};
    verdict.spans = {{"a", "k"}, {"x", "z"}};
    world.answer<proto::RecoverRequest>(verdict, "a");
    CHECK(world.answer<proto::ResolveRequest>(proto::Done{}, "c").commit_ts == Timestamp{17});
    world.answer<proto::ReadRequest>(proto::ReadReply{{"new"}, {}, {}});
    CHECK(world.reads.size() == 1);

    // Who comes later need not ask what has become of it.
    read("e");
    world.answer<proto::ReadRequest>(proto::Locked{other, "a", {"e"}});
    CHECK(!world.has<proto::RecoverRequest>());
    world.answer<proto::ResolveRequest>(proto::Done{}, "e");
    world.answer<proto::ReadRequest>(proto::ReadReply{{"new"}, {}, {}});

    // From there upwards, then the rest.
    CHECK(world.answer<proto::FindLocksRequest>(proto::FindLocksReply{{"f", "g"}, "h"}).span == env::KeySpan{"c", "k"});
    CHECK(world.answer<proto::FindLocksRequest>(proto::FindLocksReply{{}, {}}).span == env::KeySpan{"h", "k"});
    CHECK(world.answer<proto::FindLocksRequest>(proto::FindLocksReply{{}, {}}).span == env::KeySpan{"a", "c"});
    CHECK(world.answer<proto::FindLocksRequest>(proto::FindLocksReply{{"y"}, {}}).span == env::KeySpan{"x", "z"});
    CHECK(world.answer<proto::ResolveRequest>(proto::Done{}, "f").keys == std::vector<Bytes>{"f", "g"});
    CHECK(!world.has<proto::ForgetRequest>());
    world.answer<proto::ResolveRequest>(proto::Done{}, "y");
    world.answer<proto::ForgetRequest>(proto::Done{});
  }
  SUBCASE("aborted: one lock, and nothing more is looked for") {
    world.answer<proto::RecoverRequest>(RecoverReply{}, "a");
    world.answer<proto::ResolveRequest>(proto::Done{}, "c");
    CHECK(!world.has<proto::FindLocksRequest>());
  }
}

TEST_CASE("V1: an aborted transaction of which many locks were met: those behind them go too, as far as there are any") {
  SeveralRanges world;
  std::vector<Bytes> met;
  for (char c = '0'; met.size() < 64; ++c) met.push_back(Bytes{"c"} + c);
  proto::ReadRequest request;
  request.keys = {"c0"};
  world.coordinator.read("c0", std::move(request));
  world.give(50);
  world.answer<proto::ReadRequest>(proto::Locked{{Timestamp{15}, Timestamp{16}}, "a", met});
  world.answer<proto::RecoverRequest>(RecoverReply{}, "a");
  CHECK(world.answer<proto::ResolveRequest>(proto::Done{}, "c0").keys == met);
  CHECK(world.answer<proto::FindLocksRequest>(proto::FindLocksReply{{"d"}, "e"}).span == env::KeySpan{met.back(), "m"});
  CHECK(!world.answer<proto::ResolveRequest>(proto::Done{}, "d").commit_ts);
  world.answer<proto::FindLocksRequest>(proto::FindLocksReply{{}, "f"});
  CHECK(!world.has<proto::FindLocksRequest>());
}

TEST_CASE("P4: long spans are validated step by step, all at one time") {
  Options options = small_pieces();
  options.step_rows = 2;
  SeveralRanges world{options};
  const auto read = [&](env::KeySpan span, size_t rows, std::optional<Bytes> next) {
    proto::ReadRequest request;
    request.scan = span;
    request.rows_max = 3;
    world.coordinator.read(span.start, std::move(request));
    if (!world.coordinator.read_ts()) world.give(10);
    proto::ReadReply reply;
    reply.rows.resize(rows);
    if (next) reply.rest = env::KeySpan{*next, span.end};
    world.answer<proto::ReadRequest>(reply);
  };
  read({"n", "z"}, 3, "p");  // full
  read({"p", "z"}, 0, "r");  // it had looked at enough
  read({"r", "z"}, 1, {});
  world.coordinator.commit({put("a"), put("b"), put("c"), put("d"), put("r")});
  world.give(c0);
  prepare_all(world);
  world.give(30);

  const uint64_t steps = world.coordinator.steps();
  for (const env::KeySpan& span : std::vector<env::KeySpan>{{"n", "p"}, {"p", "r"}, {"r", "z"}}) {
    CHECK(!world.has<proto::DecideRequest>());
    CHECK(count<proto::ValidateRequest>(world) == 1);
    const auto asked = world.answer<proto::ValidateRequest>(proto::Done{});
    CHECK(asked.read_spans == std::vector{span});
    CHECK(asked.at == Timestamp{30});
  }
  CHECK(world.coordinator.steps() == steps + 2);
  world.answer<proto::DecideRequest>(SettleReply{Timestamp{30}});
  CHECK(world.outcome == Timestamp{30});
}

TEST_CASE("P2: what was read in many steps is validated by itself, however little is written") {
  for (const bool much : {false, true}) {
    SeveralRanges world{{.step_rows = 1, .whole_steps_max = 2}};
    env::KeySpan span{"a", "c"};
    for (int page = 0; page < (much ? 3 : 2); ++page) {
      proto::ReadRequest request;
      request.scan = span;
      request.rows_max = 1;
      world.coordinator.read(span.start, std::move(request));
      if (page == 0) world.give(10);
      proto::ReadReply reply;
      reply.rows.resize(1);
      reply.rest = span = {span.start + "a", "c"};
      world.answer<proto::ReadRequest>(reply);
    }
    world.coordinator.commit({put("b")});
    world.give(c0);
    CHECK(world.has<proto::CommitRequest>() == !much);
    CHECK(world.has<proto::PrepareRequest>() == much);
  }
}

TEST_CASE("J3: while it sends locks a large attempt promises to commit later, and keeps that; afterwards it promises nothing") {
  SeveralRanges world{small_pieces()};
  const auto renewal = [&](uint64_t given) {
    auto others = std::exchange(world.sent, {});
    world.coordinator.postpone(Timestamp{given});
    world.coordinator.renew();
    const Timestamp promised = world.prepared("a").min_commit_ts;
    world.sent = std::move(others);
    return promised;
  };
  world.begin({"c"}, many);
  world.prepared("a");
  CHECK(world.coordinator.may_postpone());
  CHECK(renewal(40) == Timestamp{41});
  CHECK(renewal(35) == Timestamp{41});
  prepare_all(world);
  CHECK(!world.coordinator.may_postpone());
  world.give(40);  // not above the promise: taken again
  world.give(50);
  CHECK(renewal(60) == Timestamp{41});
  world.answer<proto::ValidateRequest>(proto::Done{});
  CHECK(world.answer<proto::DecideRequest>(SettleReply{Timestamp{50}}).commit_ts == Timestamp{50});
}

TEST_CASE("J3: a staged attempt promises nothing, for it may be committed at C0 already") {
  SeveralRanges world;
  world.begin({}, {put("a"), put("z")});
  world.prepared("a");
  CHECK(!world.coordinator.may_postpone());
  world.coordinator.postpone(Timestamp{40});
  world.coordinator.renew();
  CHECK(!world.prepared("a").min_commit_ts);
  world.prepared("z");
  CHECK(world.outcome == Timestamp{c0});
}

TEST_CASE("J3: a reader of the past asks again with what the anchor has said, unless that is nothing, or aborted") {
  const proto::Attempt other{Timestamp{5}, Timestamp{6}};
  const auto asks_again = [&](const RecoverReply& verdict) {
    SeveralRanges world{{.read_ts = Timestamp{10}}};
    proto::ReadRequest request;
    request.scan = {"a", "f"};
    request.rows_max = 10;
    world.coordinator.read("a", request);
    world.answer<proto::ReadRequest>(proto::Locked{other, "z", {"b"}});
    world.answer<proto::RecoverRequest>(verdict, "z");
    while (world.has<proto::ResolveRequest>()) world.answer<proto::ResolveRequest>(proto::Done{});
    return world.answer<proto::ReadRequest>(proto::ReadReply{}).postponed;
  };
  const std::vector<proto::Postponed> later{{other, Timestamp{12}}};
  CHECK(asks_again({RecoverReply::State::pending, {}, {}, {}, Timestamp{12}}) == later);
  CHECK(asks_again({RecoverReply::State::committed, Timestamp{12}, {}}) == later);
  CHECK(asks_again({RecoverReply::State::pending, {}, {}}).empty());
  CHECK(asks_again({}).empty());
}

TEST_CASE("T6: tentative versions are looked for in each range until it has none, also in the right half of a split") {
  SeveralRanges world{small_pieces()};
  world.begin({}, many);
  while (world.has<proto::PrepareRequest>()) world.answer<proto::PrepareRequest>(proto::PrepareReply{Timestamp{c0}, true});
  commit_at(world, 30);
  world.answer<proto::FindLocksRequest>(proto::FindLocksReply{{"a"}, "a"}, "a");
  world.cuts.at = {"e", "m"};
  CHECK(world.answer<proto::ResolveRequest>(proto::Done{}).keys == std::vector<Bytes>{"a"});
  world.answer<proto::FindLocksRequest>(proto::FindLocksReply{}, "z");
  world.answer<proto::FindLocksRequest>(proto::FindLocksReply{}, "a");
  world.answer<proto::FindLocksRequest>(proto::FindLocksReply{{"e"}, "e"}, "e");
  bool resolved = true;
  SUBCASE("resolved") { world.answer<proto::ResolveRequest>(proto::Done{}, "e"); }
  SUBCASE("refused") {
    resolved = false;
    world.answer<proto::ResolveRequest>(Error{Code::bad_data, "damaged", {}, {}}, "e");
  }
  CHECK(!world.has<proto::ForgetRequest>());
  world.answer<proto::FindLocksRequest>(resolved ? proto::FindLocksReply{} : proto::FindLocksReply{{"e"}, "e"}, "e");
  while (world.has<proto::ResolveRequest>()) world.answer<proto::ResolveRequest>(proto::Done{});
  CHECK(!world.has<proto::FindLocksRequest>());
  CHECK(world.has<proto::ForgetRequest>() == resolved);
}

TEST_CASE("spilled writes are read batch by batch, for the locks and for their resolution") {
  Options options = small_pieces();
  options.isolation = env::Isolation::read_committed;
  SeveralRanges world{options};
  std::vector<std::vector<Write>> batches{
      {put("c"), put("d")}, {put("e"), put("f"), put("g")}, {put("h"), put("i")}, {put("j"), put("z")}};
  batches[2][1].since = Timestamp{10};
  size_t reads = 0, damaged = SIZE_MAX;
  const auto spilled = std::make_shared<env::SpilledWrites>();
  for (const auto& batch : batches) spilled->batches.push_back({batch.front().key, batch.back().since});
  spilled->read = [&](size_t batch) -> Result<std::vector<Write>> {
    ++reads;
    if (batch == damaged) return fail(Code::io, "cannot read");
    return batches[batch];
  };
  const auto resolve_all = [&] {
    std::vector<Bytes> keys;
    while (world.has<proto::ResolveRequest>())
      std::ranges::copy(world.answer<proto::ResolveRequest>(proto::Done{}).keys, std::back_inserter(keys));
    std::ranges::sort(keys);
    return keys;
  };
  world.coordinator.attach(spilled);
  world.begin({}, {put("a"), put("b")});
  CHECK(reads == 0);
  CHECK(world.prepared("a").read_ts == Timestamp{10});
  CHECK(reads == 2);

  SUBCASE("a range splits meanwhile") {
    world.cuts.at = {"d", "m"};
    world.answer<proto::PrepareRequest>(wrong_range, "c");
    std::vector<Bytes> locked{"a", "b"};
    while (world.has<proto::PrepareRequest>()) std::ranges::copy(keys_of(world.prepared({}).writes), std::back_inserter(locked));
    std::ranges::sort(locked);
    CHECK(locked == keys_of(many));
    world.give(30);
    const auto decide = world.answer<proto::DecideRequest>(SettleReply{Timestamp{30}});
    CHECK(decide.spans == std::vector<env::KeySpan>{{"a", span_of("c").end}, {"d", span_of("j").end}, span_of("z")});
    CHECK(resolve_all() == keys_of(many));
    CHECK(world.has<proto::ForgetRequest>());
  }
  SUBCASE("a batch that cannot be read aborts the commit") {
    damaged = 3;
    prepare_all(world);
    world.answer<proto::SettleRequest>(SettleReply{});
    CHECK(world.outcome.value().error().code == Code::io);
    CHECK(resolve_all().size() == 9);
  }
  SUBCASE("P9: after the commit, it keeps the record") {
    prepare_all(world);
    damaged = 3;
    commit_at(world, 30);
    resolve_all();
    CHECK(world.outcome == Timestamp{30});
    CHECK(!world.has<proto::ForgetRequest>());
  }
  SUBCASE("P13: after a conflict, the spilled keys that were read are validated") {
    world.answer<proto::PrepareRequest>(conflict_at("c"), "c");
    world.answer<proto::SettleRequest>(SettleReply{});
    resolve_all();
    world.give(40);
    const auto validation = world.answer<proto::ValidateRequest>(conflict_at("i"));
    CHECK(validation.read_ts == Timestamp{10});
    CHECK(validation.read_spans == std::vector{span_of("i")});
    CHECK(world.outcome.value().error().code == Code::conflict);
  }
}
