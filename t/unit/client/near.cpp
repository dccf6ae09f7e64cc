// Reads of the past go to the nearest replica, and on to the leader (X1, X4, X5).
#include <doctest/doctest.h>

#include "client/kv_client.hpp"
#include "fake_cluster.hpp"

using namespace ddb;
using namespace ddb::client;

namespace {

struct PastFixture {
  net::Loop loop;
  FakeCluster fake{loop};
  ClusterClient cluster{loop, fake.options()};
  LoopScheduler scheduler{loop};
  KvClient kv{cluster, scheduler};

  std::optional<Bytes> get(Timestamp at, std::vector<env::ReadTrace>* trace = nullptr) {
    const auto txn = *kv.begin({.read_ts = at});
    txn->trace(trace);
    const std::vector<Bytes> keys{"k"};
    const auto values = txn->get(keys);
    REQUIRE(values);
    return values->front();
  }
};

}  // namespace

TEST_CASE_FIXTURE(PastFixture, "X4: any replica answers what is closed there, the leader among them") {
  fake.data["k"] = "v";
  fake.closed = Timestamp{500};
  std::vector<env::ReadTrace> trace;
  for (int i = 0; i < 60; ++i) CHECK(get(Timestamp{500}, &trace) == "v");
  for (const auto& node : fake.nodes) CHECK(!node->calls.empty());
  CHECK(cluster.figures().near_reads == 60);
  CHECK(cluster.figures().requests == 60);
  REQUIRE(trace.size() == 60);
  CHECK(trace.back().reason == "nearest");
  CHECK_FALSE(trace.back().address.empty());
}

TEST_CASE_FIXTURE(PastFixture, "X5: who is behind sends the read on to the leader, and that is counted") {
  fake.data["k"] = "v";
  std::vector<env::ReadTrace> trace;
  for (int i = 0; i < 60; ++i) CHECK(get(Timestamp{500}, &trace) == "v");
  const auto& figures = cluster.figures();
  CHECK(figures.sent_on_behind > 0);
  CHECK(figures.near_reads + figures.sent_on_behind == 60);
  CHECK(figures.requests == 60 + figures.sent_on_behind);
  for (const auto& line : trace) CHECK(line.address == fake.nodes[0]->name());
}

TEST_CASE_FIXTURE(PastFixture, "E1: where answers say so the present is read near, and at the leader again once it has to be") {
  fake.data["k"] = "v";
  fake.ahead = true;
  fake.closed = Timestamp{UINT64_MAX};
  for (int i = 0; i < 60; ++i) CHECK(get({}) == "v");
  CHECK(cluster.figures().near_reads == 59);  // the first one has yet to hear of it
  for (const auto& node : fake.nodes) CHECK(!node->calls.empty());
  fake.ahead = false;
  fake.closed = {};
  for (int i = 0; i < 60; ++i) CHECK(get({}) == "v");
  CHECK(cluster.figures().sent_on_behind <= 1);
}

TEST_CASE_FIXTURE(PastFixture, "the leader is gone: what is closed is read elsewhere") {
  fake.data["k"] = "v";
  fake.closed = Timestamp{500};
  fake.nodes[0]->stop();
  for (int i = 0; i < 10; ++i) CHECK(get(Timestamp{500}) == "v");
}

TEST_CASE_FIXTURE(PastFixture, "X1: how late it is, without a question") {
  CHECK_FALSE(kv.lately().given);
  const auto now = kv.now();
  REQUIRE(now);
  CHECK(kv.lately().given == now->next());  // P2: one more was asked for
  CHECK(kv.lately().now >= *now);
}
