#include "lmdb/engine.hpp"

#include <unistd.h>

#include <cstdio>
#include <mutex>
#include <random>

#include "base/assert.hpp"
#include "base/rule.hpp"
#include "lmdb/disk_space.hpp"
#include "lmdb/environment.hpp"
#include "lmdb/flush.hpp"
#include "lmdb/flush_image.hpp"
#include "lmdb/memtable.hpp"
#include "lmdb/record.hpp"
#include "lmdb/run_flush.hpp"
#include "lmdb/run_state.hpp"
#include "lmdb/sampler.hpp"
#include "lmdb/shrinker.hpp"
#include "lmdb/snapshot.hpp"
#include "lmdb/view.hpp"
#include "runs/policy.hpp"
#include "wal/posix_fs.hpp"

namespace ddb::lmdb {

namespace {

constexpr int exit_io = 74;

constexpr size_t boots_max = 1000;  // that the oracle is told of

uint64_t draw() {
  std::random_device device;
  uint64_t id = 0;
  while (id == 0) id = uint64_t{device()} << 32 | device();
  return id;
}

std::string parent_of(const std::string& directory) {
  const size_t name_end = directory.find_last_not_of('/');
  const size_t slash = name_end == std::string::npos ? std::string::npos : directory.rfind('/', name_end);
  if (slash == std::string::npos) return name_end == std::string::npos ? "/" : ".";
  return slash == 0 ? "/" : directory.substr(0, slash);
}

/// DIR, DIR/log and DIR/state, with names that last.
Result<void> make_directories(env::FileSystem& files, const std::string& directory) {
  for (const std::string& path : {directory, directory + "/log", directory + "/state"})
    if (auto made = files.make_directory(path); !made) {
      made.error().code = Code::cannot_create;
      return made;
    }
  auto synced = files.sync_directory(directory);
  if (synced) synced = files.sync_directory(parent_of(directory));
  return synced;
}

[[noreturn]] void stop_process(const std::string& directory, const Error& error) {
  std::fprintf(stderr, "ddb: store %s stops: %s\n", directory.c_str(), to_string(error).c_str());
  ::_exit(exit_io);
}

Result<void> commit_record(const Environment& env, KeptRecord& record, const std::function<void(StoreRecord&)>& edit) {
  auto txn = WriteTxn::begin(env);
  if (!txn) return std::unexpected(txn.error());
  return record.commit(env, *txn, Durability::now, edit);
}

/// The record of the store, made now if the environment is new.
Result<StoreRecord> load_or_make(const Environment& env, env::FileSystem& files, const std::string& directory, uint32_t knows) {
  auto found = load(env, knows);
  if (!found) return std::unexpected(found.error());
  if (*found) return std::move(**found);
  const auto log = files.list(directory + "/log");
  if (!log) return std::unexpected(log.error());
  if (!log->empty())
    return fail(Code::bad_data, directory + " has a log but no state",
                rebuild_hint);
  KeptRecord record{{}};
  auto made = commit_record(env, record, [](StoreRecord& fresh) { fresh.identity.store = StoreId{draw()}; });
  if (!made) return std::unexpected(made.error());
  return record.get();
}

/// What a store is made of, opened in this order (A6).
struct Parts {
  std::unique_ptr<env::DirectoryLock> lock;
  std::shared_ptr<Environment> env;
  std::unique_ptr<KeptRecord> record;
  std::unique_ptr<wal::Log> log;
  std::vector<proto::LogBatch> recovered;
};

class DiskEngine final : public Engine, private env::State {
 public:
  DiskEngine(std::string directory, const StoreOptions& options, env::FileSystem& files, Parts parts, ReadTxn txn)
      : directory_{std::move(directory)}, options_{options}, parts_{std::move(parts)},
        identity_{parts_.record->get().identity},
        files_{files}, shrinker_{directory_, options, files} {
    write_to_state();
    read_from(parts_.env, std::move(txn));
  }
  /// After each change of the core's snapshot, the first one included.
  Result<void> follow_runs();

  const Identity& identity() const override { return identity_; }
  Result<void> adopt(uint64_t cluster, NodeId node) override;
  Result<void> succeed(uint64_t cluster) override;
  Result<void> need(uint32_t level) override;
  std::vector<proto::LogBatch> recovered() override { return std::exchange(parts_.recovered, {}); }

