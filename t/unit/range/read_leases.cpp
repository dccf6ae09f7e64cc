// The present on any replica (E1 to E4).
#include "range/read_leases.hpp"

#include <doctest/doctest.h>

#include "unit/range/data_group.hpp"
#include "unit/range/split_group.hpp"

using namespace ddb;
using range::GrantedReadLeases;
using range::HeldReadLease;
using range::test::left;
using range::test::Node;
using range::test::others;
using range::test::right;
using range::test::SplitGroup;
using std::chrono::milliseconds;

namespace {

constexpr Incarnation life_one{1}, life_two{2};
constexpr ReplicaId promised_to{2};
constexpr LogIndex end_of_log{7};

/// One promise, and who got it.
struct Promised {
  proto::Ahead promise(Timestamp until, Incarnation to = life_one) {
    return *given.promise({promised_to, to}, Term{1}, until, end_of_log);
  }
  proto::TakeBack take_back() { return given.take_back(Term{1}).at(0).second; }

  GrantedReadLeases given;
  HeldReadLease held;
};

/// Three stores with a range whose replicas all tell the present. Time passes as the oracle has it.
struct PresentGroup : SplitGroup {
  PresentGroup() {
    heartbeats = true;
    put(left, "k", "old");
    live(milliseconds{100});
    set_ahead(1000);
    live(milliseconds{400});
  }
  void live(milliseconds length) {
    for (const Instant end = now + length; now < end;) {
      timestamp += Timestamp::of(20, 0).value;
      run(milliseconds{20});
    }
  }
  uint64_t begin(Node& node, RangeId range, proto::RangeRequestBody body) { return send(node, range, std::move(body)); }
  bool live_until(uint64_t request, milliseconds limit) {
    for (const Instant end = now + limit; now < end && !replies.contains(request);) live(milliseconds{20});
    return replies.contains(request);
  }
  template <class T>
  T finish(uint64_t request, milliseconds limit = milliseconds{5000}) {
    REQUIRE(live_until(request, limit));
    REQUIRE(std::holds_alternative<T>(replies.at(request)));
    return std::get<T>(replies.at(request));
  }
  void set_ahead(uint32_t ms) {
    Node& to = leader_of(left);
    finish<proto::Done>(begin(to, left, proto::AheadRequest{left, to.replica(left)->descriptor().span.start, ms}));
  }
  proto::CommitRequest write(const Bytes& key, const Bytes& value) {
    const Timestamp ts = next_timestamp();
    return {{ts, next_timestamp()}, ts, {{env::WriteKind::put, key, value}}, {}};
  }
  static proto::ReadRequest read(Timestamp ts, const Bytes& key) {
    proto::ReadRequest request{ts, {key}, {}, false, 0, 0};
    request.anywhere = true;
    return request;
  }
  /// Nullopt: that replica does not know.
  std::optional<Bytes> value_at(size_t node, Timestamp ts, const Bytes& key = "k") {
    const uint64_t request = begin((*this)[node], left, read(ts, key));
    settle();
    const auto reply = replies.find(request);
    const auto* done = reply == replies.end() ? nullptr : std::get_if<proto::ReadReply>(&reply->second);
    return done == nullptr ? std::nullopt : std::optional{done->values.at(0).value_or("")};
  }
  size_t lead() { return index_of(leader_of(left)); }
};

}  // namespace

TEST_CASE("E2: an old promise comes after the answer") {
  Promised pair;
  const auto promise = pair.promise(Timestamp{100});
  pair.given.answered(promised_to, pair.held.take_back(pair.take_back(), life_one));
  CHECK_FALSE(pair.given.out());
  pair.held.hear(promise, life_one, end_of_log);
  CHECK(pair.held.at(end_of_log) == Timestamp{});
}

TEST_CASE("E2: a promise comes after a restart") {
  Promised pair;
  const auto promise = pair.promise(Timestamp{100});
  HeldReadLease restarted;
  restarted.hear(promise, life_two, end_of_log);
  CHECK(restarted.at(end_of_log) == Timestamp{});
}

