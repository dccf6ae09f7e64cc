// Where rows are changed: for each table an empty real one, "t$w", with the user's own constraints and triggers.
//
// A statement pages in the rows it needs, runs on the stage, and every change is caught by the preupdate hook and
// written to the buffer. Then the stage is emptied by rolling back SQLite's own transaction.
//
//   ST1. A row in the stage is the transaction's present version of it: changes happen in the stage alone, and each
//        is in the buffer before the statement's next step.
//   ST2. A row that a statement may change, or that may conflict with what it writes, is in the stage before SQLite
//        looks for it; but a plain INSERT looks for nothing: what it writes "must not exist", checked later.
//   ST3. Paging in fires no trigger and writes nothing to the buffer.
//   ST4. An UPDATE or DELETE evaluates its condition to page rows in, and again on the stage. If the two might differ, the load alone
//        evaluates it, and the statement changes the rows that it has chosen (chosen_rows.hpp).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "sql/constraint/deferred_unique.hpp"
#include "sql/constraint/foreign_key_checks.hpp"
#include "sql/numbering/row_ids.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/memory_guard.hpp"
#include "sql/row/query.hpp"
#include "sql/row/reader.hpp"
#include "sql/row/spill_queue.hpp"
#include "sql/row/write_buffer.hpp"
#include "sql/write/chosen_rows.hpp"
#include "sql/write/program_triggers.hpp"
#include "sql/write/row_watcher.hpp"
#include "sql/write/stage_rowids.hpp"
#include "sql/write/stage_set.hpp"
#include "sql/write/temporary_keys.hpp"

struct sqlite3;

namespace ddb::sql {

/// The stages of one connection. Not thread-safe.
class Stages {
 public:
  /// What the rows being processed are there for. The values are what "$live"() returns.
  enum class Pass : uint8_t {
    paging = 0,
    real = 1,
    dry = 2,  // inserts nothing: collects the keys that the rows claim
  };

  /// `numbers`: where drawn rowids are noted.
  Stages(sqlite3* db, RowIds& row_ids, RowidFloors& floors, DrawnNumbers& numbers, ForeignKeyChecks& foreign_keys,
         DeferredUnique& deferred_unique, ProgramTriggers& programs, const SpillPolicy& spill, MemoryGuard& guard);
  ~Stages();
  Stages(const Stages&) = delete;
  Stages& operator=(const Stages&) = delete;

  /// As SessionOptions::table_text. Before the first stage.
  void use_texts(std::function<std::string(const Table&, std::string_view)> text) { stages_.use_texts(std::move(text)); }
  /// Changes of the connection's temporary tables go there: SQLite has one hook for all.
  void tell_temporary(TemporaryKeys& keys) { temporary_keys_ = &keys; }
  /// As SessionOptions::watcher.
  void watch_by(RowWatcher* watcher) { watcher_ = watcher, rowids_.watch_by(watcher); }
  /// Triggers of users are made for stages, or not: those that are there stay as they are. False: it was so.
  bool use_triggers(bool on) { return stages_.use_triggers(on); }
  bool uses_triggers() const { return stages_.uses_triggers(); }
  /// Called behind each row that has changed where foreign keys have to act at once. Before the first stage.
  void act_by(std::function<Result<void>()> act) { act_ = std::move(act); }
  /// The rows that are paged in from now on are about to be deleted, and the foreign keys want to know.
  void expect_deletes(bool on) { expects_deletes_ = on; }
  /// Drops all stages. Between statements. The schema must outlive its use.
  Result<void> use_schema(const Schema& schema);
  /// Somebody else drops them.
  void forget();
  size_t count() const { return stages_.all().size(); }
  /// What the transaction sees and writes; `bytes_max`: of WriteBuffer::bytes().
  void use_transaction(Reader* reader, WriteBuffer* buffer, size_t bytes_max);

  /// Makes the stages that a statement on `table` (or view) needs, those of its triggers' targets included.
  /// `claims`: rows that conflict must be found (ST2). Between statements.
  Result<void> prepare(const std::string& table_or_view, bool claims) { return stages_.prepare(table_or_view, claims); }
  std::shared_ptr<OneRowTable> one_row(uint64_t table) { return stages_.one_row(table); }

  /// A trigger that is prepared changes a module's table (read/virtual_table.hpp), which keeps its data in this one.
  bool is_shadow_table(uint64_t table) const { return stages_.is_shadow_table(table); }

