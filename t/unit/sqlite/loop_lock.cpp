// Threads on one loop: one at a time, none forgotten.
#include "sqlite/loop_lock.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <thread>

#include "net/loop.hpp"

using namespace ddb;
using namespace ddb::sqlite;

namespace {

/// Waits for the loop, as a request does.
void wait(LoopLock& loop_lock, net::Loop& loop, Duration time) {
  const auto parking = std::make_shared<client::Scheduler::Parking>();
  net::Timer timer{loop};
  timer.after(time, [parking] { parking->wake(); });
  CHECK(loop_lock.park(parking));
}

}  // namespace

TEST_CASE("a thread without others runs the loop itself") {
  net::Loop loop;
  LoopLock loop_lock{loop};
  const LoopGuard has{loop_lock};
  wait(loop_lock, loop, std::chrono::milliseconds{1});
}

TEST_CASE("one thread at a time has the turn, and all get their answers") {
  constexpr int threads = 8, rounds = 50;
  net::Loop loop;
  LoopLock loop_lock{loop};
  std::thread keeper{[&] { loop_lock.look_after(); }};
  int inside = 0;
  uint64_t done = 0;
  std::vector<std::thread> all;
  for (int i = 0; i < threads; ++i) {
    all.emplace_back([&, i] {
      for (int round = 0; round < rounds; ++round) {
        const LoopGuard has{loop_lock};
        CHECK(++inside == 1);
        --inside;
        wait(loop_lock, loop, std::chrono::microseconds{(i * 37 + round) % 200});
        CHECK(++inside == 1);
        if (round % 5 == 0) {  // a function of the program
          --inside;
          const LoopUnlock lends{loop_lock};
          std::this_thread::yield();
          // The others go on meanwhile.
        } else {
          --inside;
        }
        ++done;
      }
    });
  }
  for (auto& one : all) one.join();
  CHECK(done == threads * rounds);
  loop_lock.stop();
  loop.post([] {});
  keeper.join();
}

TEST_CASE("the loop goes on while no thread calls") {
  net::Loop loop;
  LoopLock loop_lock{loop};
  std::atomic<bool> renewed = false;
  net::Timer timer{loop};
  timer.after(std::chrono::milliseconds{30}, [&] { renewed = true; });
  std::thread keeper{[&] { loop_lock.look_after(); }};
  for (int i = 0; i < 60'000 && !renewed; ++i) std::this_thread::sleep_for(std::chrono::milliseconds{1});
  CHECK(renewed);
  loop_lock.stop();
  loop.post([] {});
  keeper.join();
}

TEST_CASE("nobody waits once the program ends") {
  net::Loop loop;
  LoopLock loop_lock{loop};
  const LoopGuard has{loop_lock};
  loop_lock.stop();
  CHECK(!loop_lock.park(std::make_shared<client::Scheduler::Parking>()));
}
