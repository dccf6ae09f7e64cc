// Transactions over the distributed key space, as the SQL layer sees them.
// Calls look synchronous: an implementation suspends the calling fiber or blocks the thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/bytes.hpp"
#include "base/field_list.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"
#include "env/clock.hpp"
#include "env/lease.hpp"

namespace ddb::env {

/// Longest user key.
constexpr size_t user_key_bytes_max = 64 << 10;

/// Longest key that a range begins or ends at where a program of an earlier release takes part; else see env/separator.hpp.
constexpr size_t bound_bytes_max = 501;

/// P13: marks next to a key, which are no rows' and never there: whoever commits after he had the key to himself, or shared it, erases one.
inline Bytes lock_of(const Bytes& key) { return key + '\0'; }
inline Bytes shared_lock_of(const Bytes& key) { return lock_of(key) + '\1'; }

/// CV1: the cells of rows (codec/row.hpp) on which a read depends. Bit i is cell i, and the last bit stands for all further ones, too.
using Cells = uint64_t;
constexpr Cells all_cells = UINT64_MAX;
/// Part of every read, because any statement may use the rowid in cell 0.
constexpr Cells least_cells = 1;
/// P12: the row only has to exist at the commit, whenever it was written.
constexpr Cells only_existence = 0;
constexpr Cells cell_bit(uint32_t cell) { return Cells{1} << (cell < 63 ? cell : 63); }

/// Keys in [start, end). An empty end means no upper bound.
struct KeySpan {
  Bytes start;
  Bytes end;
  uint64_t member = 0;  // not zero: only the keys of this table or index of a group, by the id in them (codec/group_key.hpp)
  Cells cells = all_cells;  // only in a read set: what was read of these rows. Older programs skip it, and validate all

  bool operator==(const KeySpan&) const = default;
  static constexpr auto fields() { return FieldList<&KeySpan::start, &KeySpan::end>{}; }
  static constexpr auto leading_field = &KeySpan::member;
  static constexpr auto trailing_field = &KeySpan::cells;
};

struct KeyValue {
  Bytes key;
  Bytes value;

  bool operator==(const KeyValue&) const = default;
  static constexpr auto fields() { return FieldList<&KeyValue::key, &KeyValue::value>{}; }
};

struct ScanRequest {
  KeySpan span;
  bool reverse = false;        // from the end of the span downwards
  uint32_t rows_max = 1024;    // page size in rows, at least 1
  uint32_t bytes_max = 1 << 20;  // a page ends at the first row that reaches this
  uint32_t ahead = 0;          // so many more pages may be read meanwhile, for whoever is likely to go on with the rest
  Bytes select = {};           // a codec::Selection: what is wanted of the rows; empty: all of all. rows_max: of what is wanted
  /// A hint for an ascending scan: all that is wanted lies in these spans of stored keys, which are ascending and disjoint. Empty: no hint.
  std::span<const KeySpan> only = {};
};

struct ScanPage {
  std::vector<KeyValue> rows;      // in scan order
  std::optional<KeySpan> rest;     // what remains to be scanned; nullopt: nothing
};

/// Asks a range to return the rows that index entries point to, if it has them (R8).
struct Follow {
  Bytes row_prefix;
  uint32_t index_columns = 0;
  Bytes select{};  // a codec::Selection that only names cells; empty: whole rows

  bool operator==(const Follow&) const = default;
  static constexpr auto fields() { return FieldList<&Follow::row_prefix, &Follow::index_columns, &Follow::select>{}; }
};

constexpr size_t batch_spans_max = 8192;

/// Asks for the first page of each of many spans (R7).
struct BatchRequest {
  std::vector<KeySpan> spans;  // of one table, none empty; 1 to batch_spans_max, the most urgent first
  bool reverse = false;
  uint32_t rows_max = 1024;      // for each span, at least 1
  uint32_t bytes_max = 1 << 20;  // for all spans together, roughly
  Bytes select{};                // as in ScanRequest; no totals or first rows if a span is a single key
  std::optional<Follow> follow{};
};

/// What a batch returns for one span.
struct SpanResult {
  bool is_read = false;
  uint32_t rows = 0;
  std::optional<KeySpan> rest{};  // as in ScanPage

