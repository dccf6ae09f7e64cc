#include "server/disk_fetcher.hpp"

#include <algorithm>
#include <span>
#include <utility>

namespace ddb::server {

namespace {

// At most 64 small reads are under way: 20 ms of a disk with 3000 IOPS.
constexpr size_t fetch_threads_max = 8;
constexpr size_t batch_extents_max = 8;
constexpr size_t fetch_bytes_max = 256 << 10;
constexpr size_t read_aheads_max = 64;  // with so many jobs in the queue, one that nobody waits for is dropped
constexpr Duration contention_lasts = std::chrono::seconds{1};
constexpr Duration background_rest_max = std::chrono::milliseconds{500};
constexpr Duration delivery_slice = std::chrono::milliseconds{2};
constexpr uint32_t stall_watches = 50;

}  // namespace

std::vector<BytesView> join_extents(std::vector<BytesView> extents, size_t bytes_max) {
  std::ranges::sort(extents, {}, [](BytesView extent) { return extent.data(); });
  std::vector<BytesView> pieces;
  for (auto next = extents.begin(); next != extents.end();) {
    const char* const start = next->data();
    const char* end = start;
    for (; next != extents.end() && next->data() <= end; ++next) end = std::max(end, next->data() + next->size());
    const BytesView joined{start, end};
    for (size_t at = 0; at < joined.size(); at += bytes_max) pieces.push_back(joined.substr(at, bytes_max));
  }
  return pieces;
}

DiskFetcher::~DiskFetcher() {
  *alive_ = false;
  if (lmdb::ResidencyCheck::current() == &check_) check_.close();  // damage has ended an attempt
  {
    const std::lock_guard lock{mutex_};
    is_stopping_ = true;
  }
  changed_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

std::shared_ptr<const env::Fetch> DiskFetcher::end(env::Priority priority) {
  auto fetch = check_.misses() > 0 ? std::make_shared<env::Fetch>() : nullptr;
  std::vector<BytesView> wanted = check_.close();
  if (fetch || !wanted.empty()) submit({join_extents(std::move(wanted), fetch_bytes_max), priority, fetch, net::Loop::now()});
  return fetch;
}

void DiskFetcher::submit(Job job) {
  if (job.fetch) {
    ++waiting_;
    ++waits_;
    if (!timer_.pending()) timer_.after(watch_interval, [this] { watch(); });
  }
  if (threads_.size() < fetch_threads_max) threads_.emplace_back([this] { run(); });
  const std::lock_guard lock{mutex_};
  Queue& queue = job.priority == env::Priority::foreground ? foreground_ : background_;
  if (!job.fetch && queue.size() >= read_aheads_max) return;
  for (const BytesView extent : job.extents) bytes_ += extent.size();
  queue.push_back(std::make_shared<Job>(std::move(job)));
  changed_.notify_one();
}

void DiskFetcher::run() {
  std::unique_lock lock{mutex_};
  while (!is_stopping_) {
    const Instant now = net::Loop::now();
    const bool has_background = !background_.empty() && !reads_background_;
    if (has_background && now >= background_due_) {
      reads_background_ = true;
      read_batch(background_, lock);
      reads_background_ = false;
      charge_background(net::Loop::now() - now);
    } else if (!foreground_.empty()) {
      contended_until_ = now + contention_lasts;
      read_batch(foreground_, lock);
    } else if (has_background) {
      changed_.wait_for(lock, background_due_ - now);
    } else {
      changed_.wait(lock);
    }
  }
}

/// Reads some extents of the queue's first job, which then goes to the back. Releases `lock` meanwhile.
void DiskFetcher::read_batch(Queue& queue, std::unique_lock<std::mutex>& lock) {
  const std::shared_ptr<Job> job = std::move(queue.front());
  queue.pop_front();
  const size_t first = job->taken, end = std::min(first + batch_extents_max, job->extents.size());
  for (size_t bytes = 0; job->taken < end && bytes < fetch_bytes_max; ++job->taken) bytes += job->extents[job->taken].size();
  const auto batch = std::span{job->extents}.subspan(first, job->taken - first);
  if (job->taken < job->extents.size()) queue.push_back(job);
  if (!foreground_.empty()) changed_.notify_one();

  lock.unlock();
  for (const BytesView extent : batch) lmdb::prefetch(extent);
  for (const BytesView extent : batch) lmdb::await_resident(extent);
  lock.lock();

  idle_watches_ = 0;
  job->read += batch.size();
  if (job->read < job->extents.size() || !job->fetch) return;
  done_.push_back(job);
  if (done_.size() == 1) deliver_soon();
}

void DiskFetcher::deliver_soon() {
  loop_.post([this, alive = alive_] {
    if (*alive) deliver();
  });
}

/// OV8: while clients wait for the disk, all background readers together rest as long as they read.
void DiskFetcher::charge_background(Duration took) {
  const Instant now = net::Loop::now();
  if (now < contended_until_) background_due_ = std::min(std::max(background_due_, now) + took, now + background_rest_max);
}

void DiskFetcher::rest_after(Duration took) {
  std::unique_lock lock{mutex_};
  charge_background(took);
  const Instant due = background_due_;
  lock.unlock();
  std::this_thread::sleep_for(due - net::Loop::now());
}

/// Each fetch makes its attempt run again, which may take milliseconds. So the loop gets a turn after each slice (OV5).
void DiskFetcher::deliver() {
  const Instant end = net::Loop::now() + delivery_slice;
  std::unique_lock lock{mutex_};
  do {
    done_.front()->fetch->is_done = true;
    wait_times_.add(net::Loop::now() - done_.front()->since);
    --waiting_;
    lock.unlock();
    events_.fetched();
    lock.lock();
    done_.pop_front();  // only now, so that no thread posts a second delivery meanwhile
  } while (!done_.empty() && net::Loop::now() < end);
  if (!done_.empty()) deliver_soon();
}

/// Counts its calls instead of time, so that a process that was suspended does not blame its disk.
void DiskFetcher::watch() {
  if (waiting_ == 0) return;
  timer_.after(watch_interval, [this] { watch(); });
  std::unique_lock lock{mutex_};
  const bool is_stalled = ++idle_watches_ >= stall_watches;
  lock.unlock();
  events_.waiting(is_stalled);
}

}  // namespace ddb::server
