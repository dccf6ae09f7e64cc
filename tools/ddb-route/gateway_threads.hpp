// The threads of a gateway beyond the first (--threads), each with a loop of its own.
#pragma once

#include <functional>
#include <latch>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include "net/loop.hpp"
#include "net/signal_stack.hpp"

namespace ddb::route {

/// A `Member` belongs to its thread, and other threads reach it only through this class. Used on the first thread.
template <class Member>
class GatewayThreads {
 public:
  explicit GatewayThreads(net::Loop& first) : first_{first} {}
  GatewayThreads(const GatewayThreads&) = delete;
  GatewayThreads& operator=(const GatewayThreads&) = delete;
  /// Waits for each `body` to return.
  ~GatewayThreads() {
    for (const auto& worker : workers_) worker->loop.post([&is_free = worker->is_free] { is_free = true; });
    for (const auto& worker : workers_)
      if (worker->thread.joinable()) worker->thread.join();
  }

  /// Once. `make` runs on this thread, and `body` on the member's.
  void start(size_t count, const std::function<std::unique_ptr<Member>(net::Loop&)>& make, std::function<void(Member&)> body) {
    while (workers_.size() < count) {
      Worker& worker = *workers_.emplace_back(std::make_unique<Worker>());
      worker.member = make(worker.loop);
    }
    for (const auto& worker : workers_) {
      worker->thread = std::thread{[this, &self = *worker, body] {
        net::SignalStack stack;
        body(*self.member);
        first_.post([ended = ended_] { ++*ended; });
        self.loop.run_until([&] { return self.is_free; });  // visit() may still come
      }};
    }
  }

  size_t size() const { return workers_.size(); }
  /// Whether every `body` has returned, and the first loop has been notified.
  bool has_ended() const { return *ended_ == workers_.size(); }

  /// Posts `what` to each member's thread, without waiting.
  void tell(const std::function<void(Member&)>& what) const {
    for (const auto& worker : workers_) worker->loop.post([&member = *worker->member, what] { what(member); });
  }

  /// Runs `each` on each member's thread, one at a time, and waits for them.
  void visit(const std::function<void(Member&)>& each) const {
    struct Meeting {
      std::latch arrived;
      std::mutex mutex{};
    };
    const std::shared_ptr<Meeting> meeting{new Meeting{std::latch{static_cast<std::ptrdiff_t>(workers_.size())}}};
    tell([meeting, &each](Member& member) {
      const std::lock_guard lock{meeting->mutex};
      each(member);
      meeting->arrived.count_down();
    });
    meeting->arrived.wait();
  }

 private:
  struct Worker {
    net::Loop loop;
    std::unique_ptr<Member> member;
    bool is_free = false;
    std::thread thread;
  };

  net::Loop& first_;
  std::vector<std::unique_ptr<Worker>> workers_;
  const std::shared_ptr<size_t> ended_ = std::make_shared<size_t>(0);  // the first loop may outlive this
};

}  // namespace ddb::route
