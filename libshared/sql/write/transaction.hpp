// One transaction of a session: schema version, snapshot, buffered writes, savepoints.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "env/kv.hpp"
#include "sql/catalog/catalog.hpp"
#include "sql/catalog/open_writers.hpp"
#include "sql/catalog/own_tables.hpp"
#include "sql/row/reader.hpp"
#include "sql/row/write_buffer.hpp"

namespace ddb::sql {

/// How a session waits for others' locks, as env::KvTxn says. Only `interrupted` and `waiting` are another thread's matter.
struct LockLimits {
  uint64_t session = 0;
  std::optional<Duration> timeout{};
  std::atomic<bool> interrupted = false;
  mutable std::atomic<bool> waiting = false;
  mutable env::ReadCounts counts{};  // of all transactions of the session
};

/// A transaction that begins with its first request: what reads nothing and writes nothing asks nobody.
class LazyTxn final : public env::KvTxn {
 public:
  /// Whether what was just read counts (SC6). True: and all that will be read at the same timestamp.
  using Vouch = std::function<Result<bool>()>;

  /// `as_of`: what it reads at; none: when it begins. `isolation` is looked at when it begins. `lease`: it commits under.
  LazyTxn(env::Kv& kv, env::Past as_of, const env::Isolation& isolation, const env::Lease& lease, const LockLimits& limits,
          Vouch vouch)
      : kv_{kv}, as_of_{as_of}, isolation_{isolation}, lease_{lease}, limits_{limits}, vouch_{std::move(vouch)} {}

  bool begun() const { return txn_ != nullptr; }
  Timestamp read_ts() const override { return txn_ ? txn_->read_ts() : Timestamp{}; }
  Result<std::vector<std::optional<Bytes>>> get(std::span<const Bytes> keys) override;
  Result<std::vector<std::optional<Bytes>>> get_columns(std::span<const Bytes> keys, const Bytes& select) override;
  Result<std::optional<Bytes>> get_for_update(const Bytes& key) override;
  Result<std::vector<std::optional<Bytes>>> lock(std::span<const Bytes> keys, env::Lock mode) override;
  Result<std::optional<Bytes>> get_now(const Bytes& key) override;
  Result<env::ScanPage> scan(const env::ScanRequest& request) override;
  Result<env::BatchPage> read_batch(const env::BatchRequest& request) override;
  void note_read(env::KeySpan span) override;
  Result<bool> get_together(std::span<env::KeyGroup> groups) override;
  void prefetch(const std::vector<env::KeyGuess>& guesses) override {
    if (begin()) txn_->prefetch(guesses);
  }
  bool has_prefetched() const override { return txn_ && txn_->has_prefetched(); }
  void discard_prefetched() override {
    if (txn_) txn_->discard_prefetched();
  }
  /// Until it is nullopt again, this counts for lock() instead of the session's limit.
  void lock_timeout(std::optional<Duration> most) override { timeout_ = most; }
  void read_cells(env::Cells cells) override;
  void validate_reads(bool on) override;
  void next_statement(bool again) override;
  void choose_snapshot(env::Snapshot source) override {
    is_lone_ = source == env::Snapshot::current;
    if (txn_) txn_->choose_snapshot(source);
  }
  bool reuses_snapshot() const override { return txn_ && txn_->reuses_snapshot(); }
  env::ReadSet read_set() override { return txn_ ? txn_->read_set() : env::ReadSet{}; }
  void add_reads(env::ReadSet reads) override { txn_->add_reads(std::move(reads)); }
  void keep(std::span<const Bytes> keys, bool alone) override {
    if (txn_) txn_->keep(keys, alone);
  }
  env::LockMark lock_mark() const override { return txn_ ? txn_->lock_mark() : env::LockMark{}; }
  void unlock_since(env::LockMark mark) override {
    if (txn_) txn_->unlock_since(mark);
  }
  env::HeldLocks pass_locks() override { return txn_ ? txn_->pass_locks() : env::HeldLocks{}; }
  void read_anew() override {
    if (txn_) txn_->read_anew();
  }
  void leave(const env::KeySpan& rest) override;
  void trace(std::vector<env::ReadTrace>* to) override;
  Result<Timestamp> commit(std::vector<env::Write> writes) override;
  bool attach(std::shared_ptr<const env::SpilledWrites> more) override { return begin() && txn_->attach(std::move(more)); }
  /// Its commit waits for nobody's locks: conflict.
  void wait_no_more() { waits_ = false; }
  /// Now, if it has not yet, and with these locks.
  Result<void> begin(env::HeldLocks locks = {});
  /// Sends all calls to `other` from now on. Returns the one that got them so far; nullptr: none has begun.
  std::unique_ptr<env::KvTxn> exchange(std::unique_ptr<env::KvTxn> other);

