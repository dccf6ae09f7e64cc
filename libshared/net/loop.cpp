#include "net/loop.hpp"

#include <sched.h>
#include <time.h>

#include <algorithm>
#include <atomic>
#include <iterator>
#include <mutex>
#include <optional>
#include <utility>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <vector>

#include "net/spinning.hpp"

/// Asio 1.74 deletes three null pointers for each event, and jemalloc takes its slow path for each. So programs get this as their unsized
/// operator delete: see --wrap in the Makefile.
extern "C" void __wrap__ZdlPv(void* block) {  // NOLINT(bugprone-reserved-identifier)
  if (block != nullptr) std::free(block);
}

namespace ddb::net {

namespace asio = boost::asio;

/// Of the loop that this thread runs: what it posts there needs no lock.
static thread_local const asio::io_context* running = nullptr;
/// Of the loop whose event runs on this thread, if the tasks that it posts are to follow at once; else null.
static thread_local const asio::io_context* hurried = nullptr;

/// Asio would look for I/O, with a system call, before each task that a task posts. So tasks have their own queue, which takes turns with Asio's.
///
/// A turn waits behind all I/O that is ready, so that its work is done in one piece. That takes a system call too, which finds nothing while
/// messages come one at a time. After `lone_turns_min` such turns in a row, only one in so many waits, and those that timers ask for.
struct Loop::Impl {
  /// Tasks that tasks post run in the same turn until it has lasted so long.
  static constexpr Duration turn_max = std::chrono::microseconds{200};
  static constexpr uint32_t lone_turns_min = 16;

  asio::io_context io{BOOST_ASIO_CONCURRENCY_HINT_UNSAFE_IO};  // one thread does I/O; any may post
  asio::executor_work_guard<asio::io_context::executor_type> work = asio::make_work_guard(io);
  std::vector<std::unique_ptr<asio::signal_set>> signals;
  std::atomic<bool> stopped = false;  // Asio takes a lock to tell
  Spinning spinning;
  Duration spun{};

  std::mutex mutex;           // for the next two
  std::vector<Task> foreign;  // posted by other threads, or while the loop does not run
  std::atomic<bool> has_foreign = false;

  std::vector<Task> posted;
  bool has_turn = false;  // or waits for it
  std::vector<Task> due;
  size_t next_due = 0;
  bool in_turn = false;
  Instant turn_ends{};
  uint32_t events = 0;      // that Asio has run since the last turn
  uint32_t lone_turns = 0;  // in a row that had one event before them
  bool turn_follows = false;  // the event that runs

  /// Tasks may own what posts as it goes.
  ~Impl() {
    due.clear();
    for (adopt(); !posted.empty(); adopt()) std::exchange(posted, {});
  }

  void post(Task&& task) {
    if (running != &io) return post_foreign(std::move(task));
    adopt();
    posted.push_back(std::move(task));
    if (std::exchange(has_turn, true)) return;
    if (hurried == &io) turn_follows = true;
    else await_turn();
  }

  void post_foreign(Task&& task) {
    std::unique_lock lock{mutex};
    foreign.push_back(std::move(task));
    if (has_foreign.exchange(true)) return;
    lock.unlock();
    asio::post(io, [this] {
      if (!has_turn) begin_turn();
    });
  }

  void adopt() {
    if (!has_foreign) return;
    const std::lock_guard lock{mutex};
    std::ranges::move(foreign, std::back_inserter(posted));
    foreign.clear();
    has_foreign = false;
  }

  void await_turn() {
    asio::post(io, [this] {
      lone_turns = events <= 1 ? lone_turns + 1 : 0;
      begin_turn();
    });
  }

  void begin_turn() {
    events = 0;
    turn_ends = now() + turn_max;
    take_posted(true);
  }

  void take_posted(bool begins) {
    due.clear();
    next_due = 0;
    adopt();
    has_turn = !posted.empty();
    in_turn = has_turn && (begins || now() < turn_ends);
    if (in_turn) due.swap(posted);
    else if (has_turn) await_turn();
  }

