#include "range/row_locks.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <random>

using namespace ddb;
using namespace ddb::range;
using env::LockMode;
using replica::ConnectionId;
using Ids = std::vector<RowLocks::TaskId>;
using Answer = RowLocks::Answer;

namespace {

const Instant start{std::chrono::hours{1}};

struct Rows {
  RowLocks locks;
  Instant now = start;

  explicit Rows(const RowLockOptions& options = {}) : locks{options} {}

  /// Task number = transaction id, and connection too, unless given.
  Answer lock(const Bytes& key, uint64_t id, LockMode mode = LockMode::no_key_update, uint64_t task = 0) {
    return locks.lock(key, {.id = Timestamp{id}, .mode = mode, .number = 1, .from = ConnectionId{id}}, task == 0 ? id : task,
                      now);
  }
  Answer lock_in_doubt(const Bytes& key, uint64_t id) {
    return locks.lock(key, {.id = Timestamp{id}, .mode = LockMode::update, .in_doubt = true, .from = ConnectionId{id}}, id, now);
  }
  RowLocks::Changes leave(uint64_t id) { return locks.leave(Timestamp{id}, now); }
  RowLocks::Changes after(int milliseconds) {
    now += std::chrono::milliseconds{milliseconds};
    return locks.expire(now);
  }
};

std::vector<Timestamp> transactions(std::initializer_list<uint64_t> numbers) {
  std::vector<Timestamp> out;
  for (const uint64_t number : numbers) out.push_back(Timestamp{number});
  return out;
}

bool excludes(LockMode one, LockMode other) {
  constexpr bool table[4][4] = {
      {false, false, false, true}, {false, false, true, true}, {false, true, true, true}, {true, true, true, true}};
  return table[static_cast<int>(one) - 1][static_cast<int>(other) - 1];
}

}  // namespace

TEST_CASE("K5: the four modes exclude each other as PostgreSQL's do") {
  for (int one = 1; one <= 4; ++one) {
    for (int other = 1; other <= 4; ++other) {
      Rows rows;
      CHECK(rows.lock("a", 1, LockMode{static_cast<uint8_t>(one)}) == Answer::locked);
      const bool waits = rows.lock("a", 2, LockMode{static_cast<uint8_t>(other)}) == Answer::waits;
      CHECK(waits == excludes(LockMode{static_cast<uint8_t>(one)}, LockMode{static_cast<uint8_t>(other)}));
    }
  }
}

TEST_CASE("K9: rows are locked in order of arrival, each by itself, until the transaction ends") {
  Rows rows;
  CHECK(rows.lock("a", 1) == Answer::locked);
  CHECK(rows.lock("a", 3) == Answer::waits);
  CHECK(rows.lock("a", 2) == Answer::waits);
  CHECK(rows.lock("b", 3) == Answer::locked);
  CHECK(rows.lock("a", 1) == Answer::locked);  // it has it
  CHECK(rows.after(999).granted.empty());
  CHECK(rows.leave(1).granted == Ids{3});
  CHECK(rows.leave(1).granted.empty());
  CHECK(rows.leave(3).granted == Ids{2});
  CHECK(rows.lock("b", 4) == Answer::locked);  // leaving is from all rows
  rows.leave(2);
  rows.leave(4);
  CHECK(rows.locks.empty());
}

TEST_CASE("K9: a holder who wants more goes before those who wait, and who fits need not wait behind them") {
  Rows rows;
  CHECK(rows.lock("a", 1, LockMode::key_share) == Answer::locked);
  CHECK(rows.lock("a", 2, LockMode::key_share) == Answer::locked);
  CHECK(rows.lock("a", 3, LockMode::update) == Answer::waits);
  CHECK(rows.lock("a", 4, LockMode::key_share) == Answer::locked);
  CHECK(rows.lock("a", 1, LockMode::update) == Answer::waits);
  CHECK(rows.leave(2).granted.empty());
  CHECK(rows.leave(4).granted == Ids{1});
  CHECK(rows.lock("a", 5, LockMode::key_share) == Answer::waits);
  CHECK(rows.leave(1).granted == Ids{3});
  CHECK(rows.leave(3).granted == Ids{5});
}

TEST_CASE("K9: a holder who wants more goes before an earlier request that its own lock would let through") {
  Rows rows;
  CHECK(rows.lock("a", 1, LockMode::key_share) == Answer::locked);
  CHECK(rows.lock("a", 2, LockMode::no_key_update) == Answer::locked);
  CHECK(rows.lock("a", 3, LockMode::no_key_update) == Answer::waits);
  CHECK(rows.lock("a", 1, LockMode::no_key_update) == Answer::waits);
  CHECK(rows.leave(2).granted == Ids{1});
  CHECK(rows.leave(1).granted == Ids{3});
}

TEST_CASE("K5: who does not want to wait hears at once that the row is busy, and leaves no trace") {
  Rows rows;
  rows.lock("a", 1);
  CHECK(rows.locks.lock("a", {.id = Timestamp{2}, .mode = LockMode::update, .from = {}}, 0, rows.now) == Answer::busy);
  rows.leave(1);
  CHECK(rows.locks.empty());
}