  /// One user statement, its foreign key actions included, is a begin and an end. In between, each run on the stages
  /// stands between begin_run and end_run, which empties them. `stays_open`: its transaction does, so lock_freed() has more to do.
  void begin_statement(bool stays_open);
  /// What was looked up holds no longer: a nested statement reads at a later time, or writes.
  void forget_absent() { absent_.clear(); }
  Result<void> begin_run(bool claims, bool foreign_keys);
  Pass set_pass(Pass pass) { return std::exchange(pass_, pass); }
  /// The next run writes one row of VALUES, if `alone`: SQLite computes it once more behind BEFORE triggers, with the same rowid.
  void begin_row(bool alone) { rowids_.begin_row(alone); }
  /// A load begins. The rows that it finds are to be changed, and locked so (K5); none: they are not.
  void lock_found(env::LockMode mode) { found_lock_ = mode, chosen_.clear(); }
  /// SN3: a load fails at a row that has been written since `snapshot`, as of which it reads. Nullptr: it reads the present.
  void load_as_of(const WriteBuffer::Past* snapshot) { loaded_as_of_ = snapshot; }
  /// How rows are locked that are in the way of an INSERT with a conflict clause. `several`: even if there is more than one key to look up.
  void lock_claims(env::LockMode mode, bool several) { claim_lock_ = mode, locks_claims_ = several; }
  /// K18: the rows of this run's dry pass end up with these columns as they are, so their parents can be locked with the rows in their way.
  void expect_parents(std::span<const size_t> columns) { proposed_.assign(columns.begin(), columns.end()); }
  /// Locks those that it has found. Errors: as Reader::lock().
  Result<void> lock_now();
  /// K5: locks the rows that the statement has deleted, or whose unique values it has changed, so that an INSERT of these values waits.
  Result<void> lock_freed();
  bool has_freed() const { return !freed_.empty(); }
  /// Of the rows that a load finds from now on, so many are paged in, up to piece_bytes, and the others noted.
  void page_at_most(size_t rows) { rows_left_ = rows; }
  /// From now on a run fails once its rows and claims take more memory than this. SIZE_MAX: no limit.
  void limit_memory(size_t bytes) { held_bytes_max_ = bytes; }
  /// Whether a run has failed for that reason, since the last call.
  bool take_outgrown() { return std::exchange(is_outgrown_, false); }
  /// Whether rows of a load wait for their piece. They are those of one table.
  bool has_noted() const { return noted_ && !noted_->empty(); }
  /// Instead of that, for a DELETE on a plain stage: only keys are noted. False: something needs the values of deleted rows.
  bool note_keys(uint64_t table, bool foreign_keys);
  /// Pages the next of them in. `erases`: but deletes those at once that a plain stage would keep as they are, and says how many.
  Result<size_t> page_noted(size_t rows, bool erases);
  void forget_noted();
  /// After the dry pass: pages in the rows that hold a claimed key, with at most two requests.
  /// `draws`: and the rowids that the rows will draw.
  Result<void> resolve_claims(bool draws = true);
  /// ST2, for a row that the caller has read.
  Result<void> page_in(uint64_t table, BytesView key, BytesView value) { return page_in(stages_.at(table), key, value); }
  /// The first error of hook or page-in; it tells more than SQLite's about the same failure.
  std::optional<Error> take_error();
  /// While on, runs keep what they do to temporary tables: rows of stages are deleted instead. Returns whether it was on.
  bool keep_temporary(bool on) { return std::exchange(keeps_temporary_, on); }
  /// True when SQLite has rolled back by itself (ON CONFLICT ROLLBACK).
  bool end_run();
  /// A stored row, and what decode_stored() has made of it.
  struct Found {
    const Bytes& key;
    const Bytes& value;
    const Row& row;
  };
  /// In place of a run, on a table that is prepared: writes one row that needs no stage (by_key.hpp). No `before`: it is inserted; no
  /// `after`: deleted.
  Result<void> change_row(uint64_t table, const Found* before, const Row* after, bool foreign_keys);
  /// The same of one new row of many. exists: the transaction has written one of its unique keys before.
  Result<void> insert_row(uint64_t table, const RowView& row, bool foreign_keys);
  /// For the next row that this inserts.
  Result<int64_t> draw_rowid(uint64_t table);
  /// Ids of tables that rows of were changed since the last call.
  std::set<uint64_t> take_written() { return std::exchange(written_, {}); }
  /// Prefixes of the token indexes whose totals this session is to fold after its commit (text/totals.hpp), since the last call.
  std::vector<Bytes> take_folds() { return stages_.take_folds(); }
  /// Remembers the rowids that rows brought.
  Result<void> end_statement() { return rowids_.end_statement(); }
  UsedRowids& used_rowids() { return rowids_.used(); }

  /// What the SQL functions of these names say while a statement changes rows: SQLite keeps the first by trigger, and so it is to be told of
  /// the one from before. nullopt: no trigger has changed anything that it may ask about.
  int64_t last_insert_rowid() const;
  std::optional<int64_t> changes_in_trigger() const { return counted_; }
  /// What SQLite has counted too much since begin_statement: rows that were paged in, less those of change_row().
  int64_t paged_rows() const { return paged_rows_; }
  /// The snapshot was asked for the key during this statement and has none.
  bool known_absent(BytesView key) const { return absent_.contains(key); }
  /// The key is that of a rowid which the statement has drawn: next to certainly nobody has it, and the commit finds out.
  bool drawn(BytesView key) const { return rowids_.is_drawn(key); }

 private:
  struct Hooks;  // SQLite's callbacks

