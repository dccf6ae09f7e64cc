// One store: log, state and identity in one data directory (README.md).
//
//   DIR/lock      held while a process uses DIR (A6); holds its pid
//   DIR/log/      segments of the log (wal/log.hpp)
//   DIR/state/    the LMDB environment: tables of env/state.hpp, and the store's own record
//   DIR/flush     a memtable halfway into LMDB (lmdb/flush_image.hpp)
//   DIR/shrink/   a copy of the state, while a shrink makes it (A12)
//   DIR/reserve   space kept back for a flush on a full disk (A7)
//
// Threads of the host, and what each calls:
//   any one thread   open(), adopt(); then, before the others start: recovered()
//   core             state(), sample(), overlay_bytes(), flushable_bytes(), cut(), finish(), take_back(), follow(), snapshot()
//   log writer       log().append(), log().next_batch()
//   flusher          Flush::step() until done, and its destruction; maintain()
//   any              Snapshot (one thread at a time), log().pins(), shrink(), shrink_status()
//
//   core:     while committed and synced (A1): state().apply(batch)
//             every few seconds, or at a size:     state().apply(range records); flush = cut(point)
//   flusher:  while (!done) done = flush->step(), with pauses between slices; maintain()
//   core:     finish(*flush)
//   flusher:  flush.reset()         // frees the memtable: milliseconds, not for the core
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/field_list.hpp"
#include "base/result.hpp"
#include "env/fs.hpp"
#include "env/state.hpp"
#include "lmdb/tree_waste.hpp"
#include "proto/log.hpp"
#include "proto/wire.hpp"
#include "runs/layer_figures.hpp"
#include "runs/run.hpp"
#include "wal/log.hpp"

namespace ddb::lmdb {

/// What a store is. Zero cluster and node: not yet adopted.
struct Identity {
  StoreId store;            // drawn at random when the directory was made (Z3)
  uint64_t cluster = 0;
  NodeId node;
  Incarnation incarnation;  // raised by every open (A6)
  std::vector<uint64_t> boots;  // nonces: of the last registration that is known here, and of every open since (A6)

  bool operator==(const Identity&) const = default;
  static constexpr auto fields() {
    return FieldList<&Identity::store, &Identity::cluster, &Identity::node, &Identity::incarnation, &Identity::boots>{};
  }
};

/// Of proto::program_level (LS10).
constexpr uint32_t level_of_runs = 8;

/// When and how table `data` is kept in runs (../runs/README.md).
struct RunOptions {
  uint64_t from_bytes = UINT64_MAX;  // runs begin when the state is larger; zero: at once, even on a full disk
  uint64_t scattered_from_bytes = UINT64_MAX;  // or larger than this, if scattered rows make them pay (LS15)
  size_t cache_bytes = 32 << 20;     // of decoded blocks, indexes and filters
  runs::Sizes sizes{};
};

struct StoreOptions {
  wal::Options log;
  uint64_t map_bytes = uint64_t{1} << 40;  // address space for LMDB, not disk; multiple of 4096; see map_size.hpp
  // A transaction of a flush ends once it has so many operations and writes so many pages, about (A2). Zero operations: there is one.
  uint32_t slice_ops = 500;
  uint32_t slice_pages = 500;
  uint64_t reserve_bytes = 64 << 20;       // kept back for a flush (A7); zero: none
  uint64_t reserve_bytes_min = UINT64_MAX;  // if it is less: a smaller state keeps back its own size, and at least this
  uint32_t knows = proto::program_level;   // less in tests: as an earlier release
  /// Reading the state failed: damage, or an I/O error. Must not return. Default: says so and exits with 74.
  std::function<void(const Error&)> fatal;
  size_t shrink_step_bytes = 4 << 20;  // of rows that a shrink copies in one transaction (A12)
  RunOptions runs{};
};

/// What goes with a memtable into its flush.
struct FlushPoint {
  BatchNumber synced;                           // the last synced batch at the cut
  std::vector<proto::FlushedReplica> replicas;  // all whose base moved or that died since the last cut; at first: all
};

/// How much space is left (A7), worst last.
enum class SpaceState : uint8_t {
  ample,
  low,   // first mark: no client writes but deletions; reads, collection and moving away go on
  none,  // second mark: no appends
};

/// Bytes.
struct Room {
  uint64_t free = 0;        // that the state can still grow by, besides the reserve and what has yet to be flushed
  uint64_t above_mark = 0;  // of these, until the first mark
  uint64_t reusable = 0;    // in free pages of the state's file, which the file system counts as used
  uint64_t reserve = 0;     // that the store should have; a shrink leaves as much of the disk free
};

/// Of the last shrink since the store was opened (A12).
struct ShrinkStatus {
  bool is_running = false;
  uint32_t percent = 0;            // of the rows, copied
  std::optional<Error> failure{};  // why it was given up
};

struct SampleRequest {
  env::TableSpan span;
  size_t leaves = 256;  // at most
  uint64_t seed = 0;
  bool waits = true;  // for leaves that are not in memory
};

/// Valid during the call that it is passed to.
struct SampledRow {
  BytesView key{};
  BytesView value{};        // may be left empty if it is longer than a kilobyte
  size_t bytes = 0;         // of key and value
  double packed_bytes = 0;  // that it takes of a file whose pages are full
  bool is_newest = true;    // of table `data`: no later version has its user key
  double weight = 1;        // the number of rows that it stands for
};

enum class Sampled : uint8_t {
  all,    // each row, with weight 1
  some,   // sums by weight are unbiased estimates
  later,  // no row: the disk reads the leaves; ask again
};

/// One memtable on its way into LMDB. Flusher's.
class Flush {
 public:
  virtual ~Flush() = default;
  /// One synced transaction, or the file that goes before the first of several. True: the flush is complete, and log segments that it made needless are gone (W7);
  /// let the core finish() it.
  /// store_full: nothing was written, call again when there is space (W4). Any other error stops the store.
  virtual Result<bool> step() = 0;
  /// Some slices are in LMDB, so that it has to be completed.
  virtual bool has_begun() const = 0;
  /// The core may ask this once the flusher has told it of the last step.
  virtual bool done() const = 0;
  /// Whether LMDB may show a part of it (A2). The core asks this before the first step.
  virtual bool sliced() const = 0;
  /// Once it is done.
  virtual TreeWrites tree_writes() const { return {}; }
};

/// The state as of the last finished flush, for one reader (I1): no overlay, its own LMDB transaction.
/// One thread at a time. Pins LMDB pages: copy to a file, then destroy it.
class Snapshot {
 public:
  virtual ~Snapshot() = default;
  virtual Result<std::optional<Bytes>> get(env::Table table, BytesView key) = 0;  // the range record, of table `range`
  /// Appends rows of `spans`, in order, as puts to `chunk`, until it has about `bytes_max` more bytes.
  /// `spans` shrinks to what is left; empty: all has been read.
  virtual Result<void> read(std::vector<env::TableSpan>& spans, size_t bytes_max, env::WriteBatch& chunk) = 0;
};

class Engine {
 public:
  /// Opens or makes the store in `directory`: locks it, checks LMDB and log, and raises the incarnation and draws a
  /// nonce in a synced transaction (A6). Errors: refused (in use, another format), bad_data (damage, named),
  /// cannot_create, store_full, io.
  static Result<std::unique_ptr<Engine>> open(const std::string& directory, const StoreOptions& options);
  /// The same with the log's files, lock and directories on `files` (tests).
  static Result<std::unique_ptr<Engine>> open(const std::string& directory, const StoreOptions& options,
                                             env::FileSystem& files);
  virtual ~Engine() = default;