TEST_CASE("E2: a reader restarts before it is asked: what it was read at is waited for") {
  Promised pair;
  pair.held.hear(pair.promise(Timestamp{100}), life_one, end_of_log);
  pair.held.read(Timestamp{90});
  HeldReadLease restarted;
  SUBCASE("and is asked") {}
  SUBCASE("and has a new promise by then") { restarted.hear(pair.promise(Timestamp{110}, life_two), life_two, end_of_log); }
  pair.given.answered(promised_to, restarted.take_back(pair.take_back(), life_two));
  CHECK(pair.given.out());
  pair.given.pass(Timestamp{100});
  CHECK(pair.given.out());
  pair.given.pass(Timestamp{101});
  CHECK_FALSE(pair.given.out());
  CHECK(pair.given.floor() >= Timestamp{90});
}

TEST_CASE("E2: what replicas were read at is the floor") {
  Promised pair;
  pair.held.hear(pair.promise(Timestamp{100}), life_one, end_of_log.prev());
  CHECK(pair.held.at(end_of_log.prev()) == Timestamp{});
  CHECK(pair.held.at(end_of_log) == Timestamp{100});
  pair.held.read(Timestamp{90});
  pair.held.read(Timestamp{80});
  pair.given.answered(promised_to, pair.held.take_back(pair.take_back(), life_one));
  CHECK_FALSE(pair.given.out());
  CHECK(pair.given.floor() == Timestamp{90});
}

TEST_CASE("E2: who is silent is waited for once, and gets nothing until he answers") {
  Promised pair;
  pair.held.hear(pair.promise(Timestamp{100}), life_one, end_of_log);
  const auto asked = pair.take_back();
  pair.given.pass(Timestamp{101});
  CHECK_FALSE(pair.given.out());
  CHECK(pair.given.any_silent());
  CHECK_FALSE(pair.given.promise({promised_to, life_one}, Term{1}, Timestamp{200}, end_of_log));
  CHECK_FALSE(pair.given.out());
  pair.given.answered(promised_to, pair.held.take_back(asked, life_one));
  CHECK(pair.given.promise({promised_to, life_one}, Term{1}, Timestamp{200}, end_of_log));
}

TEST_CASE("E1: each replica tells the present, and its leader commits above that") {
  PresentGroup group;
  const size_t lead = group.lead();
  const Timestamp now = group.next_timestamp();
  for (const size_t i : others(lead)) CHECK(group.value_at(i, now) == "old");
  // C0 is older than what was read: the commit goes above it.
  proto::CommitRequest late = group.write("k", "new");
  const Timestamp then = group.next_timestamp();
  for (const size_t i : others(lead)) CHECK(group.value_at(i, then) == "old");
  const uint64_t write = group.begin(group[lead], left, late);
  CHECK(group.finish<proto::CommitReply>(write, milliseconds{200}).commit_ts > then);  // for it was all taken back
  // Nobody is read at the present until he has it.
  for (const size_t i : others(lead)) CHECK(group.value_at(i, group.next_timestamp()).value_or("new") == "new");
  group.live(milliseconds{400});
  for (const size_t i : others(lead)) CHECK(group.value_at(i, group.next_timestamp()) == "new");
  group.set_ahead(0);
  group.live(milliseconds{400});
  for (const size_t i : others(lead)) CHECK_FALSE(group.value_at(i, group.next_timestamp()));
}

TEST_CASE("E1: what is above the promise is not read: a new leader commits below that") {
  PresentGroup group;
  const size_t old = group.lead();
  const auto [one, other] = others(old);
  // One hears nothing any more.
  group.filter = [cut = one](size_t from, size_t to, const auto&) { return from != cut && to != cut; };
  group.live(milliseconds{3000});
  const Timestamp before = group.next_timestamp();
  const auto write = group.begin(group[old], left, group.write("k", "new"));
  group.finish<proto::CommitReply>(write);
  CHECK_FALSE(group.value_at(one, group.next_timestamp()));
  CHECK_FALSE(group.value_at(one, before));
}

