#include "pg/catalog/table_locks.hpp"

#include <doctest/doctest.h>

#include <array>
#include <chrono>

#include "env/random.hpp"
#include "unit/sql/memory_meta.hpp"
#include "unit/support/setting.hpp"

using namespace ddb;
using namespace ddb::pg;
using Outcome = TableLocks::Outcome;

namespace {

/// Gateways that the store knows; `during` runs while somebody waits.
struct LockRooms {
  explicit LockRooms(std::initializer_list<std::string> gateways) {
    for (const std::string& name : gateways) {
      leases.push_back(*meta.grant(10'000));
      REQUIRE(meta.txn({}, {{.key = "gateway/" + name, .value = "1", .end = {}, .lease = leases.back()}}));
    }
  }
  LockContext at(std::string gateway) {
    return {&meta, [gateway] { return gateway; },
            [this](Duration time) {
              waited += time;
              if (during) during();
            }};
  }

  test::MemoryMeta meta;
  std::vector<LeaseId> leases;
  std::function<void()> during;
  Duration waited{};
};

const bool goes_on = false;

Outcome try_lock(TableLocks& who, uint64_t table, LockMode mode) {
  const std::array wanted{TableLock{table, mode}};
  const auto answer = who.take(wanted, Duration::zero(), goes_on);
  REQUIRE(answer);
  return answer->outcome;
}

}  // namespace

TEST_CASE("modes exclude each other as in PostgreSQL's table") {
  // Its documentation, 13.3.1, table 13.2: a row for each mode.
  constexpr std::array<std::string_view, 8> table{".......X", "......XX", "....XXXX", "...XXXXX",
                                                  "..XX.XXX", "..XXXXXX", ".XXXXXXX", "XXXXXXXX"};
  for (uint8_t one = 0; one < 8; ++one)
    for (uint8_t other = 0; other < 8; ++other) CHECK(exclude(LockMode{one}, LockMode{other}) == (table[one][other] == 'X'));
}

TEST_CASE("TL1: sessions of all gateways keep each other out until they end") {
  LockRooms rooms{"a", "b"};
  TableLocks one{rooms.at("a"), 1};
  TableLocks two{rooms.at("a"), 2};
  TableLocks far{rooms.at("b"), 1};
  CHECK(try_lock(one, 7, LockMode::share) == Outcome::taken);
  CHECK(try_lock(one, 7, LockMode::share) == Outcome::taken);
  CHECK(try_lock(far, 7, LockMode::share) == Outcome::taken);
  CHECK(try_lock(two, 7, LockMode::row_exclusive) == Outcome::busy);
  CHECK(try_lock(two, 8, LockMode::row_exclusive) == Outcome::taken);
  CHECK(try_lock(one, 7, LockMode::exclusive) == Outcome::busy);
  REQUIRE(far.end_transaction());
  CHECK(try_lock(one, 7, LockMode::exclusive) == Outcome::taken);
  CHECK(try_lock(far, 7, LockMode::access_share) == Outcome::taken);
  REQUIRE(rooms.meta.revoke(rooms.leases[0]));  // the gateway is gone
  CHECK(try_lock(far, 7, LockMode::access_exclusive) == Outcome::taken);
}

TEST_CASE("who waits gets it as soon as the other ends, or gives up in time") {
  LockRooms rooms{"a"};
  TableLocks one{rooms.at("a"), 1};
  TableLocks two{rooms.at("a"), 2};
  const std::array wanted{TableLock{8, LockMode::share}, TableLock{7, LockMode::exclusive}};
  REQUIRE(try_lock(one, 7, LockMode::exclusive) == Outcome::taken);
  const auto late = two.take(wanted, std::chrono::milliseconds{300}, goes_on);
  REQUIRE(late);
  CHECK(late->outcome == Outcome::busy);
  CHECK(late->at == 1);
  CHECK(rooms.waited == std::chrono::milliseconds{300});
  bool interrupted = false;
  rooms.during = [&] { interrupted = true; };
  CHECK(two.take(wanted, {}, interrupted)->outcome == Outcome::interrupted);
  rooms.during = [&] { REQUIRE(one.end_transaction()); };
  CHECK(two.take(wanted, {}, goes_on)->outcome == Outcome::taken);
  CHECK(try_lock(one, 8, LockMode::row_exclusive) == Outcome::busy);
}

TEST_CASE("TL2: the last of a circle is told of it") {
  LockRooms rooms{"a"};
  TableLocks one{rooms.at("a"), 1};
  TableLocks two{rooms.at("a"), 2};
  REQUIRE(try_lock(one, 1, LockMode::access_exclusive) == Outcome::taken);
  REQUIRE(try_lock(two, 2, LockMode::access_exclusive) == Outcome::taken);
  const std::array second{TableLock{2, LockMode::access_exclusive}};
  const std::array first{TableLock{1, LockMode::access_exclusive}};
  int told = 0;
  rooms.during = [&] {
    if (told++ > 0) return;
    CHECK(two.take(first, {}, goes_on)->outcome == Outcome::deadlock);
    REQUIRE(two.end_transaction());
  };
  CHECK(one.take(second, {}, goes_on)->outcome == Outcome::taken);
  CHECK(told == 1);
}

TEST_CASE("TL3: who comes later waits behind who waits, unless that one waits for him") {
  LockRooms rooms{"a"};
  TableLocks reader{rooms.at("a"), 1};
  TableLocks writer{rooms.at("a"), 2};
  TableLocks late{rooms.at("a"), 3};
  REQUIRE(try_lock(reader, 1, LockMode::share) == Outcome::taken);
  const std::array wanted{TableLock{1, LockMode::exclusive}};
  bool asked = false;
  rooms.during = [&] {
    if (std::exchange(asked, true)) return;
    CHECK(try_lock(late, 1, LockMode::share) == Outcome::busy);
    CHECK(try_lock(late, 1, LockMode::access_share) == Outcome::taken);
    CHECK(try_lock(reader, 1, LockMode::row_share) == Outcome::taken);
    REQUIRE(reader.end_transaction());
  };
  CHECK(writer.take(wanted, {}, goes_on)->outcome == Outcome::taken);
}

TEST_CASE("savepoints give back what came behind them") {
  LockRooms rooms{"a"};
  TableLocks one{rooms.at("a"), 1};
  TableLocks two{rooms.at("a"), 2};
  const auto free = [&](uint64_t table) {
    const bool taken = try_lock(two, table, LockMode::exclusive) == Outcome::taken;
    REQUIRE(two.end_transaction());
    return taken;
  };
  REQUIRE(try_lock(one, 1, LockMode::exclusive) == Outcome::taken);
  const size_t mark = one.mark();
  REQUIRE(try_lock(one, 2, LockMode::exclusive) == Outcome::taken);
  REQUIRE(try_lock(one, 3, LockMode::exclusive) == Outcome::taken);
  CHECK(!free(3));
  REQUIRE(one.unlock_since(mark));
  CHECK(!free(1));
  CHECK(free(2));
  REQUIRE(try_lock(one, 3, LockMode::exclusive) == Outcome::taken);
  REQUIRE(one.unlock_since(mark));
  CHECK(free(3));
  CHECK(!free(1));
  REQUIRE(one.end_transaction());
  CHECK(free(1));
}

TEST_CASE("TL1: whatever sessions ask for, none has what excludes another's") {
  for (uint64_t seed = 1; seed <= test::setting("DDB_SEEDS", 60); ++seed) {
    CAPTURE(seed);
    Random random{seed};
    LockRooms rooms{"a"};
    constexpr size_t sessions = 4;
    std::vector<TableLocks> all;
    std::array<std::vector<TableLock>, sessions> has;
    std::array<bool, sessions> waits{};
    for (uint32_t i = 0; i < sessions; ++i) all.emplace_back(rooms.at("a"), i);
    const auto step = [&] {
      const size_t who = random.below(sessions);
      if (waits[who]) return;
      if (random.one_in(3)) {
        REQUIRE(all[who].end_transaction());
        return has[who].clear();
      }
      const std::array wanted{TableLock{1 + random.below(2), LockMode{static_cast<uint8_t>(random.below(8))}}};
      waits[who] = true;
      const auto answer = all[who].take(wanted, std::chrono::milliseconds{random.below(20)}, goes_on);
      waits[who] = false;
      REQUIRE(answer);
      if (answer->outcome == Outcome::taken) has[who].push_back(wanted[0]);
      for (size_t a = 0; a < sessions; ++a)
        for (size_t b = 0; b < a; ++b)
          for (const TableLock& one : has[a])
            for (const TableLock& other : has[b]) CHECK(!(one.table == other.table && exclude(one.mode, other.mode)));
    };
    rooms.during = step;
    for (int i = 0; i < 40; ++i) step();
  }
}