  void run_one() {
    if (in_turn && next_due == due.size()) take_posted(false);
    if (in_turn) return auto(std::move(due[next_due++]))();
    hurried = lone_turns > lone_turns_min && lone_turns % lone_turns_min != 0 ? &io : nullptr;
    run_event();
    hurried = nullptr;
    if (!in_turn) ++events;
    if (!std::exchange(turn_follows, false)) return;
    ++lone_turns;
    begin_turn();
  }

  void run_event() {
    if (!spinning.is_on()) return void(io.run_one());
    if (io.poll_one() > 0) return;
    const Instant since = now();
    if (const auto came = spin(since)) return spinning.waited(*came - since);
    io.run_one();
    spinning.waited(now() - since);  // with the event's own time: after a long one, waking counts for little
  }

  /// When the event came that it has run; nullopt: none has. Whoever else wants the processor gets it between two polls.
  std::optional<Instant> spin(Instant since) {
    constexpr Duration poll_max = std::chrono::microseconds{3};  // more of a round was somebody else's time
    const Instant until = since + spinning.patience(since);
    for (Instant last = since; last < until && !stopped;) {
      ::sched_yield();
      const Instant time = now();
      spun += std::min(time - last, poll_max);
      if (!spinning.yielded(time - std::exchange(last, time), time)) break;
      if (io.poll_one() > 0) return time;
    }
    return std::nullopt;
  }
};

Loop::Loop() : impl_{std::make_unique<Impl>()} {}
Loop::~Loop() = default;

Instant Loop::now() {
  timespec t{};
  clock_gettime(CLOCK_BOOTTIME, &t);
  return Instant{std::chrono::seconds{t.tv_sec} + std::chrono::microseconds{t.tv_nsec / 1000}};
}

void Loop::run() {
  run_until([] { return false; });
}

void Loop::run_until(const std::function<bool()>& done) {
  struct Restore {
    const asio::io_context* outer;
    ~Restore() { running = outer; }
  } const restore{std::exchange(running, &impl_->io)};
  while (!done() && !impl_->stopped) impl_->run_one();
}

void Loop::stop() {
  impl_->stopped = true;
  impl_->io.stop();
}

bool Loop::stopped() const { return impl_->stopped; }
void Loop::set_spin(Duration spin) { impl_->spinning = Spinning{spin}; }
Duration Loop::spun() const { return impl_->spun; }
asio::io_context& Loop::io() { return impl_->io; }

void Loop::post(Task task) { impl_->post(std::move(task)); }

namespace {

void wait_for_signal(asio::signal_set& set, std::function<void(int)> task) {
  set.async_wait([&set, task = std::move(task)](const boost::system::error_code& error, int signal) {
    if (error) return;
    task(signal);
    wait_for_signal(set, task);
  });
}

}  // namespace

void Loop::on_signal(std::initializer_list<int> signals, std::function<void(int)> task) {
  auto set = std::make_unique<asio::signal_set>(impl_->io);
  for (const int signal : signals) set->add(signal);
  wait_for_signal(*set, std::move(task));
  impl_->signals.push_back(std::move(set));
}

struct Timer::Impl {
  explicit Impl(asio::io_context& io) : timer{io} {}
  asio::steady_timer timer;
  Task task;
  uint64_t round = 0;  // tells a cancelled expiry that was already queued from the present one
};

Timer::Timer(Loop& loop) : impl_{std::make_shared<Impl>(loop.io())} {}
Timer::~Timer() {
  if (impl_) cancel();
}
Timer::Timer(Timer&&) noexcept = default;
Timer& Timer::operator=(Timer&& other) noexcept {
  if (impl_) cancel();
  impl_ = std::move(other.impl_);
  return *this;
}

void Timer::after(Duration delay, Task task) {
  impl_->task = std::move(task);
  impl_->timer.expires_after(delay);
  impl_->timer.async_wait([impl = impl_, round = ++impl_->round](const boost::system::error_code&) {
    if (round != impl->round) return;
    auto due = std::exchange(impl->task, nullptr);
    hurried = nullptr;  // what has timed out may have its answer among the I/O that is ready
    if (due) due();
  });
}

void Timer::cancel() {
  ++impl_->round;
  impl_->task = nullptr;
  impl_->timer.cancel();
}

bool Timer::pending() const { return impl_->task != nullptr; }

}  // namespace ddb::net
