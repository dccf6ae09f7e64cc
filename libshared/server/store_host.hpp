// Runs one store: the deterministic core on the loop's thread, a log writer and a flusher beside it.
//
//   loop thread    core, network, reads of the state
//   log writer     one write and one sync per batch; the core gathers the next one meanwhile
//   flusher        generations into LMDB, and what the log needs made ready
//   fetchers       pages that reads of the loop have missed
// None of them ever waits for another.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/memory_budget.hpp"
#include "lmdb/engine.hpp"
#include "net/loop.hpp"
#include "net/metrics.hpp"
#include "replica/store.hpp"
#include "server/event_log.hpp"
#include "server/memory_plan.hpp"
#include "server/snapshot_files.hpp"
#include "server/worker.hpp"

namespace ddb::server {

struct StoreHostOptions {
  replica::StoreOptions core;
  Duration tick_min = std::chrono::milliseconds{5};  // between two ticks of the core
  /// The longer, the more of what is written falls on the same pages: at 5 s, updates of random rows were 7 % slower.
  Duration flush_interval = std::chrono::seconds{30};
  MemoryPlan memory{MemoryBudget::of_process().limit()};
  uint32_t segments_max = 8;  // of log, before who pins the oldest is rewritten (W8)
  uint32_t knows = proto::program_level;
  std::function<uint32_t()> needs =
      {};  // what a program has to know to read the state as it is now; it never falls. Empty: nothing
};

/// What the host does with the core's outputs; called on the loop's thread.
struct StoreHostEvents {
  std::function<void(proto::PeerBatch)> send;
  std::function<bool(StoreId)> is_lossy{};  // the link to that store (SK6); may be empty
  std::function<void(replica::StoreReply)> reply;
  std::function<void(replica::OracleCall)> oracle;
  std::function<void(std::vector<proto::Locked>)> orphans = {};  // see replica::StoreOutputs
  std::function<void(const std::string&)> warning = {};          // one line, for people
  /// A write or sync failed: the store has stopped for good (W4). The process must end.
  std::function<void(const Error&)> failed;
  EventLog::Tell story = {};
  /// OV9: these requests wait for the disk of that node; zero: of this store. `is_stalled`: it ends no reads.
  std::function<void(const std::vector<replica::RequestToken>&, bool is_stalled, NodeId)> waiting = {};
};

class StoreHost {
 public:
  /// `store`, of `directory`, has been opened and adopted. bad_data: as replica::Store::recover.
  static Result<std::unique_ptr<StoreHost>> start(net::Loop& loop, std::unique_ptr<lmdb::Engine> store,
                                                  const std::string& directory, const StoreHostOptions& options,
                                                  replica::MachineFactory factory, StoreHostEvents events);
  ~StoreHost();

  const replica::Store& core() const { return *core_; }
  /// One of the core's inputs, as [](replica::Store& core, Instant now) {...}: what it causes is seen to before long.
  template <class Input>
  auto feed(Input input) {
    turn_soon();
    return input(*core_, net::Loop::now());
  }
  env::State& state() { return store_->state(); }  // what goes there within an input is durable with what the core does then
  const lmdb::Identity& identity() const { return store_->identity(); }
  const MemoryPlan& memory() const { return options_.memory; }
  size_t unflushed_bytes() const { return store_->overlay_bytes(); }
  /// How long the flush under way has run; zero: there is none.
  Duration flush_lag() const { return flush_ ? net::Loop::now() - flush_began_ : Duration{}; }
  const DiskFetcher& fetcher() const { return fetcher_; }

  lmdb::Room room() const { return store_->room(); }
  std::vector<runs::LayerFigures> layers() const { return store_->layers(); }
  bool is_short_of_space() const { return !ample_; }
  /// A12: flushes, and begins a shrink unless one is under way.
  void shrink();
  lmdb::ShrinkStatus shrink_status() const { return store_->shrink_status(); }
  const net::Histogram& sync_times() const { return sync_times_; }  // of batches of the log

