// U2: very many ranges, of which a round hears little.
#include "policy/inquiry.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdio>
#include <ctime>

#include "codec/archive.hpp"
#include "policy/upkeep.hpp"
#include "proto/replicas.hpp"

using namespace ddb;
using namespace ddb::policy;

namespace {

constexpr uint64_t range_bytes = 40 << 20;

/// Ranges of about the same size on the nodes in turn, three replicas each, nearly idle. Stores tell of them as replica::Figures does.
class LargeCluster {
 public:
  LargeCluster(uint64_t nodes, uint64_t ranges) {
    for (uint64_t id = 1; id <= nodes; ++id) nodes_.push_back({NodeId{id}, StoreId{100 + id}, {}, {}, {}});
    for (uint64_t id = 1; id <= ranges; ++id) {
      proto::RangeFigures& range = ranges_.emplace_back();
      range.descriptor = {
          RangeId{id}, {id == 1 ? Bytes{} : key(id), id == ranges ? Bytes{} : key(id + 1)}, {1, 1}, {}, ReplicaId{4}};
      for (uint64_t i = 0; i < 3; ++i) {
        const uint64_t node = 1 + (id + i) % nodes;
        range.descriptor.replicas.push_back({ReplicaId{i + 1}, StoreId{100 + node}, NodeId{node}, proto::ReplicaRole::voter});
      }
      range.leader = range.replica = ReplicaId{1};
      range.rows = 1000;
      range.bytes = range_bytes;
      range.steps.assign(30, {});
    }
  }

  static Bytes key(uint64_t id) {
    char text[16];
    std::snprintf(text, sizeof text, "%08llu", static_cast<unsigned long long>(id));
    return text;
  }

  proto::RangeFigures& operator[](uint64_t id) { return ranges_[id - 1]; }

