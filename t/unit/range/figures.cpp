// What a store tells of its ranges: the load on them, how they grow, and where they can be cut.
#include "codec/selection.hpp"
#include "unit/range/split_group.hpp"

using namespace ddb;
using namespace ddb::range::test;

namespace {

Bytes key(int i) { return std::to_string(10'000 + i); }

const proto::RangeFigures& figures_of(const proto::FiguresReply& reply, RangeId range) {
  const auto found = std::ranges::find(reply.ranges, range, [](const auto& one) { return one.descriptor.id; });
  REQUIRE(found != reply.ranges.end());
  return *found;
}

/// Reads the whole range once.
proto::ReadReply scan(SplitGroup& group, RangeId range, Bytes select = {}) {
  proto::ReadRequest read{group.next_timestamp(), {}, env::KeySpan{}, false, 10'000, 1 << 20};
  read.scan = group.leader_of(range).replica(range)->descriptor().span;
  read.select = std::move(select);
  return group.ask<proto::ReadReply>(group.leader_of(range), range, read);
}

std::vector<Bytes> cuts(SplitGroup& group, RangeId range, uint32_t pieces) {
  Node& node = group.leader_of(range);
  const uint64_t request = ++group.last_request;
  node.core->find_cuts({replica::ConnectionId{1}, request}, {range, pieces}, group.now);
  group.run_until([&] { return group.bodies.contains(request); });
  const auto answer = codec::decode<proto::AdminReply>(group.bodies.at(request));
  REQUIRE(answer);
  REQUIRE(std::holds_alternative<proto::CutsReply>(*answer));
  return std::get<proto::CutsReply>(*answer).keys;
}

}  // namespace

TEST_CASE("requests, rows and bytes are told of the range that was asked, by the node that leads it") {
  SplitGroup group;
  for (int i = 0; i < 20; ++i) group.put(left, key(i), "row");
  group.split(left, key(10), right);
  group.run(std::chrono::seconds{11});  // from here on both halves measure
  group.run_until([&] { return group.leader(right) != nullptr; });
  for (int i = 0; i < 30; ++i) scan(group, right);
  group.run(std::chrono::seconds{10});
  const auto reply = group.leader_of(right).core->figures({{}, true}, group.now);
  CHECK(reply.replicas == 2);
  const auto& busy = figures_of(reply, right);
  REQUIRE_FALSE(busy.steps.empty());
  const auto sum = [&](auto member) {
    uint64_t all = 0;
    for (const auto& step : busy.steps) all += step.*member;
    return all;
  };
  CHECK(sum(&proto::LoadStep::requests) == 30);
  CHECK(sum(&proto::LoadStep::rows) == 300);
  CHECK(sum(&proto::LoadStep::bytes_out) > 3000);
  for (const auto& step : figures_of(reply, left).steps) CHECK(step.requests == 0);
}

TEST_CASE("U16: a range tells the anchors of the transactions that it takes part in") {
  SplitGroup group;
  for (int i = 0; i < 20; ++i) group.put(left, key(i), "row");
  group.split(left, key(10), right);
  group.run(std::chrono::seconds{1});
  for (int i = 0; i < 40; ++i) {
    const Timestamp ts = group.next_timestamp();
    const proto::PrepareRequest prepare{
        {ts, ts}, key(i % 2), ts, {{env::WriteKind::put, key(20 + i), "new"}}, {}, proto::RecordKind::none, {}};
    group.ask<proto::PrepareReply>(group.leader_of(right), right, prepare);
  }
  const auto reply = group.leader_of(right).core->figures({{}, true}, group.now);
  CHECK(figures_of(reply, right).joint == 40);
  CHECK(figures_of(reply, right).anchors.size() == 32);
  CHECK(std::ranges::count(figures_of(reply, right).anchors, key(1)) == 16);
  CHECK(figures_of(reply, left).anchors.empty());
}

TEST_CASE("a split and a new leader begin the figures anew") {
  SplitGroup group;
  for (int i = 0; i < 20; ++i) group.put(left, key(i), "row");
  group.run(std::chrono::seconds{20});
  CHECK_FALSE(figures_of(group.leader_of(left).core->figures({{}, true}, group.now), left).steps.empty());
  group.split(left, key(10), right);
  CHECK(figures_of(group.leader_of(left).core->figures({{}, true}, group.now), left).steps.empty());
  group.run(std::chrono::seconds{20});
  const size_t before = group.index_of(group.leader_of(left));
  group.crash(before);
  group.run_until([&] { return group.leader(left) != nullptr; });
  CHECK(figures_of(group.leader_of(left).core->figures({{}, true}, group.now), left).steps.empty());
}

TEST_CASE("the time of a turn goes to those who had something to do") {
  SplitGroup group;
  for (int i = 0; i < 20; ++i) group.put(left, key(i), "row");
  group.split(left, key(10), right);
  group.run(std::chrono::seconds{11});
  Node& node = group.leader_of(left);
  node.core->worked({}, group.now);
  for (int i = 0; i < 10; ++i) group.get(left, key(i));
  node.core->worked(std::chrono::seconds{2}, group.now);
  group.run(std::chrono::seconds{10});
  const auto reply = node.core->figures({{}, true}, group.now);
  CHECK(figures_of(reply, left).steps.front().core_us > 1'900'000);
  CHECK(figures_of(reply, right).steps.front().core_us < 100'000);
  CHECK(reply.steps.front().core_us > 1'990'000);
}

TEST_CASE("a sample shows the rows inside of scans, those too that a selection leaves out") {
  SplitGroup group;
  for (int i = 0; i < 50; ++i) group.put(left, key(i), "row");
  Node& node = group.leader_of(left);
  node.core->figures({.ranges = {}, .limits = proto::LoadLimits{.requests = 1}}, group.now);  // so that a few requests are many
  codec::Selection nothing;
  nothing.condition = {{.op = codec::SelectOp::unknown}};
  for (int i = 0; i < 30; ++i) {
    CHECK(scan(group, left).rows.size() == 50);
    CHECK(scan(group, left, codec::encode(nothing)).rows.empty());
    group.run(std::chrono::seconds{1});
  }
  const auto sample = figures_of(node.core->figures({{}, true}, group.now), left).sample;
  REQUIRE_FALSE(sample.empty());
  std::set<Bytes> drawn;
  for (const auto& rows : sample) {
    CHECK(rows.first == key(0));
    CHECK(rows.last == key(49));
    CHECK_FALSE(rows.writes);
    drawn.insert(rows.drawn);
  }
  CHECK(drawn.size() > 3);
}

TEST_CASE("a range whose new rows come in the order of their keys says so, also where others are behind them (U5)") {
  SplitGroup group;
  group.put(left, key(99), "a table that was there before");
  group.run(std::chrono::minutes{2});
  for (int i = 0; i < 90; ++i) group.put(left, key(i), "row");
  const auto in_order = figures_of(group.leader_of(left).core->figures({{}, true}, group.now), left);
  CHECK(in_order.inserted == 90);
  CHECK(in_order.appended >= 89);  // the first one has none before it
  group.run(std::chrono::minutes{2});
  for (int i = 0; i < 90; ++i) group.put(left, key(i * 37 % 90) + "x", "row");
  for (int i = 0; i < 90; ++i) group.put(left, key(i), "another");  // nothing new
  const auto everywhere = figures_of(group.leader_of(left).core->figures({{}, true}, group.now), left);
  CHECK(everywhere.inserted == 90);
  CHECK(everywhere.appended < 10);
}

TEST_CASE("a store that is not asked for all tells what is large, asked, on a store named, or could be merged") {
  SplitGroup group;
  for (int i = 0; i < 40; ++i) group.put(left, key(i), Bytes(1000, 'x'));
  group.split(left, key(20), right);
  group.run(std::chrono::minutes{10});
  Node& node = group.leader_of(left);
  const auto told = [&](proto::FiguresRequest request) {
    std::set<RangeId> ranges;
    for (const auto& range : node.core->figures(request, group.now).ranges) ranges.insert(range.descriptor.id);
    return ranges;
  };
  using Ranges = std::set<RangeId>;
  const proto::LoadLimits small{.size = 15'000}, middling{.size = 60'000};
  CHECK(told({.ranges = {}, .limits = small}) == Ranges{left, right});                // full
  CHECK(told({.ranges = {}, .limits = middling}).empty());                            // neither large nor small
  CHECK(told({.ranges = {}, .limits = proto::LoadLimits{}}) == Ranges{left, right});  // small neighbours
  CHECK(told({.ranges = {}, .limits = middling, .stores = {StoreId{77}}}).empty());
  CHECK(told({.ranges = {}, .limits = middling, .stores = {group[2].self.store}}) == Ranges{left, right});
  CHECK(told({.ranges = {right}}) == Ranges{right});
  CHECK(told({.ranges = {}, .limits = middling, .all_up_to = 2}) == Ranges{left, right});
  CHECK(told({.ranges = {}, .limits = middling, .all_up_to = 1}).empty());
  group.get(left, key(1));
  CHECK(told({.ranges = {}, .limits = middling}) == Ranges{left});
}

TEST_CASE("keys that cut a range evenly are those of rows that are there") {
  SplitGroup group;
  for (int i = 0; i < 40; ++i) group.put(left, key(i), Bytes(100, 'x'));
  CHECK(cuts(group, left, 2) == std::vector{key(20)});
  CHECK(cuts(group, left, 4) == std::vector{key(10), key(20), key(30)});
  const auto erase = [&](const Bytes& gone) {
    const Timestamp ts = group.next_timestamp();
    group.ask<proto::CommitReply>(
        group.leader_of(left), left,
        proto::CommitRequest{{ts, group.next_timestamp()}, ts, {{env::WriteKind::erase, gone, {}}}, {}});
  };
  for (int i = 0; i < 39; ++i) erase(key(i));
  CHECK(cuts(group, left, 2).empty());  // one row: nothing can cut it
}

TEST_CASE("long keys are cut by as much of them as tells neighbours apart, and a range may begin there") {
  SplitGroup group;
  const Bytes alike(600, 'k'), rest(900, 'z');
  for (int i = 0; i < 40; ++i) {
    Bytes whole = alike;
    group.put(left, whole.append(key(i)).append(rest), Bytes(100, 'x'));
  }
  const auto found = cuts(group, left, 2);
  REQUIRE(found == std::vector{alike + "1002"});
  group.split(left, found.front(), right);
  group.run_until([&] { return group.leader(right) != nullptr; });
  CHECK(scan(group, left).rows.size() == 20);
  CHECK(scan(group, right).rows.size() == 20);
  CHECK(cuts(group, right, 2) == std::vector{alike + "1003"});
}

TEST_CASE("a range that takes more than one slice to look at is cut as evenly, and one that splits meanwhile not at all") {
  SplitGroup group;
  for (int i = 0; i < 12'000; i += 3'000) {
    const Timestamp ts = group.next_timestamp();
    proto::CommitRequest commit{{ts, group.next_timestamp()}, ts, {}, {}};
    for (int row = i; row < i + 3'000; ++row) commit.writes.push_back({env::WriteKind::put, key(row), "row"});
    group.ask<proto::CommitReply>(group.leader_of(left), left, commit);
  }
  const auto found = cuts(group, left, 3);
  REQUIRE(found.size() == 2);
  CHECK(std::stoi(found[0]) == doctest::Approx(14'000).epsilon(0.01));
  CHECK(std::stoi(found[1]) == doctest::Approx(18'000).epsilon(0.01));

  const uint64_t request = ++group.last_request;
  group.leader_of(left).core->find_cuts({replica::ConnectionId{1}, request}, {left, 2}, group.now);
  group.split(left, key(6'000), right);
  group.run_until([&] { return group.bodies.contains(request); });
  CHECK(std::get<Error>(*codec::decode<proto::AdminReply>(group.bodies.at(request))).code == Code::try_again);
}

TEST_CASE("a question for cuts that makes no sense gets an answer, and one that nobody waits for ends") {
  SplitGroup group;
  Node& node = group.leader_of(left);
  const auto ask = [&](proto::CutsRequest request) {
    node.core->find_cuts({replica::ConnectionId{1}, 1}, request, group.now);
    const auto replies = node.core->take().replies;
    REQUIRE(replies.size() == 1);
    return std::get<Error>(*codec::decode<proto::AdminReply>(replies.front().body)).code;
  };
  CHECK(ask({left, 1}) == Code::usage);
  CHECK(ask({left, 1'000'000}) == Code::usage);
  CHECK(ask({RangeId{99}, 2}) == Code::not_found);
  node.core->find_cuts({replica::ConnectionId{5}, 1}, {left, 2}, group.now);
  node.core->closed(replica::ConnectionId{5}, group.now);
  group.run(std::chrono::seconds{1});
  CHECK(group.bodies.empty());
}