  /// Hands over leaderships, waits up to `patience` for that, flushes, stops the threads; then `done`.
  void stop(Duration patience, std::function<void()> done);

 private:
  StoreHost(net::Loop& loop, std::unique_ptr<lmdb::Engine> store, const std::string& directory, const StoreHostOptions& options,
            StoreHostEvents events);
  Result<void> recover(replica::MachineFactory factory);
  /// The task, unless the host is gone by then. One that captures only the host needs no allocation.
  net::Task guarded(auto task) {
    return [alive = alive_, task = std::move(task)]() mutable {
      if (*alive) task();
    };
  }
  SnapshotFiles::Events file_events();
  void fetched();
  void tell_waiting(bool is_stalled);
  void count_memory();

  void tick();
  void arm_tick(Instant now);
  void turn_soon();
  void turn();
  void tell_work(Instant now);
  void note_needs(Instant now);

  void write_next();
  void cover_idle();
  void write(proto::LogBatch batch);
  void tell_full(bool& what);
  void batch_synced(BatchNumber number, const Result<void>& written);

  bool has_unflushed() const { return owed_ || core_->has_unflushed(); }
  Instant flush_time() const;
  bool flush_due(Instant now) const;
  void maybe_flush(Instant now);
  void flushed(const Result<void>& done);
  void take_flush_back();
  void maintain(Instant now);
  void maintained(const Result<lmdb::SpaceState>& space);
  void write_failed(const Error& error);
  void maybe_stop(Instant now);

  net::Loop& loop_;
  const StoreHostOptions options_;
  StoreHostEvents events_;
  std::unique_ptr<lmdb::Engine> store_;
  DiskFetcher fetcher_;
  SnapshotFiles files_;
  MemoryReservation reserved_{MemoryUse::overlay};
  MemoryReservation reserved_for_ranges_{MemoryUse::cache};
  std::unique_ptr<replica::Store> core_;
  std::optional<EventLog> event_log_;  // if somebody reads it
  net::Timer tick_timer_;
  net::Timer clock_timer_{loop_};  // finer than ticks (RC4)
  BatchNumber synced_;
  Instant write_began_{};
  net::Histogram sync_times_;

  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  bool turn_pending_ = false;
  bool writing_ = false;
  size_t last_records_ = 0;  // in the batch written last
  Instant cover_at_{};
  Instant next_work_{};
  Instant next_notice_{};
  uint32_t needs_ = 0;  // as the store's record says
  Instant needs_due_{};
  Duration computed_{};                // by the loop's thread, as of the last time that the core was told
  Instant ticks_at_ = Instant::max();  // when the timer is to run out
  bool flushing_ = false;
  bool waits_to_write_ = false, waits_to_flush_ = false;  // for room on the disk
  std::atomic<bool> ending_ = false;
  std::atomic<bool> hurry_ = false;  // the flush under way has to end soon
  std::shared_ptr<lmdb::Flush> flush_;
  replica::Checkpoint checkpoint_;
  bool owed_ = false;           // A9: the last flush was taken back, so checkpoint_ is not durable
  bool is_last_flush_ = false;  // it was cut after stop()
  Instant flush_began_{};
  Instant next_flush_;
  Instant next_maintain_{};
  size_t logged_ = 0;        // bytes of entries since room was last looked for
  size_t unmeasured_ = 0;    // the same, since the last answer
  uint64_t above_mark_ = 0;  // bytes of room until the first mark, by that answer
  bool ample_ = false;
  std::optional<Instant> trim_after_;  // memory goes back to the system in the calm after a flush
  std::function<void()> stopped_;
  Instant stop_by_{};

  Worker writer_;  // last: their threads use the members above
  Worker flusher_;
};

/// Unix milliseconds by CLOCK_REALTIME.
uint64_t wall_clock_millis();

}  // namespace ddb::server