TEST_CASE("K10: who is silent loses his locks, who says that he lives keeps them") {
  Rows rows;
  rows.lock("a", 1);
  rows.lock("b", 2);
  rows.after(9'000);
  rows.locks.keep(Timestamp{1}, {}, rows.now);
  rows.after(500);
  rows.lock("a", 3);
  rows.lock("b", 4);
  CHECK(rows.after(500).granted == Ids{4});
  rows.after(8'200);
  rows.lock("a", 3);
  CHECK(rows.after(800).granted == Ids{3});
}

TEST_CASE("K10: an older program's locks last for a moment, and not longer for being asked for again") {
  Rows rows;
  CHECK(rows.lock("a", 1, LockMode::none) == Answer::locked);
  rows.lock("a", 2);
  CHECK(rows.after(400).granted.empty());
  CHECK(rows.lock("a", 1, LockMode::none) == Answer::locked);
  rows.locks.keep(Timestamp{1}, {}, rows.now);
  CHECK(rows.after(100).granted == Ids{2});
  CHECK(rows.locks.leave_courtesy(Timestamp{2}, rows.now).granted.empty());
  CHECK_FALSE(rows.locks.empty());
}

TEST_CASE("K10: a late word of leaving spares what was locked since") {
  Rows rows;
  rows.locks.lock("a", {.id = Timestamp{1}, .mode = LockMode::update, .number = 7, .from = {}}, 1, rows.now);
  rows.locks.leave(Timestamp{1}, "a", 6, rows.now);
  CHECK_FALSE(rows.locks.empty());
  rows.locks.leave(Timestamp{1}, "a", 7, rows.now);
  CHECK(rows.locks.empty());
}

TEST_CASE("K11: who waits hears for whom, soon if others may wait for it, and keeps its place for a while") {
  Rows rows;
  rows.lock("a", 1);
  rows.lock("b", 2);
  CHECK(rows.lock_in_doubt("a", 2) == Answer::waits);
  CHECK(rows.lock("a", 3) == Answer::waits);
  CHECK(rows.after(199).told.empty());
  CHECK(rows.after(1).told == Ids{2});
  const auto way = rows.locks.way("a", Timestamp{2}, LockMode::update);
  REQUIRE(way);
  CHECK(way->blockers == transactions({1}));
  CHECK(way->waits.empty());
  CHECK(rows.after(800).told == Ids{3});
  CHECK(rows.lock_in_doubt("a", 2) == Answer::waits);
  SUBCASE("and hears at once if those wait, too") {
    rows.lock_in_doubt("b", 1);
    const std::vector<proto::Waiting> waits{{.id = Timestamp{1}, .wait = 1, .round = 1, .blockers = transactions({2})}};
    rows.locks.keep(Timestamp{1}, waits, rows.now);
    CHECK(rows.after(0).told == Ids{2});
    CHECK(rows.locks.way("a", Timestamp{2}, LockMode::update)->waits == waits);
  }
  SUBCASE("who does not come back loses it") {
    rows.after(1'999);
    CHECK(rows.after(1).gone.empty());
    CHECK(rows.lock("a", 4) == Answer::waits);
    rows.leave(2);
    CHECK(rows.leave(1).granted == Ids{4});
  }
}

TEST_CASE("K11: one whose turn comes while it is told has some time to come back") {
  Rows rows;
  rows.lock("a", 1);
  rows.lock("a", 2);
  CHECK(rows.after(1'000).told == Ids{2});
  CHECK(rows.leave(1).granted.empty());
  rows.lock("a", 3);
  SUBCASE("it comes") {
    CHECK(rows.lock("a", 2) == Answer::locked);
    CHECK(rows.after(2'000).granted.empty());
  }
  SUBCASE("it does not") { CHECK(rows.after(2'000).granted == Ids{3}); }
}

TEST_CASE("K10: a connection that breaks takes its places with it") {
  Rows rows;
  for (const uint64_t id : {1, 2, 3}) rows.lock("a", id);
  CHECK(rows.locks.closed(ConnectionId{2}, rows.now).gone == Ids{2});
  CHECK(rows.locks.closed(ConnectionId{1}, rows.now).granted == Ids{3});
}

TEST_CASE("K12: another leader's locks are taken over, and a range that shrinks forgets those beyond") {
  Rows rows;
  rows.lock("a", 1);
  rows.lock("b", 1, LockMode::share);
  rows.lock("b", 2);
  const auto told = rows.locks.list({"a", ""}, 10, rows.now);
  REQUIRE(told.size() == 3);
  CHECK(told[2].id == Timestamp{2});
  CHECK_FALSE(told[2].granted);
  CHECK(rows.locks.list({"a", ""}, 2, rows.now).size() == 2);
  Rows next;
  next.locks.adopt(told, next.now);
  CHECK(next.lock("a", 3) == Answer::waits);
  CHECK(next.lock("b", 4, LockMode::share) == Answer::locked);
  CHECK(rows.locks.shrink({"", "b"}) == Ids{2});
  CHECK(rows.lock("b", 5) == Answer::locked);
  CHECK(rows.lock("a", 5) == Answer::waits);
  CHECK(rows.locks.clear() == Ids{5});
  CHECK(rows.locks.empty());
}

TEST_CASE("bounded: a long queue is full, and beyond so many locks a free row is not locked") {
  Rows rows{{.waiters_max = 3, .places_max = 4}};
  for (const uint64_t id : {1, 2, 3}) CHECK(rows.lock("a", id) != Answer::full);
  CHECK(rows.lock("a", 4) == Answer::full);
  CHECK(rows.lock("a", 3) == Answer::waits);  // asks again
  CHECK(rows.lock("b", 4) == Answer::locked);
  CHECK(rows.lock("c", 5) == Answer::locked);
  CHECK(rows.lock("c", 6) == Answer::locked);
}

TEST_CASE("K5, K9: whatever happens, no two exclude each other, and nobody waits for nothing") {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random{seed};
    const auto below = [&](unsigned n) { return static_cast<unsigned>(random() % n); };
    Rows rows;
    uint64_t task = 0;
    std::set<uint64_t> waiting;  // tasks
    const auto hear = [&](const RowLocks::Changes& changes) {
      for (const auto* those : {&changes.granted, &changes.told, &changes.gone}) {
        for (const uint64_t one : *those) CHECK(waiting.erase(one) == 1);
      }
    };
    for (int step = 0; step < 150; ++step) {
      const Bytes key{static_cast<char>('a' + below(3))};
      const uint64_t id = 1 + below(6);
      switch (below(8)) {
        case 0: hear(rows.leave(id)); break;
        case 1: hear(rows.after(static_cast<int>(below(1'200)))); break;
        case 2: hear(rows.locks.leave(Timestamp{id}, key, 0, rows.now)); break;
        case 3: rows.locks.keep(Timestamp{id}, {}, rows.now); break;
        default: {
          const auto mode = LockMode{static_cast<uint8_t>(1 + below(4))};
          if (rows.lock(key, id, mode, ++task) == Answer::waits) waiting.insert(task);
        }
      }
      const auto all = rows.locks.list({"", ""}, 1'000, rows.now);
      for (const auto& one : all) {
        const bool held_up = std::ranges::any_of(all, [&](const auto& other) {
          return other.key == one.key && other.id != one.id && other.granted && excludes(one.mode, other.mode);
        });
        CHECK(one.granted != held_up);
      }
    }
    for (const uint64_t one : rows.locks.clear()) CHECK(waiting.erase(one) == 1);
    CHECK(waiting.empty());
  }
}

TEST_CASE("bounded: ten thousand wait for one row and get it in order, beside a million locks") {
  range::RowLocks locks{{}};
  const auto wish = [](uint64_t id) {
    return range::RowLocks::Wish{.id = Timestamp{id}, .mode = env::LockMode::update, .from = {}};
  };
  using Answer = range::RowLocks::Answer;
  constexpr uint64_t crowd = 10'000;
  size_t waiting = 0;
  for (uint64_t id = 1; id <= crowd; ++id) waiting += locks.lock("hot", wish(id), id, {}) == Answer::waits ? 1 : 0;
  CHECK(waiting == crowd - 1);
  CHECK(locks.waiters() == waiting);
  CHECK(locks.lock("hot", wish(crowd + 1), crowd + 1, {}) == Answer::full);
  for (uint64_t i = 0; i < 1'000'000; ++i) (void)locks.lock(std::to_string(i), wish(2 * crowd + i / 1000), 0, {});
  CHECK(locks.lock("1", wish(crowd + 1), 0, {}) == Answer::busy);
  CHECK(locks.lock("999999", wish(crowd + 1), 0, {}) == Answer::locked);  // beyond the limit nobody has it
  size_t in_order = 0;
  for (uint64_t id = 1; id < crowd; ++id) in_order += locks.leave(Timestamp{id}, {}).granted == std::vector{id + 1} ? 1 : 0;
  CHECK(in_order == crowd - 1);
  CHECK(locks.waiters() == 0);
}

TEST_CASE("K20: the ranges of a store share the memory for locks, and small transactions get theirs all the same") {
  RowLockOptions options;
  options.memory->set_limit(1 << 20);
  Rows one{options}, other{options};
  for (Rows* rows : {&one, &other}) {
    for (int key = 0; key < 10'000; ++key) REQUIRE(rows->lock(std::to_string(key), 1) == Answer::locked);
  }
  CHECK(options.memory->used() < options.memory->capacity() * 5 / 4);
  CHECK(one.lock("1000", 2) == Answer::waits);
  CHECK(other.lock("1000", 2) == Answer::locked);
  CHECK(other.lock("1000", 3) == Answer::waits);
  CHECK(other.lock("1000", 1) == Answer::waits);
  for (const uint64_t id : {1, 2, 3}) other.leave(id);
  one.locks.clear();
  CHECK(options.memory->used() == 0);
}
