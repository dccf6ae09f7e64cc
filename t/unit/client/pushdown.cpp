// A read with pushdown kills at most one node, and is answered all the same (PD1 to PD4).
#include "proto/pushdown.hpp"

#include <doctest/doctest.h>

#include "client/kv_client.hpp"
#include "client/plain_read.hpp"
#include "client/pushdown_suspensions.hpp"
#include "client/pushdown_trials.hpp"
#include "fake_cluster.hpp"
#include "proto/changes.hpp"

using namespace ddb;
using namespace ddb::client;
using namespace std::chrono_literals;

namespace {

Bytes pushed_key(uint64_t table, int64_t id) {
  Bytes key;
  codec::append_key_prefix(key, table, 0);
  codec::append_key_part(key, id);
  return key;
}

Bytes pushed_row(int64_t id) { return codec::encode_row(1, std::vector<codec::ValueView>{id, id % 3}); }

/// The rows whose second cell has this value.
codec::Selection remainder_is(int64_t remainder) {
  Bytes part;
  codec::append_key_part(part, remainder);
  codec::Selection selection;
  selection.columns.emplace_back().cell = 1;
  selection.condition = {{.op = codec::SelectOp::eq, .parts = {part}}};
  return selection;
}

/// 3000 rows in a range on each node. Each fixture is another cluster, because suspensions are the process's.
struct PushdownFixture {
  static inline uint64_t last_cluster = 7000;
  static constexpr uint64_t table = 7;
  const env::KeySpan all{pushed_key(table, 0), pushed_key(table, 3000)};
  std::vector<std::string> warnings;
  net::Loop loop;
  FakeCluster fake{loop, 3, ++last_cluster};
  ClusterClient cluster{loop,
                        {.oracles = {fake.oracle.address()},
                         .attempt_timeout = 10s,
                         .warning = [this](const std::string& line) { warnings.push_back(line); },
                         .is_server = true}};
  LoopScheduler scheduler{loop};
  KvClient kv{cluster, scheduler};
  std::set<size_t> killed;

  PushdownFixture() {
    for (int64_t id = 0; id < 3000; ++id) fake.data[pushed_key(table, id)] = pushed_row(id);
    fake.add_range(1, "", pushed_key(table, 1000), 2, 0);
    fake.add_range(2, pushed_key(table, 1000), pushed_key(table, 2000), 2, 1);
    fake.add_range(3, pushed_key(table, 2000), "", 2, 2);
    for (size_t i = 0; i < fake.nodes.size(); ++i) {
      fake.nodes[i]->answer = [this, i](const FakeNode::Call& call) -> std::optional<proto::RangeReply> {
        if (proto::read_with_pushdown(call.request.body) == nullptr) return fake.ask_node(i, call);
        killed.insert(i);
        loop.post([this, i] { fake.nodes[i]->break_connections(); });
        return std::nullopt;
      };
    }
  }

  std::vector<env::KeyValue> scan(env::ScanRequest request, Timestamp at = {}) {
    const auto txn = *kv.begin({.read_ts = at});
    std::vector<env::KeyValue> rows;
    for (;;) {
      auto page = txn->scan(request);
      REQUIRE(page);
      CHECK(page->rows.size() <= request.rows_max);
      rows.insert(rows.end(), page->rows.begin(), page->rows.end());
      if (!page->rest) return rows;
      request.span = *page->rest;
    }
  }

  std::vector<env::KeyValue> rows_with_remainder_one() const {
    std::vector<env::KeyValue> rows;
    for (int64_t id = 1; id < 3000; id += 3) rows.push_back({pushed_key(table, id), pushed_row(id)});
    return rows;
  }
};

}  // namespace

TEST_CASE_FIXTURE(PushdownFixture, "PD4: a scan that asks all ranges at once kills one node, and has its rows") {
  env::ScanRequest request{.span = all, .rows_max = 100, .ahead = 8, .select = codec::encode(remainder_is(1))};
  auto wanted = rows_with_remainder_one();
  Timestamp at;
  SUBCASE("at leaders") {}
  SUBCASE("at any replica") { at = fake.closed = Timestamp{500}; }
  SUBCASE("backwards") {
    request.reverse = true;
    std::ranges::reverse(wanted);
  }
  CHECK(scan(request, at) == wanted);
  CHECK(scan(request, at) == wanted);
  CHECK(killed.size() == 1);
  REQUIRE(warnings.size() == 1);
  CHECK(warnings.front().contains(fake.nodes[*killed.begin()]->name()));
}

TEST_CASE_FIXTURE(PushdownFixture, "PD2: totals are added up in the gateway") {
  codec::Selection count = remainder_is(2);
  count.totals = {codec::SelectAggregate{}};
  int64_t rows = 0;
  for (const env::KeyValue& page : scan({.span = all, .ahead = 8, .select = codec::encode(count)})) {
    codec::RowReader totals;
    REQUIRE(totals.open(page.value));
    rows += std::get<int64_t>(*totals.cell(0));
  }
  CHECK(rows == 1000);
  CHECK(killed.size() == 1);
}

TEST_CASE_FIXTURE(PushdownFixture, "PD2: a program declines, and the selection that replaces it reaches no node") {
  const auto page = (*kv.begin({}))->scan({.span = all, .ahead = 8, .select = batch::encode_scan_program({})});
  REQUIRE(page);
  REQUIRE(page->rows.size() == 1);
  CHECK(page->rows.front().value.empty());
  CHECK(scan({.span = all, .select = codec::encode(remainder_is(1))}) == rows_with_remainder_one());
  CHECK(killed.size() == 1);
}