 private:
  template <class T>
  Result<T> vouched(Result<T> answer);

  env::Kv& kv_;
  const env::Past as_of_;
  const env::Isolation& isolation_;
  const env::Lease& lease_;
  const LockLimits& limits_;
  const Vouch vouch_;
  std::optional<Duration> timeout_;
  Timestamp vouched_at_{};
  env::Cells cells_ = env::all_cells;
  bool validates_ = false;
  bool is_lone_ = false;  // P20
  bool waits_ = true;
  std::vector<env::ReadTrace>* trace_ = nullptr;
  std::unique_ptr<env::KvTxn> txn_;
};

/// Of a commit that may or may not have happened: only the present tells.
constexpr Timestamp unknown_commit{UINT64_MAX};

/// Not thread-safe. Dropped without commit(), it has not happened.
class Transaction {
 public:
  /// `as_of`, if there is one: it only reads, at that. `isolation` must outlive it, and may change until begun(); so must `limits` and `spill`, which may
  /// change between calls.
  Transaction(env::Kv& kv, SchemaPin pin, env::Past as_of, const env::Isolation& isolation, const LockLimits& limits,
              const SpillPolicy& spill)
      : spill_{spill},
        pin_{std::move(pin)},
        schema_{pin_.schema()},
        as_of_{as_of},
        txn_{kv, as_of, isolation, pin_, limits, [this] { return vouch(); }},
        reads_{kv, txn_, [this](uint64_t table) { pin_.touch(table); }} {}
  Transaction(const Transaction&) = delete;
  Transaction& operator=(const Transaction&) = delete;

  /// Tables with ids of the ticket are the transaction's own from now on.
  void use(const DraftTicket* ticket) {
    reads_.use(ticket);
    buffer_.count_apart([this](BytesView key) { return owns(key); });
    defines_ = true;
  }
  /// It may commit only while the gateway has this lease; zero: any.
  void only_under(LeaseId lease) { under_ = lease; }
  /// SC12: `minds` tells whether a transaction whose outcome is unknown may concern this one.
  void mind(std::function<bool(const InDoubtSchema&)> minds) { minds_ = std::move(minds); }
  /// Asked once it has read at another time than before, and when it goes on under another version: the gateway may have stood still
  /// meanwhile. An error is that of the request under way.
  void ask_before_going_on(std::function<Result<void>()> may) { may_go_on_ = std::move(may); }
  /// Asked when the commit holds its schema version, before anything is sent. An error is that of the commit.
  void ask_before_commit(std::function<Result<void>()> may) { may_commit_ = std::move(may); }
  /// Locks and erases a key that is no row's. The transaction commits only if no other that does so has committed since.
  Result<void> write_guard(const Bytes& key);
  /// The key belongs to a table that the transaction has made.
  bool owns(BytesView key) const { return reads_.owns(key); }
  /// It has read and written nothing yet, so any version will do.
  bool is_untouched() const { return !txn_.begun() && buffer_.empty() && !as_of_; }
  /// Of such a one: begins under this version.
  void start_over(SchemaPin pin);
  /// Whether the version that it began with may be out of use.
  bool is_outdated() const { return pin_.left() == Duration{}; }
  /// Goes on under the newest version. conflict: a table that the transaction has read or written is another now.
  Result<void> renew();
  /// The same under a version that is held already.
  Result<void> renew(SchemaPin pin);
  /// The same, and later statements use this version.
  Result<void> adopt(SchemaPin pin);
  /// SC4: it commits only if nobody decides meanwhile what became of the transaction of that name.
  Result<void> watch(const std::string& name);
  /// Its own commit changes the schema, and waits until nobody uses the version: not for itself. It reads no more, and commits its rows
  /// after renew(pin).
  void leave_schema() {
    pin_.release();
    changes_schema_ = true;
    txn_.wait_no_more();  // everybody's definitions wait for this one
  }
  /// Has the rows of its own tables written to where they belong, if that is worth it, or `all` of them, and no savepoint may want
  /// them back. An error ends the transaction; exists: two rows have the key in detail.
  Result<void> place_own(bool all);
  /// As place_own(false), between the pieces of one statement. Once it has placed rows, those that follow them in key order go sooner.
  /// `last`: the highest key of the last batch; empty at first.
  Result<void> stream_own(Bytes& last);
  /// There may be rows of own tables in the store.
  bool has_placed() const { return reads_.placed(); }
  /// At the commit: writes to tables that the transaction itself has dropped since.
  Result<void> forget_rows_without_table(const Schema& schema);
  /// Somebody has put more there.
  void look_again() { reads_.look_again(); }
  /// A statement has written to this table.
  void touch(uint64_t table) { reads_.touch(table); }
  /// Its entry among the open writers.
  OpenWriters::Ticket& writer() { return writer_; }
  /// Keeps new writers of these tables waiting until the transaction ends (open_writers.hpp).
  Result<void> close_gates(const std::set<uint64_t>& tables, env::LockMode mode = env::LockMode::share);
  /// Before a change of the table: waits for another transaction's TRUNCATE, unless that may be waiting for this one.
  Result<void> pass_gate(OpenWriters& writers, uint64_t table);
  /// Others may have to wait for it.
  bool has_locks() const { return locked_keys() > 0 || writer_ != nullptr; }
  /// As OwnTables's.
  std::set<uint64_t> used() const { return reads_.used(); }
  const std::map<uint64_t, Timestamp>& scanned() const { return reads_.scanned(); }
  void sample(bool on) { reads_.sample(on); }
  /// It writes to tables that others know.
  bool writes_shared() const;

