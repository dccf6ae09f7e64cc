#include "txn/deadlock_probe.hpp"

#include <doctest/doctest.h>

#include <array>
#include <map>
#include <optional>
#include <random>
#include <set>

using namespace ddb;
using txn::DeadlockProbe;

namespace {

Timestamp id(uint64_t number) { return Timestamp{number}; }

/// Transactions that lock rows one after the other, and hear of each other what a leader passes on: as late as it pleases.
struct Waiters {
  struct Txn {
    DeadlockProbe circle;
    std::set<int> rows;       // that it has locked
    std::optional<int> wait;  // for this one
  };
  std::map<uint64_t, Txn> txns;
  std::map<uint64_t, std::map<int, std::vector<proto::Waiting>>> said;  // by holder, at each of its rows

  std::optional<uint64_t> holder(int row) const {
    for (const auto& [number, txn] : txns) {
      if (txn.rows.contains(row)) return number;
    }
    return std::nullopt;
  }
  /// Those that wait for each other, with this one.
  std::set<uint64_t> circle_of(uint64_t number) const {
    std::set<uint64_t> met;
    uint64_t at = number;
    while (met.insert(at).second) {
      const auto& wait = txns.at(at).wait;
      const auto next = wait ? holder(*wait) : std::nullopt;
      if (!next) return {};
      at = *next;
    }
    return at == number ? met : std::set<uint64_t>{};
  }
  void end(uint64_t number) {
    txns.erase(number);
    said.erase(number);
  }
  /// The leader of the row tells it. True: it has to end.
  bool tell(uint64_t number) {
    Txn& txn = txns.at(number);
    const auto by = holder(*txn.wait);
    if (!by) {
      txn.rows.insert(*std::exchange(txn.wait, std::nullopt));
      txn.circle.end();
      return false;
    }
    return txn.circle.told(id(number), {.blockers = {id(*by)}, .waits = said[*by][*txn.wait]});
  }
};

}  // namespace

TEST_CASE("K11: two that wait for each other: the younger ends, once its own words have come back twice") {
  DeadlockProbe older, younger;
  older.begin();
  younger.begin();
  CHECK_FALSE(older.told(id(1), {.blockers = {id(2)}}));
  CHECK_FALSE(younger.told(id(2), {.blockers = {id(1)}, .waits = older.waits()}));
  CHECK_FALSE(older.told(id(1), {.blockers = {id(2)}, .waits = younger.waits()}));
  CHECK(younger.told(id(2), {.blockers = {id(1)}, .waits = older.waits()}));
  CHECK_FALSE(older.told(id(1), {.blockers = {id(2)}, .waits = younger.waits()}));
}

TEST_CASE("K11: old words of a wait that is over end nobody") {
  DeadlockProbe older, younger;
  older.begin();
  younger.begin();
  older.told(id(1), {.blockers = {id(2)}});
  const auto old = older.waits();
  older.end();
  for (int i = 0; i < 5; ++i) CHECK_FALSE(younger.told(id(2), {.blockers = {id(1)}, .waits = old}));
  older.begin();
  older.told(id(1), {.blockers = {id(2)}, .waits = younger.waits()});
  CHECK_FALSE(younger.told(id(2), {.blockers = {id(1)}, .waits = older.waits()}));  // another wait than before
}

TEST_CASE("K11: who ends is the youngest of a circle that is there, and no circle stays") {
  size_t ended = 0;
  for (unsigned seed = 0; seed < 300; ++seed) {
    std::mt19937 random{seed};
    const auto below = [&](unsigned n) { return static_cast<unsigned>(random() % n); };
    Waiters world;
    uint64_t last = 0;
    const auto step = [&](bool starts) {
      if (starts && world.txns.size() < 6) world.txns[++last];
      if (world.txns.empty()) return;
      const auto at = std::next(world.txns.begin(), below(static_cast<unsigned>(world.txns.size())));
      const uint64_t number = at->first;
      Waiters::Txn& txn = at->second;
      if (!txn.wait) {
        if (!starts || below(6) == 0) return world.end(number);
        txn.wait = static_cast<int>(below(5));
        if (txn.rows.contains(*txn.wait)) txn.wait.reset();
        else txn.circle.begin();
        return;
      }
      if (below(3) == 0) {  // one of the rows that it has hears what it says
        if (txn.rows.empty()) return;
        const int row = *std::next(txn.rows.begin(), below(static_cast<unsigned>(txn.rows.size())));
        world.said[number][row] = txn.circle.waits();
        return;
      }
      const std::set<uint64_t> circle = world.circle_of(number);
      if (!world.tell(number)) return;
      REQUIRE_FALSE(circle.empty());
      CHECK(*circle.rbegin() == number);
      ++ended;
      world.end(number);
    };
    for (int i = 0; i < 300; ++i) step(true);
    for (int i = 0; i < 5'000 && !world.txns.empty(); ++i) step(false);
    CHECK(world.txns.empty());
  }
  CHECK(ended > 100);
}