  bool operator==(const SpanResult&) const = default;
  static constexpr auto fields() { return FieldList<&SpanResult::is_read, &SpanResult::rows, &SpanResult::rest>{}; }
};

struct BatchPage {
  std::vector<SpanResult> spans;                 // one for each span of the request
  std::vector<KeyValue> rows{};                  // span after span, each in scan order
  std::vector<std::optional<Bytes>> followed{};  // with Follow, one for each of `rows`; nullopt: that row was not read
};

/// The work that transactions have caused. The counts only rise.
struct ReadCounts {
  uint64_t requests = 0;       // to ranges, including commits and repetitions
  uint64_t round_trips = 0;    // requests that are under way together count as one
  uint64_t rows_examined = 0;  // by nodes, including index entries, deleted rows and rows that a selection drops
  uint64_t late_timestamps = 0;  // requests of queries that began as Snapshot::current, and needed the oracle after all (P22)
};

/// A range, and who answers for it, as far as that is known.
struct RangePlace {
  RangeId range;
  KeySpan span;
  NodeId node;          // zero: unknown
  std::string address;  // of the node; empty: unknown
  std::vector<std::string> followers{};  // the addresses of the nodes with its other replicas
};

/// A request of a transaction that a range has answered.
struct ReadTrace {
  Bytes key;            // within the range
  RangeId range;
  uint64_t rows = 0;    // in the answer: rows of scans, values of gets
  uint64_t bytes = 0;   // of these
  std::string address = {};  // of the node that answered; empty: unknown
  std::string reason = {};   // why that one, of a read of the past: "nearest", or what kept nearer ones from answering
  uint64_t examined = 0;     // as ReadCounts::rows_examined
};

enum class WriteKind : uint8_t {
  put = 1,
  insert = 2,  // the key must not exist at commit: else Code::exists, detail = key
  erase = 3,
};

struct Write {
  WriteKind kind = WriteKind::put;
  Bytes key;
  Bytes value;  // empty for erase
  /// At read committed, of what was read before it was written: when. It is to be unchanged since then; zero: nothing rests on it. Not sent.
  Timestamp since{};

  bool operator==(const Write&) const = default;
  static constexpr auto fields() { return FieldList<&Write::kind, &Write::key, &Write::value>{}; }
};

/// How a row is locked, weakest first: PostgreSQL's four modes. Two of them exclude each other if their numbers add up to more than 4 (K5).
enum class LockMode : uint8_t { none = 0, key_share = 1, share = 2, no_key_update = 3, update = 4 };

/// K5: a write that erases a key, or is the first to write it, excludes references to it.
inline LockMode lock_mode_of(const Write& write) { return write.kind == WriteKind::put ? LockMode::no_key_update : LockMode::update; }

/// What a read locks (K5): keys with a committed row in `mode`, and the others in `absent`, which an INSERT needs.
struct Lock {
  Lock(LockMode of_rows, LockMode of_others = LockMode::none) : mode{of_rows}, absent{of_others} {}

  LockMode mode;
  LockMode absent;
};

/// Keys that KvTxn::get_together() treats alike, and their values.
struct KeyGroup {
  std::vector<Bytes> keys;
  Lock lock = LockMode::none;  // none: they are only read
  bool validated = false;      // overrides KvTxn::validate_reads()
  std::vector<std::optional<Bytes>> values{};
};

/// A key that a later read will probably ask for, and how that will lock it.
struct KeyGuess {
  Bytes key;
  Lock lock = LockMode::none;
};

/// A point in a transaction; zero: its beginning.
struct LockMark {
  size_t locked = 0;          // rows
  uint32_t step = 0;          // counts what it has locked, kept and read
  bool undoes_reads = false;  // KvTxn::unlock_since() also forgets the later reads that P12 would validate
};

/// Row locks on their way from a transaction to the one that repeats it.
struct HeldLocks {
  Timestamp id{};  // by which leaders know them; zero: there are none
  std::vector<Bytes> keys{};
  uint32_t requests = 0;  // for locks, so far
};

/// What a transaction has read, for another one that reads at the same timestamp. On the wire: append fields only.
struct ReadSet {
  std::vector<KeySpan> spans{};
  std::vector<Bytes> steps{};  // where long pages have ended, so that a validation can go step by step