  env::State& state() override { return *this; }
  size_t overlay_bytes() const override;
  size_t flushable_bytes() const override;
  std::shared_ptr<Flush> cut(FlushPoint point) override;
  void finish(Flush& flush) override;
  void take_back(Flush& flush) override;
  void follow() override;
  Result<Sampled> sample(const SampleRequest& request, const std::function<void(const SampledRow&)>& visit) override {
    return sample_rows(reader_->txn(), runs_of(request.span.table), {current_.get(), flushing_.get()}, request, visit);
  }
  Result<std::unique_ptr<Snapshot>> snapshot() override;

  wal::Log& log() override { return *parts_.log; }
  Result<SpaceState> maintain() override;
  Result<void> make_way() override {
    shrinker_.make_way();
    return space_->make_way();
  }
  Room room() const override;

  void allow_runs() override { allows_runs_ = true; }
  bool is_merging() const override { return merger_.is_busy(); }
  std::vector<runs::LayerFigures> layers() const override {
    return run_state_ ? runs::figures_of(run_state_->view().manifest()) : std::vector<runs::LayerFigures>{};
  }

  void shrink() override {
    if (uses_runs_ && !shrinker_.status().is_running) merger_.request_full_merge();
    shrinker_.request();
  }
  ShrinkStatus shrink_status() const override { return shrinker_.status(); }

 private:
  // env::State
  std::optional<BytesView> get(env::Table table, BytesView key) override {
    reads_ += table == env::Table::data ? 1 : 0;
    return runs_of(table) != nullptr ? run_state_->get(memtables(), key) : view().get(table, key);
  }
  std::unique_ptr<env::Cursor> cursor(env::Table table, BytesView end) override {
    reads_ += table == env::Table::data ? 1 : 0;
    return runs_of(table) != nullptr ? run_state_->cursor(memtables(), end) : view().cursor(table, end);
  }
  void apply(const env::WriteBatch& batch) override;
  bool has_runs(env::Table table) const override { return runs_of(table) != nullptr; }
  std::optional<env::Extent> first_extent(BytesView start, BytesView end) override {
    return run_state_ ? run_state_->first_extent(memtables(), {Bytes{start}, Bytes{end}}, options_.runs.sizes.run / 2) : std::nullopt;
  }

  View view() { return {*reader_, current_.get(), flushing_.get()}; }
  std::array<const Memtable*, 2> memtables() const { return {current_.get(), flushing_.get()}; }
  RunView* runs_of(env::Table table) const { return run_state_ && table == env::Table::data ? &run_state_->view() : nullptr; }
  bool needs_deletion(env::Table table, BytesView key);
  bool wants_runs() const;
  void fatal(const Error& error) const;
  Result<void> edit_record(const std::function<void(StoreRecord&)>& edit);
  void write_to_state();
  void read_from(std::shared_ptr<const Environment> env, ReadTxn txn);
  void renew_reader();
  Result<void> go_on_merging();
  Result<void> go_on_shrinking(uint64_t reserve);

  const std::string directory_;
  const StoreOptions options_;
  Parts parts_;
  Identity identity_;
  env::FileSystem& files_;
  Shrinker shrinker_;
  std::mutex env_mutex_;                   // the flusher holds it to replace parts_.env, and the core to use that
  std::atomic<bool> is_replaced_ = false;  // and the core has yet to read from the new one
  std::optional<DiskSpace> space_;
  std::atomic<uint64_t> commits_ = 0;
  std::atomic<uint64_t> unflushed_ = 0;  // bytes of current_
  mutable std::mutex room_mutex_;
  Room room_;  // under room_mutex_
  std::optional<FlushContext> context_;
  RunStore run_store_{context_, options_.runs.sizes, identity_.incarnation};
  RunMerger merger_{run_store_};
  std::atomic<bool> allows_runs_ = false;
  std::atomic<uint64_t> state_bytes_ = 0;        // as of the last maintain()
  std::atomic<bool> is_short_of_space_ = false;  // as of the last maintain()
  std::atomic<bool> uses_runs_ = false;          // from the first flush that may have published some, for ever

