#include "net/loop.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <csignal>
#include <doctest/doctest.h>
#include <optional>
#include <thread>

#include "loopback.hpp"

using namespace ddb;
using namespace ddb::net;

TEST_CASE("tasks run in order, from any thread, until the loop is stopped") {
  Loop loop;
  std::string order;
  loop.post([&] { order += 'a'; });
  std::thread other{[&] {
    loop.post([&] { order += 'b'; });
    loop.post([&] { loop.stop(); });
  }};
  loop.run();
  other.join();
  CHECK(order == "ab");
  CHECK(loop.stopped());
}

TEST_CASE("a task of the loop's own thread does not overtake one of another thread") {
  Loop loop;
  std::string order;
  loop.post([&] {
    loop.post([&] { order += 'a'; });
    std::thread{[&] { loop.post([&] { order += 'b'; }); }}.join();
    loop.post([&] { order += 'c'; });
  });
  run_until(loop, [&] { return order.size() == 3; });
  CHECK(order == "abc");
}

TEST_CASE("two loops that post to each other and to themselves lose no task") {
  Loop one, two;
  int left = 20'000;
  std::function<void(Loop&, Loop&)> pass = [&](Loop& here, Loop& there) {
    if (--left == 0) return here.stop(), there.stop();
    there.post([&] { pass(there, here); });
    here.post([&] { here.post([] {}); });
  };
  std::thread other{[&] { two.run(); }};
  Timer limit{one};
  limit.after(std::chrono::seconds{60}, [&] { one.stop(), two.stop(); });
  one.post([&] { pass(one, two); });
  one.run();
  other.join();
  CHECK(left == 0);
}

TEST_CASE("a timer fires once, not when cancelled, restarted or destroyed") {
  Loop loop;
  int fired = 0;
  Timer timer{loop};
  timer.after(Duration{100}, [&] { fired += 1; });
  CHECK(timer.pending());
  timer.after(Duration{200}, [&] { fired += 10; });
  run_until(loop, [&] { return !timer.pending(); });
  CHECK(fired == 10);
  timer.after(Duration{0}, [&] { fired += 100; });
  timer.cancel();
  std::optional<Timer> gone{loop};
  gone->after(Duration{0}, [&] { fired += 1000; });
  gone.reset();
  run_for(loop, std::chrono::milliseconds{5});
  CHECK(fired == 10);
}

TEST_CASE("a timer's task may restart or destroy it") {
  Loop loop;
  auto timer = std::make_unique<Timer>(loop);
  int fired = 0;
  timer->after(Duration{1}, [&] {
    ++fired;
    timer->after(Duration{1}, [&] {
      ++fired;
      timer.reset();
    });
  });
  run_until(loop, [&] { return fired == 2; });
}

TEST_CASE("signals become tasks, each time") {
  Loop loop;
  int caught = 0;
  loop.on_signal({SIGUSR1, SIGUSR2}, [&](int signal) { caught += signal == SIGUSR1 ? 1 : 10; });
  for (const int expected : {1, 2}) {
    std::raise(SIGUSR1);
    run_until(loop, [&] { return caught == expected; });
  }
  std::raise(SIGUSR2);
  run_until(loop, [&] { return caught == 12; });
}

TEST_CASE("spinning changes nothing but latency") {
  Loop loop;
  loop.set_spin(std::chrono::milliseconds{1});
  int fired = 0;
  Timer timer{loop};
  timer.after(std::chrono::milliseconds{3}, [&] {
    ++fired;
    loop.post([&] { loop.stop(); });
  });
  loop.run();
  CHECK(fired == 1);
}

TEST_CASE("a loop that polls runs timers and posted tasks, and stops") {
  Loop loop;
  loop.set_spin(std::chrono::seconds{5});
  int fired = 0;
  Timer timer{loop};
  std::jthread other;
  std::function<void()> again = [&] {
    if (++fired < 50) return timer.after(std::chrono::microseconds{200}, again);
    other = std::jthread{[&] { loop.post([&] { loop.stop(); }); }};
  };
  again();
  loop.run();
  CHECK(fired == 50);
  CHECK(loop.spun() > Duration::zero());
}

TEST_CASE("tasks that keep posting tasks let timers and other threads have their turn") {
  Loop loop;
  std::function<void()> again = [&] { loop.post(again); };
  again();
  bool fired = false;
  bool heard = false;
  Timer timer{loop};
  timer.after(std::chrono::milliseconds{2}, [&] { fired = true; });
  const std::jthread other{[&] { loop.post([&] { heard = true; }); }};
  run_until(loop, [&] { return fired && heard; });
}

TEST_CASE("run_until() stops between two tasks, and the rest keep their order") {
  Loop loop;
  std::string order;
  for (const char name : {'a', 'b', 'c'}) loop.post([&order, name] { order += name; });
  run_until(loop, [&] { return !order.empty(); });
  CHECK(order == "a");
  loop.post([&] { order += 'd'; });
  run_until(loop, [&] { return order.size() == 4; });
  CHECK(order == "abcd");
}

TEST_CASE("after many lone events, a task that a timer posts still waits for all that is ready, and soon any task does") {
  Loop loop;
  std::string order;
  const auto event = [&](char name) {
    boost::asio::post(loop.io(), [&order, &loop, name] {
      order += name;
      loop.post([&order] { order += '.'; });
    });
  };
  const auto settle = [&](size_t size) { loop.run_until([&] { return order.size() == size; }); };
  const auto lone_events = [&] {
    for (int i = 0; i < 40; ++i, order.clear()) event('a'), settle(2);
  };
  lone_events();
  Timer first{loop}, second{loop};
  for (Timer* timer : {&first, &second}) timer->after(Duration{0}, [&] { order += 't', loop.post([&] { order += '.'; }); });
  std::this_thread::sleep_for(std::chrono::milliseconds{1});
  settle(4);
  CHECK(std::exchange(order, {}) == "tt..");
  lone_events();
  for (int i = 0; i < 40; ++i) event('b');
  settle(80);
  CHECK(order.starts_with("b.b."));
  CHECK(order.contains(std::string(24, 'b')));
}
