#include "server/store_host.hpp"

#include <jemalloc/jemalloc.h>
#include <time.h>
#include <unistd.h>

#include <chrono>

#include "codec/checked.hpp"
#include "net/process_usage.hpp"
#include "oracle/record.hpp"
#include "replica/flow_control.hpp"

namespace ddb::server {

namespace {

constexpr Duration maintain_interval = std::chrono::seconds{1};
constexpr Duration maintain_interval_idle = std::chrono::seconds{5};  // nothing written, and space left
/// So many bytes of log, and room is looked for at once: what is reserved (A7) lasts longer than that.
constexpr size_t maintain_bytes = 4 << 20;
constexpr Duration cover_after = std::chrono::milliseconds{50};  // of an idle log (W2)
constexpr Duration work_interval = std::chrono::milliseconds{5};
constexpr Duration stop_poll = std::chrono::milliseconds{20};
constexpr Duration space_retry = std::chrono::milliseconds{500};
constexpr Duration rest_max = std::chrono::milliseconds{200};  // between two slices of a flush
constexpr Duration calm = std::chrono::seconds{1};             // after the last flush
constexpr Duration tight_flush_interval =
    std::chrono::seconds{1};  // on a full disk: flushes free the log, and what was collected

#pragma weak mallctl  // sanitizers bring an allocator of their own

/// What a busy time has needed lies free in the allocator's heaps, between what is in use.
void give_memory_back() {
  if (::mallctl == nullptr) return;
  const std::string all = "arena." + std::to_string(MALLCTL_ARENAS_ALL) + ".purge";
  ::mallctl(all.c_str(), nullptr, nullptr, nullptr, 0);
}

/// The allocator keeps freed memory for ten seconds, in which the kernel would have little left for its cache of files.
void give_memory_back_if_short() {
  if (net::process_usage().anonymous_bytes > MemoryBudget::of_process().capacity()) give_memory_back();
}

/// Lowers the priority of the calling thread, because clients seldom wait for a flush. It still gets a quarter of a contended processor.
void give_way() {
  constexpr int niceness = 5;
  (void)!::nice(niceness);  // of the thread, on Linux
}

/// What was left undone because the disk was full is tried again until it fits (W4), or nobody waits any more; `full` is told meanwhile.
class Patience {
 public:
  Patience(const std::atomic<bool>& ending, std::function<void()> full) : ending_{ending}, full_{std::move(full)} {}

  /// False: it is over.
  bool wait() {
    full_();
    for (Duration waited{}; waited < space_retry && !ending_; waited += stop_poll) std::this_thread::sleep_for(stop_poll);
    return !ending_;
  }