  // Core's.
  std::shared_ptr<const Environment> read_env_;
  std::optional<SnapshotReader> reader_;
  std::unique_ptr<RunState> run_state_;  // null: the snapshot has no runs
  std::shared_ptr<Memtable> current_ = std::make_shared<Memtable>();
  std::shared_ptr<Memtable> flushing_;
  bool sliced_ = false;         // the flush under way is
  uint64_t commits_seen_ = 0;
  uint64_t reads_ = 0;  // of table `data`, since the last flush
  TreeWaste waste_;
};

void DiskEngine::fatal(const Error& error) const {
  if (options_.fatal) options_.fatal(error);
  stop_process(directory_, error);
}

void DiskEngine::write_to_state() {
  space_.emplace(*parts_.env, files_, *parts_.log, directory_, options_);
  context_.emplace(FlushContext{*parts_.env, files_, directory_, *parts_.log, *parts_.record, *space_, shrinker_, commits_});
}

void DiskEngine::read_from(std::shared_ptr<const Environment> env, ReadTxn txn) {
  reader_.emplace(std::move(txn), [this](const Error& error) { fatal(error); });
  read_env_ = std::move(env);
}

void DiskEngine::renew_reader() {
  if (is_replaced_.exchange(false)) {
    const std::lock_guard lock{env_mutex_};
    auto txn = ReadTxn::begin(*parts_.env);
    if (!txn) reader_->stop(txn.error());
    read_from(parts_.env, std::move(*txn));
  } else {
    reader_->renew();
  }
  if (const auto followed = follow_runs(); !followed) reader_->stop(followed.error());
}

Result<void> DiskEngine::follow_runs() {
  const auto manifest = run_store_.manifest_of(reader_->txn());
  if (!manifest) return std::unexpected(manifest.error());
  if ((*manifest)->generation == 0) return {};
  uses_runs_ = true;
  if (run_state_) run_state_->view().follow(reader_->txn(), *manifest);
  else run_state_ = std::make_unique<RunState>(reader_->txn(), *manifest, options_.runs.cache_bytes, [this](const Error& error) { fatal(error); });
  return {};
}

Result<void> DiskEngine::edit_record(const std::function<void(StoreRecord&)>& edit) {
  const std::lock_guard lock{env_mutex_};
  const auto done = commit_record(*parts_.env, *parts_.record, edit);
  return done ? done : std::unexpected(explain_short_write(done.error(), files_, directory_));
}

Result<void> DiskEngine::adopt(uint64_t cluster, NodeId node) {
  const bool same = identity_.cluster == cluster && identity_.node == node;
  if (!same && (identity_.cluster != 0 || identity_.node))
    return fail(Code::refused, directory_ + " belongs to node " + std::to_string(identity_.node.value) +
                                   " of cluster " + std::to_string(identity_.cluster),
                "use the directory of this node, or an empty one");
  auto done = edit_record([&](StoreRecord& record) {
    record.identity.cluster = cluster;
    record.identity.node = node;
    record.identity.boots = {record.identity.boots.back()};
  });
  if (done) identity_ = parts_.record->get().identity;
  // On a full disk a store that was adopted before goes on, and tells the oracle of one start more the next time.
  if (!done && same && done.error().code == Code::store_full) return {};
  return done;
}

Result<void> DiskEngine::succeed(uint64_t cluster) {
  auto done = edit_record([&](StoreRecord& record) { record.identity.cluster = cluster; });
  if (done) identity_ = parts_.record->get().identity;
  return done;
}

Result<void> DiskEngine::need(uint32_t level) {
  if (parts_.record->get().needs >= level) return {};
  return edit_record([&](StoreRecord& record) { lmdb::need(record, level); });
}

/// What the reader has pinned can then be reused by the next slices of a flush. The memtable being flushed hides what is new (A3).
void DiskEngine::follow() {
  if (run_state_) run_state_->end_views();
  const uint64_t commits = commits_.load(std::memory_order_acquire);
  if (commits == commits_seen_) return;
  renew_reader();
  commits_seen_ = commits;
}

/// Whether anything below the current memtable may have the key. It reads no run, because a needless tombstone costs less (LS4).
bool DiskEngine::needs_deletion(env::Table table, BytesView key) {
  const RunView* const runs = runs_of(table);
  if (runs == nullptr) return View{*reader_, nullptr, flushing_.get()}.get(table, key).has_value();
  return (flushing_ && flushing_->holds(table, key)) || runs->manifest().may_hold(key);
}

void DiskEngine::apply(const env::WriteBatch& batch) {
  follow();  // views and cursors end here by contract
  for (const env::TableSpan& span : batch.erased_spans()) {
    DDB_ASSERT(has_runs(span.table));
    current_->erase_span({span.start, span.end});
  }
  for (const auto& op : batch.ops()) {
    // Most locks come and go within a memtable. Their deletions would fill it.
    const bool forgotten = !op.value && current_->holds(op.table, op.key) && !needs_deletion(op.table, op.key);
    forgotten ? current_->forget(op.table, op.key) : current_->write(op.table, op.key, op.value);
  }
  unflushed_.store(current_->bytes(), std::memory_order_relaxed);
}

size_t DiskEngine::overlay_bytes() const {
  return current_->bytes() + (flushing_ ? flushing_->bytes() : 0);
}

size_t DiskEngine::flushable_bytes() const {
  return run_state_ && DDB_KEEPS("LS13") ? std::max(current_->live_bytes(), current_->bytes() / 2) : current_->bytes();
}

/// LS10, LS15. The conversion writes the state once, so it begins when the tree has wasted as much.
bool DiskEngine::wants_runs() const {
  if (options_.runs.from_bytes == 0) return true;
  const uint64_t bytes = state_bytes_;
  const bool would_pay = bytes > options_.runs.scattered_from_bytes && waste_.bytes() > bytes && DDB_KEEPS("LS15");
  return (bytes > options_.runs.from_bytes || would_pay) && !is_short_of_space_;
}

std::shared_ptr<Flush> DiskEngine::cut(FlushPoint point) {
  DDB_ASSERT(flushing_ == nullptr);
  flushing_ = std::exchange(current_, std::make_shared<Memtable>());
  unflushed_ = 0;
  if ((allows_runs_ || !DDB_KEEPS("LS10")) && wants_runs()) uses_runs_ = true;
  const FlushJob::Slice slice{options_.slice_ops, options_.slice_pages};
  std::shared_ptr<Flush> job;
  if (uses_runs_ && (!flushing_->table(env::Table::data).empty() || !flushing_->erased_spans().empty()))
    job = std::make_shared<RunFlush>(*context_, run_store_, merger_, flushing_, std::move(point), slice, is_short_of_space_);
  else
    job = std::make_shared<FlushJob>(*context_, flushing_, std::move(point), slice);
  sliced_ = job->sliced();
  return job;
}

void DiskEngine::finish(Flush& flush) {
  DDB_ASSERT(flushing_ != nullptr);
  DDB_ASSERT(flush.done());
  waste_.add(flush.tree_writes(), std::exchange(reads_, 0));
  commits_seen_ = commits_.load(std::memory_order_acquire);
  renew_reader();  // before the memtable goes (A3)
  flushing_.reset();
  sliced_ = false;
}

/// The newer memtable goes into the older one, which is mostly the larger.
void DiskEngine::take_back(Flush& flush) {
  DDB_ASSERT(flushing_ != nullptr);
  DDB_ASSERT(!flush.has_begun());
  const std::shared_ptr<const Memtable> newer = std::exchange(current_, std::exchange(flushing_, nullptr));
  run_store_.set_flushing(false);
  for (const env::KeySpan& span : newer->erased_spans().all()) current_->erase_span(span);
  for (int i = 0; i < env::table_count; ++i) {
    const auto table = static_cast<env::Table>(i);
    for (const Memtable::Entry& entry : newer->table(table)) {
      if (!entry.erased()) current_->write(table, entry.key(), entry.value());
      else if (needs_deletion(table, entry.key())) current_->write(table, entry.key(), std::nullopt);
      else current_->forget(table, entry.key());
    }
  }
  unflushed_ = current_->bytes();
  sliced_ = false;
}

Result<std::unique_ptr<Snapshot>> DiskEngine::snapshot() {
  if (sliced_) return fail(Code::try_again, "a flush is under way");
  return open_snapshot(read_env_, run_store_);
}

/// A snapshot pins the pages that a merge frees, so on a full disk the merge would use up the reserve (A7).
Result<void> DiskEngine::go_on_merging() {
  constexpr long users_without_snapshots = 2;  // the flusher and the core
  if (!uses_runs_ || run_store_.is_flushing()) return {};
  if (!is_short_of_space_ || parts_.env.use_count() <= users_without_snapshots) return merger_.step(is_short_of_space_);
  merger_.pause();
  return {};
}

/// A12. Not after a flush that has failed halfway. The old state and its copy have the same rows, so the core may take its time to follow.
Result<void> DiskEngine::go_on_shrinking(uint64_t reserve) {
  if (run_store_.is_flushing() || merger_.is_in_full_merge()) return {};
  if (parts_.record->get().image || !shrinker_.step(*parts_.env, reserve)) return {};
  const std::lock_guard lock{env_mutex_};
  if (auto replaced = shrinker_.replace(parts_.env, parts_.record->get()); !replaced) return replaced;
  write_to_state();
  is_replaced_ = true;
  commits_.fetch_add(1, std::memory_order_release);
  return {};
}

Result<SpaceState> DiskEngine::maintain() {
  if (auto done = go_on_merging(); !done) return std::unexpected(done.error());
  if (auto done = go_on_shrinking(room().reserve); !done) return std::unexpected(done.error());
  const auto report = space_->maintain(unflushed_);
  if (!report) return std::unexpected(report.error());
  is_short_of_space_ = report->state != SpaceState::ample;
  state_bytes_ = report->used;
  if (report->wants_commit) {
    const auto done = edit_record([](StoreRecord&) {});
    if (!done && done.error().code != Code::store_full) return std::unexpected(done.error());
    commits_.fetch_add(1, std::memory_order_release);
  }
  const std::lock_guard lock{room_mutex_};
  room_ = report->room;
  return report->state;
}

Room DiskEngine::room() const {
  const std::lock_guard lock{room_mutex_};
  return room_;
}

/// A2: a flush that was cut short is done anew, to its end. Nobody has seen the half of it.
Result<void> repair(KeptRecord& record, const Environment& env, env::FileSystem& files, const std::string& directory) {
  if (const auto image = record.get().image) {
    auto done = replay_flush_image(files, directory, *image, env);
    if (done) done = commit_record(env, record, [](StoreRecord& whole) { whole.image.reset(); });
    if (!done) return done;
  }
  remove_flush_image(files, directory);
  return {};
}

Result<Parts> open_parts(const std::string& directory, const StoreOptions& options, env::FileSystem& files) {
  Parts parts;
  auto made = make_directories(files, directory);
  if (!made) return std::unexpected(made.error());
  auto lock = files.lock(directory);
  if (!lock) return std::unexpected(lock.error());
  parts.lock = std::move(*lock);
  StateCopy::discard(directory);

  auto env = Environment::open(directory + "/state", options.map_bytes);
  if (!env) return std::unexpected(env.error());
  parts.env = std::move(*env);
  auto named = files.sync_directory(directory + "/state");  // LMDB syncs its files, not their names
  if (!named) return std::unexpected(named.error());
  auto record = load_or_make(*parts.env, files, directory, options.knows);
  if (!record) return std::unexpected(record.error());

  parts.record = std::make_unique<KeptRecord>(std::move(*record));
  auto repaired = repair(*parts.record, *parts.env, files, directory);
  if (!repaired) return std::unexpected(repaired.error());

  const StoreRecord whole = parts.record->get();
  auto log = wal::Log::open(files, directory + "/log", whole.identity.store, whole.log, options.log, parts.recovered);
  if (!log) return std::unexpected(log.error());
  parts.log = std::move(*log);
  return parts;
}

/// A6: a synced transaction of our own proves the last flush; only then may go what that flush made needless.
Result<void> raise_incarnation(Parts& parts) {
  auto done = commit_record(*parts.env, *parts.record, [&](StoreRecord& record) {
    record.identity.incarnation = record.identity.incarnation.next();
    auto& boots = record.identity.boots;
    // So many starts without a word from the oracle: if it has heard any of them, then hardly the oldest last.
    if (boots.size() >= boots_max) boots.erase(boots.begin() + 1);
    boots.push_back(draw());
    record.log = parts.log->position();
  });
  if (done) done = parts.log->release(parts.record->get().log);
  return done;
}

Result<std::unique_ptr<Engine>> open_store(const std::string& directory, const StoreOptions& options,
                                          env::FileSystem& files) {
  auto parts = open_parts(directory, options, files);
  if (!parts) return std::unexpected(parts.error());
  auto raised = raise_incarnation(*parts);
  if (!raised) return std::unexpected(raised.error());
  auto txn = ReadTxn::begin(*parts->env);
  if (!txn) return std::unexpected(txn.error());
  auto engine = std::make_unique<DiskEngine>(directory, options, files, std::move(*parts), std::move(*txn));
  if (auto followed = engine->follow_runs(); !followed) return std::unexpected(followed.error());
  return engine;
}

}  // namespace

Result<std::unique_ptr<Engine>> Engine::open(const std::string& directory, const StoreOptions& options,
                                           env::FileSystem& files) {
  // A7: a failed attempt has used up a segment, and the next one needs another.
  if (files.free_bytes(directory).value_or(UINT64_MAX) < write_bytes_max && files.lock(directory)) (void)files.remove(reserve_path(directory));
  auto store = open_store(directory, options, files);
  if (!store) store.error() = explain_short_write(store.error(), files, directory);
  if (store || store.error().code != Code::store_full) return store;
  if (!files.remove(reserve_path(directory))) return store;
  return open_store(directory, options, files);  // in the space that was kept back for this, too (A7)
}

Result<std::unique_ptr<Engine>> Engine::open(const std::string& directory, const StoreOptions& options) {
  return open(directory, options, wal::posix_files());
}

}  // namespace ddb::lmdb