  bool only_reads() const { return static_cast<bool>(as_of_); }
  /// X3: the highest timestamp that it has read or committed at. Of what was read as of now: once it is over.
  Timestamp seen() const { return std::max(committed_, txn_.read_ts()); }
  bool begun() const { return txn_.begun(); }  // it has read something
  /// As env::KvTxn. Between statements, or at the end of one.
  void validate_reads(bool on);
  void next_statement(bool again);
  /// As env::KvTxn, right after next_statement().
  void choose_snapshot(env::Snapshot source);
  bool reuses_snapshot() const { return txn_.reuses_snapshot(); }
  /// Returns the statement's timestamp, which only a lock can move from now on. It may have to read for that, and does so in the
  /// first range of `near`, which must not be in a group. Errors: of env::KvTxn.
  Result<Timestamp> fix_snapshot(const Table* near = nullptr);
  env::ReadSet read_set() { return txn_.read_set(); }
  /// As env::KvTxn. A guess does not count as a use of its table.
  void prefetch(const std::vector<env::KeyGuess>& guesses) { txn_.prefetch(guesses); }
  bool has_prefetched() const { return txn_.has_prefetched(); }
  void discard_prefetched() { txn_.discard_prefetched(); }
  /// FR2: another gateway has read this from these tables, at that timestamp. conflict: the schema has changed.
  Result<void> add_reads(std::span<const uint64_t> tables, env::ReadSet reads);
  /// K26: reads stored rows through `other` from now on, beneath the same writes. Returns what it has used so far, which the caller
  /// must pass back before the transaction locks, writes or commits. Between statements.
  std::unique_ptr<env::KvTxn> read_through(std::unique_ptr<env::KvTxn> other);
  /// K13: the locks of a transaction that is repeated pass to the repetition, before that reads.
  env::HeldLocks pass_locks() { return txn_.pass_locks(); }
  Result<void> take_locks(env::HeldLocks locks) {
    has_taken_locks_ = true;
    return txn_.begin(std::move(locks));
  }
  size_t locked_keys() const { return txn_.lock_mark().locked; }
  /// K7: unlocks what it has locked since the newest savepoint, or all.
  void unlock_since_savepoint();
  /// SC13: waits until no other transaction changes the definition of this table or view, and keeps others from it.
  Result<void> lock_definition(uint64_t object);
  /// As env::KvTxn. Between statements.
  void read_anew();
  WriteBuffer& buffer() { return buffer_; }
  /// As WriteBuffer::make_room().
  Result<void> make_room() { return buffer_.make_room(spill_); }
  Reader& reader() { return reader_; }
  void trace(std::vector<env::ReadTrace>* to) { txn_.trace(to); }

