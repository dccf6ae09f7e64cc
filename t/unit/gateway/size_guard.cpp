#include "gateway/size_guard.hpp"

#include <doctest/doctest.h>

#include <deque>

#include "sql/parse/size_limit_error.hpp"

using namespace ddb;

namespace {

constexpr uint64_t guarded_limit = 64 << 20;

struct GuardedDatabase {
  uint64_t size = 0;
  int measurements = 0, reads = 0;
  bool answers = true;
  std::function<void()> on_pause = [] {};
  std::deque<gateway::SizeGuard> gateways;

  gateway::SizeGuard& add_gateway(uint64_t limit = guarded_limit) {
    const auto measure = [this] { return ++measurements, answers ? Result<uint64_t>{size} : fail(Code::unavailable, "silent"); };
    return gateways.emplace_back(limit,
                                 gateway::SizeGuard::World{measure, [this](Duration) { return on_pause(), Result<void>{}; }});
  }
  Result<void> commit(gateway::SizeGuard& guard, uint64_t written, uint64_t growth) {
    const auto ticket = guard.admit(written, [&] { return ++reads, growth; });
    if (!ticket) return std::unexpected(ticket.error());
    size += growth;
    return {};
  }
  Result<void> insert(gateway::SizeGuard& guard, uint64_t bytes) { return commit(guard, bytes, bytes); }
};

}  // namespace

TEST_CASE_FIXTURE(GuardedDatabase, "each further gateway overshoots a size limit by a sixteenth at most (DB3)") {
  for (int i = 0; i < 4; ++i) REQUIRE(insert(add_gateway(), 1000));
  for (gateway::SizeGuard& guard : gateways) {
    while (insert(guard, 10'000)) REQUIRE(size <= guarded_limit + guarded_limit / 100 + 3 * guarded_limit / 16);
    CHECK(sql::is_size_limit_error(insert(guard, 10'000).error()));
  }
  CHECK(size >= guarded_limit);
}

TEST_CASE("filling a database takes as many measurements at ten times the limit") {
  for (const uint64_t limit : {guarded_limit, 10 * guarded_limit}) {
    GuardedDatabase database;
    for (auto& guard = database.add_gateway(limit); database.insert(guard, 10'000);) continue;
    CHECK(database.measurements <= 18);
    CHECK(database.reads == 1);
  }
}

TEST_CASE_FIXTURE(GuardedDatabase, "a full database takes what does not grow it, and uses new room at once (DB4)") {
  auto& guard = add_gateway();
  size = 2 * guarded_limit;
  CHECK(commit(guard, 0, 0));
  CHECK(measurements + reads == 0);
  CHECK(commit(guard, guarded_limit, 0));
  CHECK_FALSE(commit(guard, 1000, 1));
  size = guarded_limit / 2;
  CHECK(insert(guard, 1000));
  CHECK_FALSE(insert(guard, guarded_limit));
  CHECK(commit(guard, guarded_limit, 1000));
}

TEST_CASE_FIXTURE(GuardedDatabase, "a commit under way counts towards a size limit, and only once") {
  constexpr uint64_t half = guarded_limit / 2;
  auto& guard = add_gateway();
  auto ticket = guard.admit(half, [&] { return half; }).value();
  CHECK_FALSE(insert(guard, half + half / 2));
  size += half;
  on_pause = [&, pauses = 0]() mutable {
    if (++pauses == 2) ticket.reset();
  };
  CHECK(insert(guard, half));
}

TEST_CASE_FIXTURE(GuardedDatabase, "without measurements a size limit counts what is written") {
  auto& guard = add_gateway();
  REQUIRE(insert(guard, guarded_limit / 2));
  answers = false;
  CHECK(insert(guard, guarded_limit / 3));
  CHECK(insert(guard, guarded_limit / 3).error().code == Code::unavailable);
}
