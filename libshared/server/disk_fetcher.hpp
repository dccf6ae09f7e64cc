// Threads that read from the disk what a store's loop has missed (OV6, OV8).
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include "lmdb/residency.hpp"
#include "net/loop.hpp"
#include "net/metrics.hpp"

namespace ddb::server {

/// Sorts extents of a map, joins those that touch, and cuts them into pieces of at most `bytes_max`.
std::vector<BytesView> join_extents(std::vector<BytesView> extents, size_t bytes_max);

/// Fetches take turns in small batches, so the disk's queue stays short, and a read by key does not wait behind a scan. Threads
/// start when they are needed. For the loop's thread, except rest_after().
class DiskFetcher final : public env::Fetcher {
 public:
  static constexpr Duration watch_interval = std::chrono::milliseconds{100};

  /// Called from the loop.
  struct Events {
    std::function<void()> fetched;
    /// Once in each watch_interval while a fetch is under way. `is_stalled`: no read has ended for seconds.
    std::function<void(bool is_stalled)> waiting;
  };

  DiskFetcher(net::Loop& loop, Events events) : loop_{loop}, events_{std::move(events)}, timer_{loop} {}
  ~DiskFetcher() override;

  void begin(uint32_t misses_max) override { check_.open(misses_max); }
  uint32_t misses() const override { return check_.misses(); }
  std::shared_ptr<const env::Fetch> end(env::Priority priority) override;

  /// OV8, for a background thread that has read by itself for the time `took`: sleeps until it may read again.
  void rest_after(Duration took);

  size_t waiting() const { return waiting_; }  // attempts whose fetch is under way
  uint64_t waits() const { return waits_; }    // attempts that have missed
  uint64_t bytes() const { return bytes_; }    // asked of the disk
  const net::Histogram& wait_times() const { return wait_times_; }

 private:
  struct Job {
    std::vector<BytesView> extents;
    env::Priority priority;
    std::shared_ptr<env::Fetch> fetch;  // null: it only reads ahead
    Instant since;
    size_t taken = 0;  // extents that threads have begun
    size_t read = 0;   // and ended
  };
  using Queue = std::deque<std::shared_ptr<Job>>;

  void submit(Job job);
  void run();
  void read_batch(Queue& queue, std::unique_lock<std::mutex>& lock);
  void charge_background(Duration took);
  void deliver_soon();
  void deliver();
  void watch();

  net::Loop& loop_;
  const Events events_;
  net::Timer timer_;
  lmdb::ResidencyCheck check_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  std::vector<std::thread> threads_;
  size_t waiting_ = 0;
  uint64_t waits_ = 0;
  uint64_t bytes_ = 0;
  net::Histogram wait_times_;

  std::mutex mutex_;  // for all below, and for the counts of jobs
  std::condition_variable changed_;
  Queue foreground_;
  Queue background_;
  Queue done_;                     // until the loop has heard of them
  bool reads_background_ = false;  // one thread at most does
  Instant contended_until_{};      // clients have lately waited for the disk
  Instant background_due_{};
  uint32_t idle_watches_ = 0;  // since a batch has ended
  bool is_stopping_ = false;
};

}  // namespace ddb::server