  /// Of these keys, which are believed absent, the first that the snapshot holds: Code::exists, detail = key. `inserts`: those who are about to
  /// insert them as well wait until the transaction ends (K5), and so does this one for them, and for those that free one. Of
  /// many thousands only the first are locked.
  Result<void> check_absent(const std::vector<Bytes>& keys, bool inserts = false);

  /// K18: checks in one round trip that the parents exist, as rows or as entries of unique indexes, and marks the `inserted` keys as
  /// checked if it has done check_absent(inserted, true) on the way. The rows behind entries are locked in a second round trip.
  /// False: it cannot confirm all that without waiting, and has kept no new lock; the caller then checks one after the other.
  Result<bool> check_together(std::vector<Bytes> parent_rows, std::vector<Bytes> parent_entries, std::vector<Bytes> inserted);

  /// Over, either way. Code::exists: a key that an INSERT believed absent is there; detail = key. `marker`: is written with the rest.
  Result<void> commit(std::vector<env::Write> markers = {});

  /// `definitions`: of the draft (Draft::mark). `undoes_reads`: as env::LockMark's.
  void add_savepoint(std::string name, size_t definitions, bool undoes_reads) {
    savepoints_.push_back({std::move(name), buffer_.mark(), definitions, txn_.lock_mark()});
    savepoints_.back().locks.undoes_reads = undoes_reads;
  }
  /// The newest savepoint of that name becomes the newest of all. Its `definitions`; nullopt: there is none.
  std::optional<size_t> roll_back_to(std::string_view name);
  /// The savepoint and all newer ones are forgotten; false: there is none.
  bool release(std::string_view name);
  std::vector<std::string> savepoint_names() const;  // oldest first
  std::vector<size_t> definitions_of_savepoints() const;
  bool has_savepoints() const { return !savepoints_.empty(); }
  /// The newest savepoint of that name is the oldest of all.
  bool is_outermost(std::string_view name) { return !savepoints_.empty() && find(name) == savepoints_.begin(); }

 private:
  Result<void> place_buffered();
  Result<void> check_erased_inserts();
  Result<void> find_present(const std::vector<Bytes>& keys, bool locks);
  Result<bool> lock_parents_of(const env::KeyGroup& entries);
  bool is_ahead_of(const std::set<uint64_t>& truncated) const;
  struct Savepoint {
    std::string name;
    WriteBuffer::Mark mark;
    size_t definitions;
    env::LockMark locks;
  };
  Result<void> enter_commit();
  void touch_again();
  Result<bool> vouch();
  Result<void> sees_whole();
  Result<void> may_go_on() const { return may_go_on_ ? may_go_on_() : Result<void>{}; }
  Result<void> check_tables(const Schema& now);
  bool still_fits(const Table& table, const Schema& now) const;
  std::vector<Savepoint>::iterator find(std::string_view name);

  const SpillPolicy& spill_;
  SchemaPin pin_;
  std::function<Result<void>()> may_go_on_;
  std::function<Result<void>()> may_commit_;
  std::function<bool(const InDoubtSchema&)> minds_;
  LeaseId under_{};
  bool defines_ = false;
  Timestamp whole_at_{};  // SC12: schema_ has all definitions that had committed by then
  bool changes_schema_ = false;
  std::shared_ptr<const Schema> schema_;  // that it began with
  const env::Past as_of_;
  Timestamp committed_;
  LazyTxn txn_;
  OwnTables reads_;
  WriteBuffer buffer_;
  Reader reader_{reads_, buffer_};
  std::vector<Savepoint> savepoints_;
  OpenWriters::Ticket writer_;
  std::set<uint64_t> closed_gates_;        // by table
  bool has_taken_locks_ = false;           // over from an earlier attempt
  size_t locked_absent_ = 0;               // keys
  std::pair<uint64_t, size_t> checked_{};  // the schema version that so many touched tables fit
};

}  // namespace ddb::sql