TEST_CASE_FIXTURE(PushdownFixture, "PD1: a lost read of single keys is repeated whole, and suspends no scan") {
  codec::Selection cells;
  cells.cells = {0};
  const std::vector<Bytes> keys{pushed_key(table, 5)};
  const auto values = (*kv.begin({}))->get_columns(keys, codec::encode(cells));
  REQUIRE(values);
  CHECK(values->front() == pushed_row(5));
  CHECK(killed.size() == 1);
  CHECK_FALSE(PushdownSuspensions::of_process().withholds({last_cluster, false}, {}, net::Loop::now()));
  CHECK(PushdownSuspensions::of_process().withholds({last_cluster, true}, {}, net::Loop::now()));
}

TEST_CASE_FIXTURE(PushdownFixture, "PD1: a node that is lost under a plain read suspends nothing") {
  fake.nodes[0]->answer = [this](const FakeNode::Call& call) -> std::optional<proto::RangeReply> {
    if (!killed.insert(0).second) return fake.ask_node(0, call);
    loop.post([this] { fake.nodes[0]->break_connections(); });
    return std::nullopt;
  };
  CHECK(scan({.span = all}).size() == 3000);
  CHECK(killed.size() == 1);
  CHECK(warnings.empty());
}

TEST_CASE("PD2: a batch keeps its spans, and the rows that its entries point to, together") {
  proto::ReadRequest read;
  read.spans = {env::point_span(pushed_key(1, 0)),
                {pushed_key(1, 1), pushed_key(1, 3)},
                {pushed_key(1, 3), pushed_key(1, 4)},
                {pushed_key(1, 4), pushed_key(1, 9)}};
  read.rows_max = 2;
  read.select = codec::encode(remainder_is(1));
  read.follow = env::Follow{.row_prefix = "r", .select = codec::encode(codec::Selection{})};
  CHECK(proto::pushdown_of(plain_read(read)) == proto::Pushdown::none);
  proto::ReadReply reply;
  const env::KeySpan rest{pushed_key(1, 6), pushed_key(1, 9)};
  reply.spans = {{true, 1}, {true, 2}, {false, 0}, {true, 2, rest}};
  for (const int64_t id : {0, 1, 2, 4, 5}) {
    reply.rows.push_back({pushed_key(1, id), pushed_row(id)});
    reply.followed.emplace_back(std::to_string(id));
  }
  REQUIRE(apply_pushdown(read, reply));
  CHECK(reply.spans == std::vector<env::SpanResult>{{true, 0}, {true, 1}, {false, 0}, {true, 1, rest}});
  CHECK(reply.rows == std::vector<env::KeyValue>{{pushed_key(1, 1), pushed_row(1)}, {pushed_key(1, 4), pushed_row(4)}});
  CHECK(reply.followed == std::vector<std::optional<Bytes>>{"1", "4"});
  CHECK(reply.skipped == 3);
}

TEST_CASE("a scan for changes has no pushdown to withhold") {
  proto::ReadRequest read;
  read.select = proto::select_changes(Timestamp{1});
  CHECK(proto::pushdown_of(read) == proto::Pushdown::none);
}

TEST_CASE("PD3: a suspension ends, but not for its transactions, and lasts longer after a relapse") {
  PushdownSuspensions suspensions;
  const PushdownSuspensions::Scope scope{.cluster = 1};
  Instant now{1h};
  CHECK(suspensions.suspend(scope, Timestamp{10}, now) == 30s);
  CHECK_FALSE(suspensions.suspend(scope, Timestamp{11}, now + 1s));
  CHECK(suspensions.withholds(scope, Timestamp{20}, now + 29s));
  CHECK_FALSE(suspensions.withholds({.cluster = 1, .is_of_keys = true}, Timestamp{20}, now));
  CHECK_FALSE(suspensions.withholds({.cluster = 2}, Timestamp{20}, now));
  CHECK(suspensions.has_suspended_scans(1, now));
  now += 30s;
  CHECK_FALSE(suspensions.has_suspended_scans(1, now));
  for (const uint64_t ts : {0, 9, 10, 20, 21}) CHECK(suspensions.withholds(scope, Timestamp{ts}, now) == (ts == 10 || ts == 20));
  for (const Duration length : {2min, 8min, 32min, 32min}) {
    CHECK(suspensions.suspend(scope, Timestamp{30}, now) == length);
    now += length;
  }
  now += PushdownSuspensions::relapse_time;
  CHECK(suspensions.suspend(scope, Timestamp{40}, now) == 30s);
  CHECK_FALSE(suspensions.withholds(scope, Timestamp{40}, now + 25h));
  CHECK(suspensions.begun() == 6);
}

TEST_CASE("PD4: only an answer proves a shape, for other constants too, and for a minute") {
  using enum PushdownTrials::Turn;
  PushdownTrials trials;
  const Instant now{1h};
  proto::ReadRequest read;
  read.select = codec::encode(remainder_is(1));
  int resumed = 0;
  for (const bool is_answered : {false, true}) {
    CHECK(trials.turn_of(read, 5, NodeId{1}, now) == trial);
    CHECK(trials.turn_of(read, 5, NodeId{1}, now) == PushdownTrials::Turn::free);
    CHECK(trials.turn_of(read, 5, NodeId{2}, now) == later);
    trials.wait(read, [&] { ++resumed; });
    trials.end(read, 5, is_answered, now);
  }
  CHECK(resumed == 2);
  read.select = codec::encode(remainder_is(2));
  CHECK(trials.turn_of(read, 5, NodeId{1}, now) == trial);
  CHECK(trials.turn_of(read, 5, NodeId{2}, now) == PushdownTrials::Turn::free);
  CHECK(trials.turn_of(read, 6, NodeId{2}, now) == later);
  CHECK(trials.turn_of(read, 5, NodeId{2}, now + 1min) == later);
}