TEST_CASE("E2: who is silent holds up one write, for as long as he was promised the present") {
  PresentGroup group;
  const size_t lead = group.lead(), cut = others(lead)[0];
  group.filter = [cut](size_t from, size_t to, const auto&) { return from != cut && to != cut; };
  const Timestamp promised = group.next_timestamp();
  const auto write = group.begin(group[lead], left, group.write("k", "new"));
  CHECK_FALSE(group.live_until(write, milliseconds{500}));
  CHECK(group.value_at(cut, group.next_timestamp()) == "old");
  const Timestamp committed = group.finish<proto::CommitReply>(write, milliseconds{1000}).commit_ts;
  CHECK(committed.millis() >= promised.millis() + 500);
  CHECK_FALSE(group.value_at(cut, committed));
  group.live(milliseconds{400});
  const auto again = group.begin(group[lead], left, group.write("k", "newer"));
  CHECK(group.live_until(again, milliseconds{200}));
}

TEST_CASE("E3: kill the leader, write at once, read where nobody has heard of it") {
  PresentGroup group;
  const size_t old = group.lead();
  for (const size_t i : others(old)) REQUIRE(group.value_at(i, group.next_timestamp()) == "old");
  // The oracle's time stands still, so that no promise is over by the election.
  group.crash(old);
  const auto [one, other] = others(old);
  group.run_until([&, a = one, b = other] { return group[a].leads(left) || group[b].leads(left); });
  const size_t next = group[one].leads(left) ? one : other, deaf = next == one ? other : one;
  group.filter = [deaf](size_t from, size_t to, const auto&) { return from != deaf && to != deaf; };
  const uint64_t write = group.begin(group[next], left, group.write("k", "new"));
  group.restart(old);
  const bool done = group.live_until(write, milliseconds{600});
  const Timestamp then = group.next_timestamp();
  if (const auto value = group.value_at(deaf, then); value && done) CHECK(value == "new");
  group.finish<proto::CommitReply>(write);
  CHECK_FALSE(group.value_at(deaf, group.next_timestamp()));
}

TEST_CASE("E4: other replicas tell the present again soon after the last write") {
  PresentGroup group;
  const size_t lead = group.lead(), near = others(lead)[0];
  group.finish<proto::CommitReply>(group.begin(group[lead], left, group.write("k", "new")));
  CHECK_FALSE(group.value_at(near, group.next_timestamp()));
  group.live(milliseconds{300});
  CHECK(group.value_at(near, group.next_timestamp()) == "new");
  CHECK_FALSE(group[lead].replica(left)->quiesced());
}

TEST_CASE("E1: a range that split goes on in both halves") {
  PresentGroup group;
  group.finish<proto::SplitReply>(group.begin(group[group.lead()], left, proto::SplitRequest{"m", right}));
  group.live(milliseconds{3000});
  const Timestamp now = group.next_timestamp();
  for (const size_t i : others(group.lead())) CHECK(group.value_at(i, now) == "old");
  Node& leader = group.leader_of(right);
  const size_t near = others(group.index_of(leader))[0];
  CHECK(std::holds_alternative<proto::ReadReply>(group.replies.at([&] {
    const uint64_t request = group.begin(group[near], right, PresentGroup::read(now, "z"));
    group.settle();
    return request;
  }())));
}

TEST_CASE("E1: what was read can be validated near as well") {
  PresentGroup group;
  const size_t lead = group.lead(), near = others(lead)[0];
  const Timestamp read_ts = group.next_timestamp();
  const auto validate = [&] {
    const Timestamp at = group.next_timestamp();
    proto::ValidateRequest request{{read_ts, at}, read_ts, at, {{"k", "l"}}};
    request.anywhere = true;
    const uint64_t id = group.begin(group[near], left, request);
    group.settle();
    return group.replies.at(id);
  };
  CHECK(std::holds_alternative<proto::Done>(validate()));
  group.finish<proto::CommitReply>(group.begin(group[lead], left, group.write("k", "new")));
  CHECK(std::holds_alternative<proto::Behind>(validate()));
  group.live(milliseconds{400});
  const auto reply = validate();
  REQUIRE(std::holds_alternative<Error>(reply));
  CHECK(std::get<Error>(reply).code == Code::conflict);
}