  bool looks_up_claims() const { return claims_ || stages_.always_claims(); }
  Result<void> run_once(const std::string& sql);
  void on_temporary_change(int operation, const char* table, int64_t old_rowid, int64_t new_rowid);
  Result<void> empty_stages();
  Result<void> call_text(Stage& stage, bool command, int64_t number);
  Result<void> check_size();
  Result<void> hold(size_t bytes);
  Result<std::vector<env::KeyValue>> take_noted(size_t rows);
  Result<void> page_in(Stage& stage, BytesView key, BytesView value);
  Result<void> choose(Stage& stage, BytesView key, BytesView value, std::span<sqlite3_value*> packs);
  Result<size_t> erase_keys(const std::vector<env::KeyValue>& rows);
  Result<bool> erase_if_plain(Stage& stage, const Bytes& key, const Bytes& value);
  Result<void> claim_new_rowids(Stage& stage);
  Result<void> claim(Stage& stage, const RowView& row);
  Result<void> claim_rowid(Stage& stage, const RowView& row);
  Result<void> check_rowid(Stage& stage, const RowView* before, const RowView& after);
  struct Claimed;
  Result<void> get_claimed(const std::vector<std::pair<Stage*, IndexEntry>>& claims, std::span<const Bytes> keys, Claimed& out);
  Result<void> look_up(const std::vector<std::pair<Stage*, IndexEntry>>& claims);
  void on_change(int operation, const char* stage_name, int64_t old_rowid, int64_t new_rowid);  // ST1
  Result<void> write_change(Stage& stage, const RowView* before, const RowView* after);
  Result<std::optional<Row>> row_beyond(Stage& stage, const RowView& row, const StoredRow& stored);
  void tell_beyond(uint64_t table, const std::optional<Row>& before, const std::optional<Row>& after);
  Result<Bytes> counterpart_of(Stage& stage, const RowView& row);
  void note(const Result<void>& result);

  std::function<Result<void>()> act_;
  sqlite3* db_;
  ForeignKeyChecks& foreign_keys_;
  DeferredUnique& deferred_unique_;
  ProgramTriggers& programs_;
  const SpillPolicy& spill_;
  MemoryGuard& guard_;
  StageSet stages_;
  StageRowids rowids_;
  TemporaryKeys* temporary_keys_ = nullptr;
  RowWatcher* watcher_ = nullptr;
  bool notes_keys_ = false;
  Reader* reader_ = nullptr;
  WriteBuffer* buffer_ = nullptr;
  size_t bytes_max_ = 0;

  Stage* last_changed_ = nullptr;  // whose change the hook saw last
  Query begin_, rollback_;
  bool nested_ = false;  // the run stands in a transaction of the connection (temporary.hpp)

  Pass pass_ = Pass::paging;
  bool claims_ = false;
  bool keeps_temporary_ = false;
  bool expects_deletes_ = false;
  bool foreign_keys_on_ = false;
  size_t paged_bytes_ = 0;
  size_t held_bytes_ = 0;  // an estimate of the memory of this run
  size_t held_bytes_max_ = SIZE_MAX;
  bool is_outgrown_ = false;
  size_t buffered_bytes_ = 0;  // at the last check_size()
  const WriteBuffer::Past* loaded_as_of_ = nullptr;
  env::LockMode found_lock_ = env::LockMode::none;
  env::LockMode claim_lock_ = env::LockMode::no_key_update;
  bool locks_claims_ = false;
  std::vector<size_t> proposed_;  // see expect_parents()
  std::vector<Bytes> parents_;    // keys of the rows that these columns refer to
  std::vector<Bytes> found_;      // to be locked
  bool notes_freed_ = false;
  std::map<uint64_t, std::vector<Bytes>> freed_;  // by table; see lock_freed()
  size_t rows_left_ = SIZE_MAX;
  Stage* noted_stage_ = nullptr;
  std::optional<SpillQueue> noted_;
  bool noted_are_chosen_ = false;
  ChosenRows chosen_{db_};
  std::unordered_map<Bytes, Bytes> paged_;         // stored values of paged-in rows, by key
  std::unordered_map<Bytes, Bytes> counterparts_;  // of rows that change, by key; empty: there is none (DualWrite)
  std::vector<Bytes> counterparts_wanted_;         // keys to be looked up with the next one
  std::set<Bytes, std::less<>> looked_up_;         // claimed keys that need no second look in this run
  std::set<Bytes, std::less<>> absent_;            // those of the statement that the snapshot does not hold
  int64_t paged_rows_ = 0;
  std::vector<std::pair<Stage*, IndexEntry>> claimed_;  // in the dry pass
  std::set<uint64_t> written_;
  std::vector<ValueView> old_values_, new_values_;
  std::optional<Error> error_;
  std::optional<int64_t> counted_;  // rows that a trigger's last statement has changed
  std::pair<int64_t, int64_t>
      unnamed_insert_{};  // the rowid that the stage gave a row for want of one, and what is to be said instead
};

}  // namespace ddb::sql
