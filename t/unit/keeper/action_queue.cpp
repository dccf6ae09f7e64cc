// When queued actions begin, and the requests that they share (U22, U23, U25).
#include "keeper/action_queue.hpp"

#include <doctest/doctest.h>

#include "keeper/survey.hpp"
#include "unit/keeper/desk.hpp"

using namespace ddb;
using keeper::ActionQueue;

namespace {

/// A spawned task runs, from start to end, when the test says so.
struct QueuedCopies {
  static constexpr uint64_t large = 100'000'000, unlimited = uint64_t{1} << 50;

  ActionQueue::Action copy(char name, uint64_t from, uint64_t to, uint64_t bytes, uint64_t rank = 0) {
    return {{{NodeId{from}, NodeId{to}}, bytes, rank}, [] {}, [this, name] { begun += name; }};
  }
  void end_one() {
    REQUIRE(!tasks.empty());
    tasks.front()();
    tasks.pop_front();
  }
  Duration end_all() {
    const Instant start = desk.now();
    while (!queue.idle()) end_one();
    return desk.now() - start;
  }

  test::MemoryMeta meta;
  test::Desk desk{meta, "keeper"};
  std::list<ActionQueue::Task> tasks;
  ActionQueue queue{desk, [this](ActionQueue::Task task) { tasks.push_back(std::move(task)); }, ActionQueue::copies_max};
  std::string begun;
};

/// Whenever one caller of its survey pauses, the next one looks.
struct CrowdedSurvey final : test::Desk {
  using Desk::Desk;

  Result<void> pause(Duration length) override { return callers > 0 ? survey.look({RangeId{callers--}}) : Desk::pause(length); }
  std::vector<Result<proto::AdminReply>> ask(const std::vector<proto::NodeInfo>&, const proto::AdminRequest& request,
                                             Duration) override {
    named.push_back(std::get<proto::NodeStatusRequest>(request).ranges.size());
    return {};
  }

  keeper::Survey survey{*this};
  uint64_t callers = 0;
  std::vector<size_t> named;  // ranges in each request
};

}  // namespace

TEST_CASE_FIXTURE(QueuedCopies, "U22: the most urgent copy of the latest plan begins when one ends") {
  queue.replace({copy('c', 1, 2, large, 3), copy('a', 1, 2, large, 2), copy('b', 1, 2, large, 2)}, unlimited);
  CHECK(begun == "ab");
  queue.replace({copy('e', 1, 2, large, 3), copy('d', 1, 2, large, 1)}, unlimited);
  CHECK(begun == "ab");
  end_one();
  CHECK(begun == "abd");
  end_all();
  CHECK(begun == "abde");
}

TEST_CASE_FIXTURE(QueuedCopies, "U22: small copies do not overtake a more urgent one on its nodes") {
  queue.replace({copy('a', 1, 2, 0), copy('b', 1, 2, 0), copy('c', 1, 3, large), copy('d', 4, 3, 0, 1), copy('e', 5, 6, 0, 1)},
                unlimited);
  CHECK(begun == "abe");
  end_all();
  CHECK(begun == "abecd");
}

TEST_CASE_FIXTURE(QueuedCopies, "U22: any number of empty copies run many at a time, without a pause") {
  for (const size_t count : {100, 1000}) {
    begun.clear();
    queue.replace(std::list(count, copy('a', 1, 2, 0)), 1000);
    CHECK(begun.size() == 48);
    CHECK(end_all() == Duration{});
    CHECK(begun.size() == count);
  }
}

TEST_CASE_FIXTURE(QueuedCopies, "U23: each node sends and receives within the rate") {
  queue.replace({copy('a', 1, 2, large), copy('b', 3, 1, large), copy('c', 1, 4, large), copy('d', 5, 6, large)}, large / 10);
  CHECK(begun == "ad");
  CHECK(std::chrono::round<std::chrono::seconds>(end_all()).count() == 20);
  queue.replace({copy('e', 1, 2, large)}, large / 10);
  CHECK(begun == "adbc");
  queue.replace({copy('e', 1, 2, large)}, unlimited);
  CHECK(begun == "adbce");
}

TEST_CASE("U25: all that look at the same time share one request") {
  for (const size_t callers : {5, 50}) {
    test::MemoryMeta meta;
    CrowdedSurvey cluster{meta, "keeper"};
    REQUIRE(cluster.survey.look({RangeId{100}}));
    cluster.callers = callers;
    REQUIRE(cluster.survey.look({RangeId{100}}));
    CHECK(cluster.named == std::vector<size_t>{1, callers + 1});
  }
}