  std::vector<Decision> round(Upkeep& upkeep) {
    now_ = Timestamp::of(now_.millis() + 10'000, 0);
    ++rounds_;
    Inquiry inquiry{nodes_, {}, limits, false};
    told = 0;
    while (const auto question = inquiry.next()) {
      for (const auto& node : nodes_) {
        if (node.node == silent) continue;
        const std::clock_t start = std::clock();
        const auto reply = tell(node, *question);
        const Bytes message = codec::encode(reply);
        nodes_took += std::clock() - start;
        told += reply.ranges.size();
        inquiry.heard(*codec::decode<proto::FiguresReply>(message));
      }
    }
    return upkeep.decide(inquiry.take(), limits, now_);
  }

  Thresholds limits;
  NodeId silent;
  size_t told = 0;
  std::clock_t nodes_took = 0;

 private:
  bool leads(const proto::NodeInfo& node, const proto::RangeFigures& range) const {
    return proto::find_replica(range.descriptor, range.leader)->node == node.node;
  }

  proto::FiguresReply tell(const proto::NodeInfo& node, const proto::FiguresRequest& question) {
    proto::FiguresReply reply;
    reply.node = node.node;
    reply.store = node.store;
    reply.steps.assign(30, {});
    size_t away = 0;
    for (const auto& range : ranges_) {
      const auto* own = proto::find_replica(range.descriptor, node.store);
      if (own == nullptr) continue;
      ++reply.replicas;
      reply.bytes += range.bytes;
      if (!leads(node, range)) continue;
      ++reply.leaders;
      for (size_t i = 0; i < range.steps.size(); ++i) reply.steps[i].requests += range.steps[i].requests;
      const bool is_away = std::ranges::any_of(
          question.stores, [&](StoreId store) { return proto::find_replica(range.descriptor, store) != nullptr; });
      const bool in_turn = question.all_up_to > 0 && range.descriptor.id.value / 100 % 100 == rounds_ % 100;
      const bool is_busy = range.steps.front().requests > 10'000 || range.bytes > limits.split_bytes;
      if (is_busy || in_turn || (is_away && ++away <= 1000)) reply.ranges.push_back(range);
    }
    return reply;
  }

  std::vector<proto::NodeInfo> nodes_;
  std::vector<proto::RangeFigures> ranges_;  // as their leaders tell them
  Timestamp now_ = Timestamp::of(1'000'000'000, 0);
  uint64_t rounds_ = 0;
};

template <class Wanted>
std::vector<Decision> acting(const std::vector<Decision>& decisions, Wanted wanted) {
  std::vector<Decision> out;
  std::ranges::copy_if(decisions, std::back_inserter(out), [&](const Decision& one) { return one.acts() && wanted(one); });
  return out;
}

std::vector<Decision> acting(const std::vector<Decision>& decisions) {
  return acting(decisions, [](const Decision&) { return true; });
}

}  // namespace

TEST_CASE("U2: of 30 000 ranges a round hears of few, and does what is to be done for them") {
  LargeCluster cluster{6, 30'000};
  Upkeep upkeep;
  for (int i = 0; i < 60; ++i) REQUIRE(acting(cluster.round(upkeep)).empty());
  CHECK(cluster.told < 1000);

  cluster[77].bytes = 5 * cluster.limits.split_bytes * 4;  // they are twice as large where there are so many: twice, here
  const auto cut = acting(cluster.round(upkeep));
  REQUIRE(cut.size() == 1);
  CHECK(cut.front().job == Job::size);
  CHECK(cut.front().range == RangeId{77});
  cluster[77].bytes = range_bytes;

  for (auto& step : cluster[99].steps) step = {.requests = 300'000};
  for (int i = 0; i < 200; ++i) {
    const Bytes key = LargeCluster::key(99) + std::string(1, static_cast<char>('0' + i % 10));
    cluster[99].sample.push_back({key, key, key, false});
  }
  const auto halved = acting(cluster.round(upkeep));
  REQUIRE_FALSE(halved.empty());
  CHECK(halved.front().job == Job::load);
  CHECK(halved.front().range == RangeId{99});
}

TEST_CASE("U2, U13: a node with many ranges is lost: a round plans the copies of half a minute") {
  LargeCluster cluster{6, 6'000};
  Upkeep upkeep;
  cluster.round(upkeep);
  cluster.silent = NodeId{3};
  size_t repairs = 0;
  for (int i = 0; i < 40; ++i)
    repairs = acting(cluster.round(upkeep), [](const Decision& one) { return one.job == Job::repair; }).size();
  CHECK(repairs > 50);
  CHECK(2 * repairs * range_bytes <= 5 * (30 * cluster.limits.copy_rate + range_bytes));
  CHECK(cluster.told < 8000);
}

TEST_CASE("U2, U9: loads and replicas that nobody names are on the scales all the same") {
  LargeCluster cluster{4, 12'000};
  Upkeep upkeep;
  for (uint64_t id = 4; id <= 12'000; id += 4) {  // all that one node leads
    for (auto& step : cluster[id].steps) step = {.requests = 100};
  }
  std::vector<Decision> moves;
  for (int i = 0; i < 40 && moves.empty(); ++i) {
    moves = acting(cluster.round(upkeep), [](const Decision& one) { return one.job == Job::balance; });
  }
  REQUIRE_FALSE(moves.empty());
  CHECK(std::holds_alternative<LeadAction>(moves.front().action));
  CHECK(moves.front().range.value % 4 == 0);
}

TEST_CASE("U2: a round with 100 000 ranges, all of them cut by upkeep, takes less than 100 ms") {
  LargeCluster cluster{3, 100'000};
  Memory memory;
  for (uint64_t id = 2; id <= 100'000; ++id)
    memory.cuts[LargeCluster::key(id)] = {Timestamp::of(1, 0), 1, {}, range_bytes, range_bytes};
  Upkeep upkeep{memory};
  cluster.round(upkeep);
  double least = 1;  // of this process: neighbours do not count, nor what the nodes do, which is on paper here
  for (int i = 0; i < 5; ++i) {
    const std::clock_t start = std::clock();
    cluster.nodes_took = 0;
    cluster.round(upkeep);
    CHECK(changes_of(memory, upkeep.memory).size() < 1000);
    least = std::min(least, static_cast<double>(std::clock() - start - cluster.nodes_took) / CLOCKS_PER_SEC);
  }
  MESSAGE("it took ", least * 1e3, " ms");
#ifndef __SANITIZE_ADDRESS__
  CHECK(least < 0.1);
#endif
}