 private:
  const std::atomic<bool>& ending_;
  const std::function<void()> full_;
};

/// Between two slices the disk is the log's for twice as long as the first one took, unless there is `hurry`.
/// store_full: it has not begun, or nobody waits any more.
Result<void> run_flush(lmdb::Flush& flush, const std::atomic<bool>& hurry, const std::function<void()>& stepped,
                       Patience patience) {
  for (;;) {
    const Instant begun = net::Loop::now();
    const auto done = flush.step();
    if (done && *done) return {};
    if (done) {
      stepped();
      give_memory_back_if_short();
      if (!hurry) std::this_thread::sleep_for(std::min(2 * (net::Loop::now() - begun), rest_max));
      continue;
    }
    if (done.error().code != Code::store_full || !flush.has_begun() || !patience.wait()) return std::unexpected(done.error());
  }
}

Result<void> append(wal::Log& log, const proto::LogBatch& batch, Patience patience) {
  for (;;) {
    auto done = log.append(batch);
    if (done || done.error().code != Code::store_full || !patience.wait()) return done;
  }
}

/// OV10: lowers the core's bounds to those of the plan.
replica::StoreOptions within(const MemoryPlan& plan, replica::StoreOptions core) {
  core.truncation.keep_bytes = std::min(core.truncation.keep_bytes, plan.flush_bytes);
  core.truncation.keep_bytes_max = std::min(core.truncation.keep_bytes_max, 2 * plan.flush_bytes);
  // Writes that were admitted before the lag reached its bound still add to it.
  core.truncation.keep_bytes_active = plan.follower_lag_bytes() + plan.large_writes().stops_at;
  core.bulk_bytes = std::min(core.bulk_bytes, plan.flush_bytes);
  core.cache_bytes_max = plan.range_cache_bytes;
  core.log_bytes_max = plan.overlay_bytes_max;
  return core;
}

/// What the loop's thread, which is this one, has computed since it began.
Duration computed(const net::Loop& loop) {
  timespec t{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
  return std::chrono::seconds{t.tv_sec} + std::chrono::microseconds{t.tv_nsec / 1000} - loop.spun();
}

}  // namespace

uint64_t wall_clock_millis() {
  using namespace std::chrono;
  return static_cast<uint64_t>(duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count());
}

StoreHost::StoreHost(net::Loop& loop, std::unique_ptr<lmdb::Engine> store, const std::string& directory,
                     const StoreHostOptions& options, StoreHostEvents events)
    : loop_{loop},
      options_{options},
      events_{std::move(events)},
      store_{std::move(store)},
      fetcher_{loop, {[this] { fetched(); }, [this](bool is_stalled) { tell_waiting(is_stalled); }}},
      files_{loop, *store_, fetcher_, directory, options.core.has_oracle ? codec::unseal : oracle::unseal, file_events()},
      tick_timer_{loop},
      synced_{store_->log().next_batch().prev()},
      next_flush_{net::Loop::now() + options.flush_interval} {
  flusher_.start(give_way);
  if (events_.story) event_log_.emplace(events_.story, options.core.has_oracle);
}

StoreHost::~StoreHost() {
  *alive_ = false;
  hurry_ = ending_ = true;
  writer_.stop();
  flusher_.stop();
}

Result<std::unique_ptr<StoreHost>> StoreHost::start(net::Loop& loop, std::unique_ptr<lmdb::Engine> store,
                                                    const std::string& directory, const StoreHostOptions& options,
                                                    replica::MachineFactory factory, StoreHostEvents events) {
  std::unique_ptr<StoreHost> host{new StoreHost{loop, std::move(store), directory, options, std::move(events)}};
  if (auto recovered = host->recover(std::move(factory)); !recovered) return std::unexpected(recovered.error());
  return host;
}

Result<void> StoreHost::recover(replica::MachineFactory factory) {
  const auto& self = store_->identity();
  auto core = replica::Store::recover(
      within(memory(), options_.core), {self.cluster, self.store, self.node, self.incarnation, options_.knows}, store_->state(),
      files_, store_->recovered(), store_->log().next_batch(), std::move(factory), net::Loop::now());
  if (!core) return std::unexpected(core.error());
  core_ = std::move(*core);
  store_->state().set_fetcher(&fetcher_);
  files_.keep_only(core_->snapshot_files());
  // A7: a store that starts on a full disk refuses the first write already.
  const auto space = store_->maintain();
  if (!space && space.error().code != Code::store_full) return std::unexpected(space.error());
  maintained(space);
  computed_ = computed(loop_);
  tick();
  return {};
}

void StoreHost::turn_soon() {
  if (std::exchange(turn_pending_, true)) return;
  loop_.post(guarded([this] { turn(); }));
}

void StoreHost::stop(Duration patience, std::function<void()> done) {
  stopped_ = std::move(done);
  stop_by_ = net::Loop::now() + patience;
  if (owed_) next_flush_ = {};
  core_->leave(net::Loop::now());
  turn_soon();
}

void StoreHost::shrink() {
  store_->shrink();
  next_flush_ = next_maintain_ = {};
  turn_soon();
}

SnapshotFiles::Events StoreHost::file_events() {
  return {[this](uint64_t id, Result<env::SnapshotMade> made) {
            core_->snapshot_made(id, std::move(made), net::Loop::now());
            turn_soon();
          },
          [this](uint64_t id, Result<void> done) {
            core_->snapshot_sealed(id, std::move(done), net::Loop::now());
            turn_soon();
          },
          [this](uint64_t id, Result<replica::RowSum> sum) {
            core_->scanned(id, std::move(sum), net::Loop::now());
            turn_soon();
          },
          [this] { fetched(); }};
}

void StoreHost::fetched() {
  core_->fetched(net::Loop::now());
  turn_soon();
}

void StoreHost::tell_waiting(bool is_stalled) {
  next_notice_ = net::Loop::now() + 2 * DiskFetcher::watch_interval;
  for (const auto& [node, requests] : core_->disk_waiters()) {
    if (events_.waiting) events_.waiting(requests, is_stalled, node);
  }
  if (is_stalled) feed([](replica::Store& core, Instant now) { core.reads_stall(now); });
}

/// OV10, OV11. On a full disk no flush may come before deletions have been replicated (A9).
void StoreHost::count_memory() {
  reserved_.resize(unflushed_bytes() + core_->log_bytes());
  reserved_for_ranges_.resize(core_->cache_bytes() + core_->replicas().size() * idle_replica_bytes);
  core_->limit_appends(ample_ ? memory().append_bytes_max(unflushed_bytes()) : SIZE_MAX);
  core_->set_congested(ample_ && unflushed_bytes() >= memory().large_writes().stops_at &&
                       flush_lag() < replica::FlowControl::patience);
}

void StoreHost::tick() {
  if (event_log_ && ticks_at_ != Instant::max()) event_log_->woke(net::Loop::now() - ticks_at_);
  ticks_at_ = Instant::max();
  core_->tick(net::Loop::now(), wall_clock_millis());
  if (net::Loop::now() >= next_notice_) tell_waiting(false);
  cover_idle();
  turn_soon();
}

/// An idle store sleeps until something is due.
void StoreHost::arm_tick(Instant now) {
  Instant due = core_->next_tick();
  if (!flushing_) due = std::min(due, next_maintain_);
  if (last_records_ != 0 && !writing_) due = std::min(due, cover_at_);
  if (has_unflushed() && !flushing_) due = std::min(due, flush_time());
  if (stopped_) due = std::min(due, now + stop_poll);
  due = std::max(due, now + options_.tick_min);
  if (due >= ticks_at_) return;
  ticks_at_ = due;
  tick_timer_.after(due - now, [this] { tick(); });
}

void StoreHost::turn() {
  turn_pending_ = false;
  const Instant now = net::Loop::now();
  core_->settle(now);
  auto out = core_->take();
  if (out.failed) return events_.failed(*out.failed);
  note_needs(now);
  for (auto& batch : out.messages) {
    if (batch.vitals && events_.is_lossy && events_.is_lossy(batch.to)) core_->loses_packets(batch.to);
    events_.send(std::move(batch));
  }
  write_next();
  // Before the replies: the next commits wait for this, and each client that wakes may take the processor.
  for (auto& call : out.oracle_calls) events_.oracle(std::move(call));
  for (auto& reply : out.replies) events_.reply(std::move(reply));
  for (const auto& line : out.warnings) {
    if (events_.warning) events_.warning(line);
  }
  if (!out.orphans.empty() && events_.orphans) events_.orphans(std::move(out.orphans));
  if (event_log_) event_log_->look(*core_, now);
  maybe_flush(now);
  maybe_stop(now);
  if (const Instant due = core_->next_settle(); due != Instant::max())
    clock_timer_.after(std::max(due, now) - now, [this] { turn_soon(); });
  arm_tick(now);
  tell_work(now);
}

/// UP1: before anybody hears of what an earlier release would not know. Where the disk is full, as soon as it is not.
void StoreHost::note_needs(Instant now) {
  const uint32_t needs = options_.needs && now >= needs_due_ ? options_.needs() : 0;
  if (needs <= needs_) return;
  needs_due_ = now + space_retry;
  if (const auto done = store_->need(needs); done) needs_ = needs;
  else if (done.error().code != Code::store_full) events_.failed(done.error());
}

/// Now and then: the question costs more than a small turn may.
void StoreHost::tell_work(Instant now) {
  if (now < next_work_) return;
  next_work_ = now + work_interval;
  count_memory();
  const Duration until_now = std::max(computed(loop_), computed_);
  core_->worked(until_now - std::exchange(computed_, until_now), now);
}

void StoreHost::write_next() {
  if (writing_) return;
  if (auto batch = core_->next_batch(net::Loop::now())) write(std::move(*batch));
}

/// W2: the last batch of an idle store gets one behind it.
void StoreHost::cover_idle() {
  if (writing_ || last_records_ == 0 || net::Loop::now() < cover_at_) return;
  if (!core_->next_batch_pending()) write(core_->cover_batch(net::Loop::now()));
}

void StoreHost::write(proto::LogBatch batch) {
  writing_ = true;
  if (event_log_) event_log_->began_write(net::Loop::now());
  last_records_ = batch.records.size();
  for (const auto& record : batch.records) {
    for (const auto& entry : record.entries) logged_ += entry.data.size(), unmeasured_ += entry.data.size();
  }
  // A7: space is not measured during a flush. Each entry takes its size twice: in the log, and in the state.
  if (ample_ && flush_ && 2 * unmeasured_ > above_mark_) maintained(lmdb::SpaceState::low);
  write_began_ = net::Loop::now();
  writer_.start([this, batch = std::move(batch)] {
    const auto written = append(store_->log(), batch, {ending_, [this] { tell_full(waits_to_write_); }});
    loop_.post(guarded([this, number = batch.number, written] { batch_synced(number, written); }));
  });
}

/// A7, second mark. On the thread that waits; `what`: of these two.
void StoreHost::tell_full(bool& what) {
  loop_.post(guarded([this, &what] {
    what = true;
    maintained(lmdb::SpaceState::none);
    turn_soon();
  }));
}

void StoreHost::batch_synced(BatchNumber number, const Result<void>& written) {
  writing_ = waits_to_write_ = false;
  if (event_log_) event_log_->wrote(net::Loop::now());
  cover_at_ = net::Loop::now() + cover_after;
  if (!written) return write_failed(written.error());  // W4
  synced_ = number;
  sync_times_.add(net::Loop::now() - write_began_);
  core_->batch_synced(number, net::Loop::now());
  turn();  // at once: what this batch held back is what others wait for
}

Instant StoreHost::flush_time() const {
  return ample_ || owed_ ? next_flush_ : std::min(next_flush_, flush_began_ + tight_flush_interval);
}

bool StoreHost::flush_due(Instant now) const {
  if (owed_) return now >= next_flush_;
  if (core_->wants_flush()) return true;
  if (!core_->has_unflushed()) return false;
  // Close to the first mark flushes become smaller, so that the log and the image are, too.
  const size_t bytes_max =
      ample_ ? std::clamp<size_t>(above_mark_ / 2, memory().flush_bytes / 64, memory().flush_bytes) : memory().flush_bytes;
  const bool has_room = ample_ && above_mark_ / 4 >= bytes_max;  // for twice the log (LS13)
  const size_t bytes = has_room ? store_->flushable_bytes() : store_->overlay_bytes();
  return stopped_ != nullptr || now >= flush_time() || bytes >= bytes_max;
}

void StoreHost::maybe_flush(Instant now) {
  const bool urgent =
      core_->wants_flush() || files_.awaits_flush() || stopped_ != nullptr || store_->overlay_bytes() >= 2 * memory().flush_bytes;
  if (urgent) hurry_ = true;
  if (flushing_) return;
  if (!flush_due(now)) {
    if (now >= next_maintain_ || logged_ >= maintain_bytes) maintain(now);
    return;
  }
  flushing_ = true;
  hurry_ = urgent;
  logged_ = 0;
  next_flush_ = now + options_.flush_interval;
  env::WriteBatch records;
  flush_began_ = now;
  is_last_flush_ = stopped_ != nullptr;
  const replica::Checkpoint earlier = std::exchange(checkpoint_, core_->checkpoint(records));
  if (owed_) checkpoint_.include(earlier);
  store_->state().apply(records);
  if (core_->cluster_level() >= lmdb::level_of_runs) store_->allow_runs();  // LS10
  flush_ = store_->cut({synced_, checkpoint_.for_log()});
  flusher_.start([this, flush = flush_] {
    const auto follow = [this] { loop_.post(guarded([this] { store_->follow(); })); };
    auto done = run_flush(*flush, hurry_, follow, {ending_, [this] { tell_full(waits_to_flush_); }});
    if (!done && done.error().code == Code::store_full && !flush->has_begun())
      return loop_.post(guarded([this] { take_flush_back(); }));
    auto space = store_->maintain();
    loop_.post(guarded([this, done, space] {
      flushed(done);
      maintained(space);
    }));
  });
}

/// A9. Finding out that a flush does not fit takes its time, too.
void StoreHost::take_flush_back() {
  const Instant now = net::Loop::now();
  store_->take_back(*std::exchange(flush_, nullptr));
  files_.flush_ended();
  owed_ = true;
  next_flush_ = stopped_ && !is_last_flush_ ? now : now + std::max(tight_flush_interval, 4 * (now - flush_began_));
  maintain(now);
  turn_soon();
}

void StoreHost::maintain(Instant now) {
  flushing_ = true;
  logged_ = 0;
  next_maintain_ = now + (ample_ && !core_->has_unflushed() ? maintain_interval_idle : maintain_interval);
  const bool trim = trim_after_ && now >= *trim_after_ && !core_->has_unflushed();
  if (trim) trim_after_.reset();
  flusher_.start([this, now, trim, log_waits = waits_to_write_] {
    if (trim) give_memory_back();
    Result<lmdb::SpaceState> space = lmdb::SpaceState::none;
    if (!log_waits) space = store_->maintain();
    else if (const auto made = store_->make_way(); !made) space = std::unexpected(made.error());
    loop_.post(guarded([this, began = now, space] {
      flushing_ = false;
      maintained(space);
      // A12, LS8: the disk is the log's for as long as the last step took.
      const bool goes_on = !stopped_ && (store_->shrink_status().is_running || store_->is_merging());
      if (goes_on) next_maintain_ = net::Loop::now() + std::min(net::Loop::now() - began, rest_max);
      if (!ample_ || goes_on) turn_soon();  // a flush may have become due
    }));
  });
}

void StoreHost::maintained(const Result<lmdb::SpaceState>& space) {
  if (!space && space.error().code != Code::store_full) return write_failed(space.error());
  store_->follow();
  unmeasured_ = 0;
  above_mark_ = store_->room().above_mark;
  const auto left = space && !waits_to_write_ ? std::max(*space, owed_ ? lmdb::SpaceState::low : *space) : lmdb::SpaceState::none;
  ample_ = left == lmdb::SpaceState::ample;
  const replica::Space told = ample_                          ? replica::Space::ample
                              : left == lmdb::SpaceState::low ? replica::Space::low
                                                              : replica::Space::none;
  core_->space(told, net::Loop::now());
  if (event_log_)
    event_log_->space(waits_to_flush_ ? replica::Space::none : told, store_->room().free, waits_to_write_, net::Loop::now());
}

void StoreHost::flushed(const Result<void>& done) {
  waits_to_flush_ = owed_ = false;
  if (!done) return write_failed(done.error());
  store_->finish(*flush_);
  core_->flushed(checkpoint_, net::Loop::now());
  files_.flush_ended();
  count_memory();
  trim_after_ = net::Loop::now() + calm;
  next_maintain_ = store_->is_merging() ? Instant{} : std::min(next_maintain_, *trim_after_);
  core_->rewrite(store_->log().pins(options_.segments_max));
  // The generation is freed by the flusher: that takes milliseconds.
  flusher_.start([this, flush = std::exchange(flush_, nullptr)]() mutable {
    flush.reset();
    give_memory_back_if_short();
    loop_.post(guarded([this] {
      flushing_ = false;
      turn_soon();
    }));
  });
  turn_soon();
}

/// W4: nothing more is written or answered. The process ends after the connections have had a turn to send its last words (DG5).
void StoreHost::write_failed(const Error& error) {
  auto last_words = error.code == Code::io ? core_->disk_failed() : std::vector<proto::PeerBatch>{};
  if (last_words.empty()) return events_.failed(error);
  *alive_ = false;  // no more turns
  tick_timer_.cancel();
  for (auto& batch : last_words) events_.send(std::move(batch));
  loop_.post([failed = events_.failed, error] { failed(error); });
}

void StoreHost::maybe_stop(Instant now) {
  if (!stopped_) return;
  const bool handed_over = core_->leave(now) == 0 || now >= stop_by_;
  // What waits for room may do so for ever. What others were promised is in the log.
  const bool stuck =
      ((waits_to_write_ || waits_to_flush_) && now >= stop_by_) || (owed_ && is_last_flush_ && !flush_ && !writing_);
  if (!handed_over || ((writing_ || flushing_ || has_unflushed()) && !stuck)) return;
  if (event_log_) event_log_->finish(*core_, now);
  loop_.post(std::exchange(stopped_, nullptr));
}

}  // namespace ddb::server