  static constexpr auto fields() { return FieldList<&ReadSet::spans, &ReadSet::steps>{}; }
};

/// Where a statement at read committed gets its timestamp.
enum class Snapshot : uint8_t {
  fresh,   // from the oracle
  reused,  // from the statement before, as long as leaders confirm that each row is still the newest (P16)
  shared,  // the same without that check: both are parts of one statement, and the earlier one has read; or PF4
  current,  // at any level, for the only query of a transaction: its first leader chooses (P20). read_ts() may rise once; no answer changes
};

struct SpilledWrites;

/// One transaction: reads one snapshot, at read_ts(); remembers every span it read (empty gaps
/// included) and has them validated at commit, so that it is strictly serializable, unless TxnOptions ask for less.
/// Its own writes are the caller's to overlay: they reach the store at commit only.
/// Errors of every call: conflict (restart the transaction), unavailable, try_again, too_long,
/// too_old, and, of commit alone, exists and unknown_outcome.
class KvTxn {
 public:
  virtual ~KvTxn() = default;
  virtual Timestamp read_ts() const = 0;
  /// One answer per key, in order; one request per range.
  virtual Result<std::vector<std::optional<Bytes>>> get(std::span<const Bytes> keys) = 0;
  /// The same, where not all columns are wanted: `select` is a codec::Selection that names these and nothing else. Answers may have more,
  /// but only these count as read (CV1). The same holds for the `select` of a scan.
  virtual Result<std::vector<std::optional<Bytes>>> get_columns(std::span<const Bytes> keys, const Bytes& /*select*/) { return get(keys); }
  /// CV1: of the rows that get() returns from now on, only these cells count as read. The caller must neither use nor keep the others.
  virtual void read_cells(Cells /*cells*/) {}
  /// Locks rows until the transaction ends, and reads them as they are then: read_ts() may rise meanwhile. Waits for
  /// whoever has locked them (K5 to K11). Also fails with busy, deadlock, and failed: "interrupted".
  virtual Result<std::vector<std::optional<Bytes>>> lock(std::span<const Bytes> keys, Lock /*how*/) { return get(keys); }
  /// How long each call waits for others' locks from now on. Nullopt: as long as it takes; zero: not at all.
  virtual void lock_timeout(std::optional<Duration> /*most*/) {}
  virtual LockMark lock_mark() const { return {}; }
  /// Unlocks the rows that it first locked after the mark, and no longer keeps those that it kept after it. Between calls.
  virtual void unlock_since(LockMark /*mark*/) {}
  /// Instead of a commit: its locks pass to the transaction that begins with the result, or else end within ten seconds. Between calls.
  virtual HeldLocks pass_locks() { return {}; }
  /// The next read takes a fresh timestamp, and fails with conflict if what was read before has changed by then (K2). Between calls.
  virtual void read_anew() {}
  /// Of one key that the transaction is likely to write: locks it as an UPDATE does.
  virtual Result<std::optional<Bytes>> get_for_update(const Bytes& key) {
    auto values = get({&key, 1});
    if (!values) return std::unexpected(std::move(values.error()));
    return std::move(values->front());
  }
  /// One key as it is now: the first read of a transaction that is likely to read nothing else and to write nothing. It takes no
  /// timestamp for that, and read_ts() stays zero.
  virtual Result<std::optional<Bytes>> get_now(const Bytes& key) {
    auto values = get({&key, 1});
    if (!values) return std::unexpected(std::move(values.error()));
    return std::move(values->front());
  }
  /// What is read ahead counts as read, and is kept for the scan of the page's rest that it was read for.
  virtual Result<ScanPage> scan(const ScanRequest& request) = 0;
  /// R7: reads many spans speculatively, with one request for each range, all at once. Any span may stay unread; scan() reads it then.
  /// The caller may use a result only while read_ts() is unchanged, and must pass what it uses to note_read().
  virtual Result<BatchPage> read_batch(const BatchRequest& request) { return BatchPage{std::vector<SpanResult>(request.spans.size())}; }
  /// R7: adds a span, which must not be empty, to the read set, with its `cells`.
  virtual void note_read(KeySpan /*span*/) {}
  /// K18: locks and reads all groups in one round trip, and fills in their values. False: that was not possible without waiting for a
  /// row lock or sending more requests. Some keys may be locked even then.
  virtual Result<bool> get_together(std::span<KeyGroup> /*groups*/) { return false; }
  /// PF1 to PF3: reads and locks these keys, which are in the order of their use, so that later reads of them need no request. It never
  /// waits for a row lock, and leaves out what fails. Between calls.
  virtual void prefetch(const std::vector<KeyGuess>& /*guesses*/) {}
  /// False once the transaction has discarded the prefetched rows, as it does before any wait.
  virtual bool has_prefetched() const { return false; }
  /// Forgets the prefetched rows, and unlocks those that no read has locked. Never suspends the caller.
  virtual void discard_prefetched() {}
  /// Under snapshot isolation: whether what is read from now on is validated at commit all the same, because more than the
  /// reader's own answer rests on it. Of a foreign key, for one.
  virtual void validate_reads(bool /*on*/) {}
  /// Under read committed (P13): the next statement begins, and reads at a time of its own. Between calls. `again`: it is the last one
  /// once more, and what that has read does not count.
  virtual void next_statement(bool /*again*/) {}
  /// Follows next_statement(). `fresh` may also come between later calls, and ends the reuse as read_anew() would at other levels.
  /// While it reuses a timestamp, any read can raise read_ts(), or fail with conflict if the statement's earlier reads have changed.
  virtual void choose_snapshot(Snapshot /*source*/) {}
  /// False also once a read has needed a fresh timestamp, such as a scan.
  virtual bool reuses_snapshot() const { return false; }
  /// All that the transaction has read; at read committed, its statement.
  virtual ReadSet read_set() { return {.spans = {KeySpan{}}}; }
  /// Another transaction has read this at read_ts(), on behalf of this one.
  virtual void add_reads(ReadSet reads) {
    for (KeySpan& span : reads.spans) note_read(std::move(span));
  }
  /// Under read committed: these, which the statement has read, are to be unchanged when the transaction commits, and no other that keeps
  /// them commits in between, unless neither wants them `alone`.
  virtual void keep(std::span<const Bytes> /*keys*/, bool /*alone*/) {}
  /// Nobody will go on with this rest of a scan.
  virtual void leave(const KeySpan& /*rest*/) {}
  /// From now on, what ranges answer is appended there; nullptr: no more. It must outlive the transaction, or that.
  virtual void trace(std::vector<ReadTrace>* /*to*/) {}
  /// The commit timestamp (read_ts when there is nothing to write). The transaction is over, either way.
  virtual Result<Timestamp> commit(std::vector<Write> writes) = 0;
  /// The same without the wait: what is returned waits, once. The transaction must outlive that.
  virtual std::function<Result<Timestamp>()> start_commit(std::vector<Write> writes) {
    return [done = commit(std::move(writes))] { return done; };
  }
  /// The commit also writes these. It must be given at least one write itself. False: this implementation only commits from memory.
  virtual bool attach(std::shared_ptr<const SpilledWrites> /*more*/) { return false; }
};

enum class Isolation : uint8_t {
  serializable,  // strictly
  snapshot,      // what was read may have changed by the time of the commit, unless it is written as well (P12)
  read_committed,  // the same, and each statement reads a snapshot of its own (P13)
};

/// A time that has passed, for what only reads.
struct Past {
  Timestamp at{};       // zero: none, it is about the present
  bool newest = false;  // or later: the newest that who answers first can tell by itself (X2)