  virtual const Identity& identity() const = 0;
  /// The oracle has registered it: sets cluster and node, durably, once and for ever, and that the last of boots is known.
  /// refused: it belongs to another one.
  virtual Result<void> adopt(uint64_t cluster, NodeId node) = 0;
  /// The cluster goes on under this id (oracle/succession.hpp), and the store with it.
  virtual Result<void> succeed(uint64_t cluster) = 0;
  /// From now on, durably, only programs that know `level` (proto::program_level) open the store. Core's; waits for a slice of a flush.
  virtual Result<void> need(uint32_t level) = 0;
  /// What the log holds, in order, for replica/log_recovery.hpp. Empties it.
  virtual std::vector<proto::LogBatch> recovered() = 0;

  virtual env::State& state() = 0;
  /// Visits a random sample of the span's rows, as state() has them. bad_data: a page is damaged.
  virtual Result<Sampled> sample(const SampleRequest& request, const std::function<void(const SampledRow&)>& visit) = 0;
  virtual size_t overlay_bytes() const = 0;  // both memtables; to be bounded (A8)
  /// How full the current memtable is, for the choice of when to flush; at least half of its memory (LS13).
  virtual size_t flushable_bytes() const = 0;
  /// Ends the current memtable and starts a new one. At most one flush at a time: finish() comes first.
  virtual std::shared_ptr<Flush> cut(FlushPoint point) = 0;
  /// The flush is complete: reads go to its result, then its memtable leaves the overlay (A3).
  virtual void finish(Flush& flush) = 0;
  /// Instead of finish(), for a flush that has not begun and takes no further step: the next one has its rows, too (A9).
  virtual void take_back(Flush& flush) = 0;
  /// Reads go to LMDB's newest snapshot, so that the pages of older ones can be used again. Ends all views and cursors.
  virtual void follow() = 0;
  /// try_again: a sliced flush is under way (A2).
  virtual Result<std::unique_ptr<Snapshot>> snapshot() = 0;

  virtual wal::Log& log() = 0;
  /// After each flush and about once a second: spare segments, reserve, and how much space is left. Also one step of a merge
  /// and of a shrink.
  virtual Result<SpaceState> maintain() = 0;
  /// Flusher, instead of maintain() while the log waits for space: gives up the reserve, the free pages and a shrink.
  virtual Result<void> make_way() = 0;
  /// As of the last maintain(). Any thread.
  virtual Room room() const = 0;

  /// LS10: the cluster has level_of_runs, so runs may begin. Any thread.
  virtual void allow_runs() = 0;
  /// Whether maintain() should be called again soon, for the next step of a merge. Any thread.
  virtual bool is_merging() const = 0;
  /// Of the layers of runs that reads see, newest first. Core's.
  virtual std::vector<runs::LayerFigures> layers() const = 0;

  /// A12: begins to replace the state's files by smaller ones, unless it is doing so. It ends only if the core calls follow().
  virtual void shrink() = 0;
  virtual ShrinkStatus shrink_status() const = 0;
};

}  // namespace ddb::lmdb