  explicit operator bool() const { return static_cast<bool>(at); }
};

struct TxnOptions {
  Timestamp read_ts{};  // zero: fresh from the oracle
  Isolation isolation = Isolation::serializable;
  const Lease* lease = nullptr;  // it commits while this goes on, or not at all (conflict); must outlive it
  bool newest = false;           // as Past's, with read_ts; it only reads
  uint64_t session = 0;          // whom others are told that they wait for; zero: nobody in particular
  const std::atomic<bool>* interrupted = nullptr;  // ends a wait for locks, soon; must outlive it
  std::atomic<bool>* waiting = nullptr;            // set while it waits for others' locks; must outlive it
  HeldLocks locks{};                               // that it has from the start
  ReadCounts* counts = nullptr;                    // its work is added there; must outlive it
  /// From Kv::now(), after the transaction's first statement began: its first read, which is no get_now(), need not ask again.
  Timestamp first_ts{};
};

/// Writes of keys that nobody else reads or writes meanwhile. They become durable in pieces, several at a time; an error, be it of an
/// earlier piece, leaves some of them there.
class KvLoad {
 public:
  virtual ~KvLoad() = default;
  /// Keys in ascending order, each once. Returns when there is room for more. What is written twice keeps its order.
  virtual Result<void> write(std::vector<Write> writes) = 0;
  /// All of it is durable, and read by whoever begins from now on.
  virtual Result<void> finish() = 0;
};

class Kv {
 public:
  virtual ~Kv() = default;
  virtual Result<std::unique_ptr<KvTxn>> begin(const TxnOptions& options) = 0;
  virtual std::unique_ptr<KvLoad> load() = 0;
  /// Fresh from the oracle.
  virtual Result<Timestamp> now() = 0;
  /// What is known of that without asking: the highest timestamp that came from the oracle, and about how late it is by the time that
  /// has passed since. Zero: nothing.
  struct Lately {
    Timestamp given;
    Timestamp now;
    Duration age{};  // since `given` was asked for
  };
  virtual Lately lately() const { return {}; }
  /// The ranges that have keys of the span, by key; empty: there is nothing to tell about them.
  virtual Result<std::vector<RangePlace>> places(const KeySpan& /*span*/) { return std::vector<RangePlace>{}; }
};

}  // namespace ddb::env
