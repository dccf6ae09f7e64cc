// Runs queries and changes inside one transaction at a time, on one SQLite connection.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "env/kv.hpp"
#include "sql/access/authorizer.hpp"
#include "sql/catalog/catalog.hpp"
#include "sql/catalog/draft.hpp"
#include "sql/constraint/deferred_unique.hpp"
#include "sql/constraint/foreign_key_checks.hpp"
#include "sql/numbering/random_numbers.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/savepoints.hpp"
#include "sql/pausing_rows.hpp"
#include "sql/plan.hpp"
#include "sql/read/list_table.hpp"
#include "sql/read/read_table.hpp"
#include "sql/read/route.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/session.hpp"
#include "sql/write/stage.hpp"
#include "sql/write/temporary.hpp"
#include "sql/write/temporary_keys.hpp"
#include "sql/write/transaction.hpp"

struct sqlite3_context;
struct sqlite3_value;

namespace ddb::sql {

class Optimizer;

/// A statement as the client gave it.
struct Request {
  std::string_view sql;
  std::span<const Parameter> parameters;
  const ParsedStatement* parsed = nullptr;  // of `sql`, when that is done already
};

/// What a statement did. The rows of RETURNING wait here until it is certain that they are true.
struct Outcome {
  StatementResult result;
  std::vector<ColumnInfo> columns;
  std::vector<std::vector<Value>> rows;
  std::shared_ptr<SpillQueue> spilled{};  // rows that come before `rows`; null: none
};

/// Restarting gives the transaction a newer snapshot, which may help.
inline bool worth_restarting(const Error& error) { return error.code == Code::conflict || error.code == Code::too_old || error.code == Code::deadlock; }

/// Not thread-safe, but for interrupt(). Statements are atomic: a failed one leaves the transaction as it was, unless
/// transaction_lost() or kept_changes() say otherwise.
class Executor {
 public:
  Executor(env::Kv& kv, Catalog& catalog, const SessionOptions& options);
  ~Executor();
  Result<void> open();

  /// What transactions that begin from now on read and write through instead of the key space given; null: that one.
  void commit_through(env::Kv* named) { named_ = named; }
  /// As Transaction's, from now on.
  void only_under(LeaseId lease) {
    under_ = lease;
    if (txn_) txn_->only_under(lease);
  }

  bool in_transaction() const { return txn_ != nullptr; }
  /// Pins the newest schema; nothing when a transaction is there. `as_of`: as Transaction's. `one_statement`: it is to run one.
  Result<void> begin(const env::Past& as_of = {}, bool one_statement = false);
  /// Over, either way, but for a deferred foreign key: then `still_open`. `edit`: its changes of roles' rights; empty: none.
  SqlResult<void> commit(bool& still_open, const Draft::EditAccess& edit = {});
  /// What is missing although the last commit succeeded; empty: nothing.
  std::string take_unfinished() { return std::exchange(unfinished_, {}); }
  void rollback();
  Transaction& transaction() { return *txn_; }
  const Schema& schema() const { return *schema_; }  // of the transaction
  const std::shared_ptr<const Schema>& shared_schema() const { return schema_; }

  /// SC13, before a definition: waits for other transactions that change the same table or view. In a transaction it keeps the lock, and
  /// schema() is the newest afterwards if that matters. Otherwise the lock lasts as long as the result. Errors: as env::KvTxn::lock().
  SqlResult<std::unique_ptr<env::KvTxn>> lock_definition(const ParsedStatement& s);
  /// DDL. In a transaction it alone sees what that does, until it commits. A failure leaves it as it was.
  SqlResult<void> define(std::string_view ddl);
  SqlResult<void> alter(const AlterTable& wanted);
  /// Gives objects other texts in the open transaction.
  SqlResult<void> restate(std::span<const Restatement> restatements);
  /// A point to come back to with undo_definitions(), which does nothing to rows.
  Draft::Mark definitions() const { return draft_ ? draft_->mark() : 0; }
  /// The transaction has made the table: nobody else has rows in it before the commit.
  bool made(const Table& table) const { return draft_ && draft_->owns(table.id); }
  Result<void> undo_definitions(Draft::Mark mark);
  /// Before a statement: those that only earlier ones could have come back to are forgotten.
  void forget_definitions();
  /// The schema as the session sees it now, in a transaction or not, and its shadow: see Catalog::with_shadow.
  std::shared_ptr<const Schema> present_schema() const { return txn_ ? schema_ : catalog_.schema(migration); }
  /// `schema` with the dropped tables that a read of the past may use: a superuser's all, others' those that they owned, because rights on
  /// them can no longer be revoked.
  Result<std::shared_ptr<const Schema>> as_of_schema(const std::shared_ptr<const Schema>& schema, const env::Past& as_of);
  Result<void> with_shadow(const std::function<Result<void>(sqlite3*)>& use);

  /// Of DatabaseNumbers, in the transaction. `locks`: nobody else sets it until the transaction ends.
  Result<int64_t> number(std::string_view name, bool locks);
  SqlResult<void> set_number(std::string_view name, int64_t value);

  /// Nothing that other sessions see may be changed.
  bool is_read_only() const { return query_only || options_.read_only; }
  /// K5, after a commit has failed with this error. If a unique value was in its way, waits for a transaction that is about to free it, and
  /// returns a conflict if the value is gone then.
  SqlError unless_freed(SqlError error);

  /// Those of users run, or do not. Between statements.
  Result<void> use_triggers(bool on);
  /// SAVEPOINT, RELEASE or ROLLBACK TO, which the transaction has done, for temporary objects.
  Result<void> change_savepoints(StatementKind kind, std::string_view name);
  /// What is or would be temporary; the DDL among it goes through run().
  const Temporary& temporary() const { return temporary_; }
  /// ON COMMIT DELETE ROWS of the temporary table that has just been made.
  void empty_at_commit() { temporary_.empty_at_commit(); }

  /// As FOR UPDATE and FOR SHARE want it: what the transaction has begun to read may change under snapshot isolation, what it
  /// reads from now on may not. If a query is next, it locks the rows that it reads (K5).
  void lock_reads(env::LockMode mode);
  env::LockMode next_locks() const { return next_locks_; }  // none: the next query is none of those
  /// As Session::lock_rows().
  Result<bool> lock_rows(std::span<const Bytes> keys, env::LockMode mode, bool waits);
  /// The same of whatever it reads from now on, until it ends: nobody else is to change these tables.
  void lock_all_reads();
  /// Under read committed: the statement that has failed is run again, and what it had read does not count (P13).
  void repeat_statement() { repeats_ = true; }
  /// The deferred foreign keys, before the transaction ends.
  SqlResult<void> check_deferred();
  /// SET CONSTRAINTS ALL.
  SqlResult<void> defer_constraints(bool defer);
  /// SET CONSTRAINTS constraint, of a UNIQUE. Any other that is deferred defers all foreign keys; made IMMEDIATE they go on to wait.
  SqlResult<void> defer_constraint(std::string_view constraint, bool defer);
  /// What both have said, which a transaction that is done again begins with.
  struct Deferring {
    bool none = false;
    bool keys = false;  // foreign ones that are DEFERRABLE
    DeferredUnique::Said unique{};
  };
  Deferring deferring() const { return {no_deferring, checks_.defers(), deferred_unique_.said()}; }
  void defer_as(const Deferring& said) {
    no_deferring = said.none;
    checks_.defer(said.keys);
    temporary_keys_.defer(said.keys);
    deferred_unique_.say(said.unique);
  }

  /// In the transaction that begin() began. Queries stream to `sink`; changes leave their rows in the outcome.
  /// `check_unique`: keys believed absent are looked up now, not at commit.
  SqlResult<Outcome> run(const Request& request, RowSink& sink, bool check_unique);
  /// The next query may wait between its rows, as `rows` wants it, which it gives them to. Until forget_waiting(), or its end.
  void let_wait(const std::shared_ptr<PausingRows>& rows, std::span<const Parameter> parameters);
  void forget_waiting();
  /// What let_wait() was given, and the query is to be run with.
  std::span<const Parameter> kept_parameters() const { return waiting_->parameters; }
  /// A query does. Then nothing but go_on() and rollback() may be done here.
  bool waits() const { return waiting_ && waiting_->plan != nullptr; }
  /// `all`: it does not wait any more. An error has been told to the rows, too.
  SqlResult<void> go_on(bool all);

  /// From now on, reads are told to `log`; nullptr: no more. It must outlive that.
  void trace(RouteLog* log);
  /// In the transaction that begin() began, with a dry log: what the statement would read, as far as that is known without.
  SqlResult<void> route(const Request& request, RouteLog& log);
  Result<RouteRows> routed(const RouteLog& log) { return route_rows(kv_, *schema_, log); }
  Result<RouteRows> analyzed(const RouteLog& log, double ms) { return analyzed_rows(kv_, *schema_, log, ms); }

  /// What the statement is and returns.
  SqlResult<std::shared_ptr<Plan>> plan(std::string_view sql);
  /// The text has a plan: it is a query or a change.
  bool knows(std::string_view sql) { return planner_.find(sql) != nullptr; }
  /// It is a query with a plan.
  bool knows_query(std::string_view sql) {
    const auto plan = planner_.find(sql);
    return plan != nullptr && !plan->changes();
  }
  /// X3: the highest timestamp that the session has read or committed at; unknown_commit: ask for the present.
  Timestamp seen() const { return txn_ ? std::max(seen_, txn_->seen()) : seen_; }
  void set_seen(Timestamp ts) { seen_ = ts; }

  /// Before the first statement; nullptr: there is no interpreter. It must outlive the statements.
  void use_routines(Routines* routines);
  /// A statement runs, so another one is nested in it (write/routines.hpp).
  bool is_running() const { return !running_.empty(); }
  SqlResult<Session::Description> describe_within(std::string_view sql, Session::Description description);
  /// For a module that a trigger has called (executor_modules.cpp).
  bool changes_shadow_table(const ParsedStatement& s) const;
  SqlResult<StatementResult> change_shadow_table(std::string_view sql, std::span<const Parameter> parameters);
  /// Its transaction stays open behind it.
  void stay_open() { one_statement_ = false; }
  /// The next nested statement reads at a time of its own.
  bool renews_snapshot() const;
  /// The statement that has failed has left nothing behind, not even by its nested ones.
  bool may_repeat_alone() const { return !transaction_lost_ && !left_changes_; }
  /// Before a nested definition. 0A000.
  SqlResult<void> may_define_within();
  /// As Session::as_owner().
  SqlResult<void> as_owner(uint64_t object, const std::function<void(uint64_t)>& body);
  /// Triggers that wait for the commit; false: only those that are no longer deferred.
  SqlResult<void> run_deferred_triggers(bool all = true);
  ProgramTriggers& program_triggers() { return triggers_; }
  /// As Session's.
  void continue_change(NextPart next);
  /// Between two statements: what continue_change() has said of the next one.
  NextPart next_part() { return triggers_.parts(false) != nullptr ? triggers_.parts(false)->next : NextPart::none; }

  /// The last statement has ended the whole transaction: ON CONFLICT ROLLBACK, or a schema that moved on.
  bool transaction_lost() const { return transaction_lost_; }
  /// ON CONFLICT FAIL has kept what the failed statement had done before.
  bool kept_changes() const { return kept_changes_; }
  /// The statement has failed because a rowid that was drawn for it is taken: another may be free.
  bool drew_taken_rowid(const Error& error) const { return error.code == Code::exists && stages_.drawn(error.detail); }

  /// Whose rights statements have; everybody: all.
  void act_as(uint64_t role);
  uint64_t role() const { return role_; }
  /// As they are now (SE10), whatever schema the transaction sees. refused: the role is gone.
  Result<const Rights*> rights();
  /// The same for any role.
  Result<Rights> rights_of(uint64_t role);
  /// The catalog of the main database, which has the roles. Errors: of env::Meta.
  Result<Catalog*> role_catalog();
  /// The cluster's roles as they are now. Errors: of env::Meta.
  Result<std::shared_ptr<const Access>> roles();
  /// As Session::may_lock_rows().
  SqlResult<void> may_lock_rows(const std::string& relation, const Rights& rights, int depth = 0);
  /// PRAGMA foreign_keys, by the session's role.
  void use_foreign_keys(bool on);
  /// In lower case, the tables, views and indexes of the present schema that the role has no right to at all, which nobody tells it of (SE9).
  /// nullptr: it sees everything.
  std::shared_ptr<const std::set<std::string>> hidden();
  /// As the running statement was judged, or else the last one.
  bool may(Right right, uint64_t table) const { return role_ == everybody || !judges || rights_.may(right, table); }
  /// The role may see every value of the column.
  bool may_tell(const Table& table, uint32_t column) const;
  bool truncates = false;  // the DELETE to be run is a TRUNCATE, whose right has been checked: only its triggers are judged
  bool judges = true;  // what a statement may do is looked at

  Mechanisms mechanisms() { return read_tables_->mechanisms(); }
  /// Between statements.
  void use_mechanisms(Mechanisms on);

  DrawnNumbers& drawn() { return sequences_.drawn(); }
  Result<Timestamp> now() { return kv_.now(); }
  env::Kv::Lately lately() const { return kv_.lately(); }
  void interrupt();
  sqlite3* connection() { return db_.get(); }

  env::Isolation isolation = env::Isolation::serializable;  // of transactions that have yet to read
  LockLimits lock_limits;
  std::string migration;           // PRAGMA migration: that the client was written for; empty: it does not say
  bool foreign_keys = true;        // PRAGMA foreign_keys
  uint64_t keys_waived_by = everybody;      // the role that has turned foreign keys off (SE17)
  uint64_t triggers_waived_by = everybody;  // the role that has turned triggers off
  bool asked_for_foreign_keys = false;  // it has been set to ON
  bool query_only = false;         // PRAGMA query_only
  bool defer_foreign_keys = false; // PRAGMA defer_foreign_keys, until the transaction ends
  bool no_deferring = false;       // each statement has to leave deferred foreign keys kept, until the transaction ends
  bool fills_new_table = false;    // the statement to be run: if it fails, its table goes, with whatever rows it has got
  /// What SQLite's functions of these names say.
  struct Counters {
    int64_t changes = 0;
    int64_t total_changes = 0;
    int64_t last_insert_rowid = 0;
  };
  Counters counters;
  /// A counter of sqlite_sequence that the session has deleted, or set back. It counts from the highest rowid instead, if that is higher.
  struct Lowered {
    std::optional<int64_t> wanted;  // nullopt: its row is deleted
    int64_t last = 0;               // what it is at; once it has moved on, this is void
  };
  std::map<uint64_t, Lowered> lowered;  // by table
  /// What triggers of the running change have written to sqlite_sequence, by table; nullopt: they deleted the counter.
  std::map<uint64_t, std::optional<int64_t>> wanted_counters;

 private:
  struct Waiting {
    std::weak_ptr<PausingRows> rows;
    std::vector<Parameter> parameters;     // which the query borrows
    std::string sql = {};                  // and what it was judged by: as judged_
    uint64_t judged_at = 0;
    std::shared_ptr<Plan> plan = nullptr;  // nullptr: it does not wait yet
  };
  Result<void> check_waiting();
  SqlResult<void> check_immediate();
  struct Functions;  // changes(), total_changes(), last_insert_rowid()
  /// A plan with the values of its parameters, for as many runs as there are rows of them.
  struct Bound {
    std::shared_ptr<Plan> plan;
    std::vector<ValueView> values;
    size_t runs = 1;
    std::vector<Value> owned;  // what `values` refer to, when lifted from the text
  };

  class Reading;
  class Aside;
  class RowByRow;
  class Bodies;
  /// RT5, of a query that is being stepped.
  struct MarkedCalls {
    struct Call {
      std::vector<Value> arguments;
      Value result = {};
      bool is_due = true;  // the query has not come to it since its last start
    };
    std::map<int64_t, Call> made = {};  // by their numbers
    std::optional<int64_t> wanted = {};  // the query has stopped for it
    bool may_stop = false;
    uint64_t writes = 0;  // writes_within_ when it started
  };
  /// Of the running statement, which a nested one sets aside.
  struct Frame {
    bool check_unique = false;            // for its nested statements
    bool is_nested = false;
    bool within_change = false;           // a statement around it is one
    bool is_stable = false;               // so is the function that it has called, or that has called it (RT1)
    bool pins_schema = false;             // it or a statement around it has cursors open, or refers to the schema's objects
    bool rests = true;                    // none of them depends on its snapshot any more
    bool defers_actions = false;          // foreign keys act when it is over
    const TriggerSet* fired = nullptr;    // for the next row that is written
    std::vector<Value> kept = {};         // by "$keep"()
    std::optional<SqlError> raised = {};  // by a function, and told to SQLite
    std::optional<Raise> raise = {};      // by "$raise"()
    MarkedCalls* marked = nullptr;
    std::vector<uint64_t> bodies = {};    // ids of the triggers in SQLite's dialect that run
    Outcome* returning = nullptr;         // whose rows may spill
    size_t returned_bytes = 0;            // of those in memory
    WithParts* with = nullptr;            // that it is one of
    const WriteBuffer::Past* snapshot = nullptr;  // of its queries (SN1); nullptr: they read the present
  };
  /// What a savepoint restores besides rows.
  struct AtSavepoint {
    Deferring deferring;
    size_t deferred_triggers = 0;
    uint64_t temporary_uses = 0;
  };

  // executor_within.cpp
  bool is_nested() const { return now_.is_nested; }
  SqlResult<Outcome> run_nested(const Request& request, RowSink& sink);
  SqlResult<void> may_write_within();
  SqlResult<Bound> call_ahead(Bound bound);
  /// Has `step` step the query, which calls functions; again each time that it stops for one (RT5).
  SqlResult<void> step_with_calls(Bound bound, const std::function<SqlResult<void>(const Bound&)>& step);
  std::optional<SqlResult<Value>> marked_call(std::vector<ValueView>& arguments);
  void call(sqlite3_context* context, std::span<sqlite3_value*> values, bool is_stable);
  void give(sqlite3_context* context, SqlResult<Value> result);

  // executor_rows.cpp
  SqlResult<int64_t> change_each_row(const Bound& bound, const RowChange& change, std::vector<std::vector<Value>>& rows);
  void leave_stage();
  /// As Planner::make_own(). Nobody's rights count.
  SqlResult<std::shared_ptr<Plan>> plan_own(const std::string& sql, bool whole = false);
  SqlResult<void> begin_triggers(const Plan& plan);
  SqlResult<void> end_triggers();
  bool defers(const Routines::Traits& traits) const;
  bool has_programs_below(uint64_t parent);

  SqlResult<Outcome> run_outermost(const Request& request, RowSink& sink, bool check_unique);
  SqlResult<Outcome> run_planned(const Request& request, RowSink& sink, bool check_unique);
  SqlResult<Outcome> run_bound(const Bound& bound, env::LockMode locks, RowSink& sink, bool check_unique);
  SqlResult<Outcome> run_part(const Bound& bound, env::LockMode locks, RowSink& sink, bool check_unique, const ProgramTriggers::Parts& parts);
  SqlResult<int64_t> change_in_snapshot(const Bound& bound, std::vector<std::vector<Value>>& rows);
  SqlResult<void> release_held_keys();
  SqlResult<Outcome> query_with_calls(const Bound& bound, env::LockMode locks, RowSink& sink);
  void forget_plans();
  Result<void> roll_back_temporary(std::string_view name);
  Result<void> catch_up();
  bool minds(const InDoubtSchema& doubt) const;
  SqlResult<void> permits(const ParsedStatement& s);
  SqlResult<void> permits_waivers(Plan& plan, std::string_view sql);
  SqlResult<std::shared_ptr<Plan>> make_secured_plan(const ParsedStatement& s, SqlError refusal);
  SqlResult<void> admits(const Plan& plan);
  Result<void> still_permits();
  Authorizer& judge();
  void note_audited(const ParsedStatement& s, Plan& plan);
  std::vector<std::string> temporary_texts() const;
  Result<void> install(std::shared_ptr<const Schema> schema);
  SqlResult<void> in_draft(const std::function<Result<void>(Draft& draft)>& change);
  SqlResult<void> fill_own_indexes(const Schema& before);
  SqlResult<void> check_no_duplicates(const Table& table, const Index& index);
  bool is_unfilled(const Table& table, const Index& index) const;
  SqlResult<void> check_unfilled_indexes();
  SqlResult<void> load_all(uint64_t table);
  SqlResult<void> commit_draft();
  void open_draft();
  Result<void> adopt_newest();
  SqlResult<void> place_own();
  Result<void> clear_main();
  void end(bool keep);
  SqlResult<Bound> bind(const Request& request);
  SqlResult<std::shared_ptr<Plan>> make_plan(const ParsedStatement& s);
  SqlResult<Bound> bind_parsed(const ParsedStatement& s, std::span<const Parameter> parameters);
  std::optional<Bound> bind_literals(const ParsedStatement& s);
  SqlResult<Bound> bind_plan(std::shared_ptr<Plan> plan, std::span<const Parameter> parameters) const;
  SqlResult<std::vector<ValueView>> bind_parameters(const Plan& plan, std::span<const Parameter> parameters) const;
  void bind_run(const Query& query, const Bound& bound, size_t run) const;

  SqlResult<Outcome> query(const Bound& bound, env::LockMode locks, RowSink& sink);
  SqlResult<bool> give_rows(const Query& query, RowSink& sink, uint64_t& given, PausingRows* pausing);
  void stop_waiting(const SqlError* error);
  std::optional<FirstRead> first_read(const Bound& bound);
  SqlResult<const Query*> by_totals(const Bound& bound);
  SqlResult<void> note_unread(const Request& request, RouteLog& log);
  SqlResult<Outcome> change(const Bound& bound, bool check_unique);
  int64_t changed_so_far() const;
  void count(const SqlResult<int64_t>& changed, const SqlResult<void>& finished);
  SqlResult<Outcome> change_temporary(const Bound& bound);
  SqlResult<Outcome> change_with_temporary_triggers(const Bound& bound, bool check_unique);
  Result<std::shared_ptr<const ListRows>> temporary_schema();  // as sqlite_temp_schema shows it
  SqlResult<void> keep_temporary(const Plan& plan);
  SqlResult<int64_t> on_stage(const Bound& bound, std::vector<std::vector<Value>>& rows);
  SqlResult<int64_t> on_stage_if_fits(const Bound& bound, std::vector<std::vector<Value>>& rows);
  SqlResult<int64_t> insert_from_temporary(const Query& source, Bound piece, std::vector<std::vector<Value>>& rows);
  Result<void> keep_row(const Query& query, std::vector<std::vector<Value>>& rows);
  bool is_to_stop();
  SqlResult<int64_t> row_by_row(const Bound& bound, std::vector<std::vector<Value>>& rows);
  SqlResult<void> load(const Bound& bound);
  SqlResult<void> load_noted(const Plan& plan, int64_t& changed);
  SqlResult<void> passes(const Bound& bound, bool follows, std::vector<std::vector<Value>>& rows, int64_t& changed);
  SqlResult<void> finish_change(const WriteBuffer::Mark& mark, bool check_unique);
  SqlResult<void> step_to_end(const Query& query, std::vector<std::vector<Value>>* rows);
  template <class Check>
  Result<void> while_validating(const Check& check);
  Result<void> check_postponed();
  std::vector<Bytes> to_look_up(std::vector<Bytes> unchecked);
  ForeignKeyChecks::FindParents find_parents(const WriteBuffer::Mark* mark);
  Result<std::shared_ptr<Plan>> plan_action(const ForeignKeyChecks::Change& change, bool within);
  Result<void> run_action(const ForeignKeyChecks::Change& change);
  Result<void> run_action_with_programs(const ForeignKeyChecks::Change& change);
  Result<void> run_within(const ForeignKeyChecks::Change& change);
  Result<void> act_now();
  SqlResult<void> fetch_children();
  Result<std::shared_ptr<const ListRows>> sequences();  // as sqlite_sequence shows them
  SqlError failure();

  // executor_by_key.cpp. Results are numbers of rows.
  SqlResult<uint64_t> query_by_key(ByKey& plan, const Bytes& key, RowSink& sink);
  /// By key, as a plain insert, or else on_stage().
  SqlResult<int64_t> change_rows(const Bound& bound, std::vector<std::vector<Value>>& rows);
  SqlResult<int64_t> write_by_key(const Bound& bound, const Stages::Found* before, std::vector<std::vector<Value>>& rows);
  SqlResult<int64_t> insert_plain(const PlainInsert& plan, std::span<const ValueView> values);
  SqlResult<void> take_turns(size_t rows);
  SqlResult<void> give_rowid(const Table& table, Row& row);
  SqlResult<std::optional<Bytes>> unless_interrupted(Result<std::optional<Bytes>> read) const;

  SqlError in_words(Error error) const;
  void name_key(Error& error) const;

  env::Kv& kv_;
  env::Kv* named_ = nullptr;
  LeaseId under_{};
  Catalog& catalog_;
  const SessionOptions& options_;
  SpillPolicy spill_;
  MemoryGuard memory_guard_;
  std::optional<Error> stopped_;  // why is_to_stop() has interrupted SQLite, if no client has asked for it
  PrivateDb db_;
  ForeignKeyChecks checks_;
  DeferredUnique deferred_unique_;
  Savepoints<AtSavepoint> at_savepoints_;
  RandomNumbers random_;
  SequenceFunctions sequences_;
  Routines* routines_ = nullptr;
  ProgramTriggers triggers_;
  Stages stages_;
  Temporary temporary_;
  TemporaryKeys temporary_keys_;
  std::optional<ReadTables> read_tables_;
  Planner planner_;
  std::unique_ptr<Optimizer> optimizer_;
  std::unordered_map<std::string, std::shared_ptr<Plan>> actions_;  // of foreign keys, by their text
  std::unordered_map<std::string, std::shared_ptr<Plan>> own_plans_;  // of plan_own()
  Query real_;  // SELECT CAST(? AS REAL): SQLite's own reading of a number
  std::shared_ptr<const Schema> schema_;  // the installed one
  bool installed_ = false;  // everywhere
  std::unique_ptr<Transaction> txn_;
  std::vector<uint64_t> emptied_;  // tables of which txn_ has deleted all rows at once
  std::unique_ptr<Draft> draft_;  // of txn_, once it has defined something
  bool rows_since_ = false;  // it has changed some after that
  std::set<std::string> numbers_set_;  // by txn_
  bool one_statement_ = false;  // is all that it does
  std::string_view running_;    // the statement, as long as it runs
  Frame now_;
  std::atomic<bool> nests_ = false;  // some statement of the session may have run programs
  bool is_writing_ = false;       // SQLite runs a change (RT2)
  uint64_t writes_within_ = 0;    // nested statements that have changed rows or the schema
  bool in_stage_ = false;         // a RowByRow has a run open
  uint64_t lasting_changes_ = 0;  // by nested statements, which the failure of their caller does not undo
  bool left_changes_ = false;     // the last statement has had some
  bool locks_found_ = false;    // rows that a change has found by a scan: others may wait for the transaction
  env::LockMode next_locks_ = env::LockMode::none;  // how the next query locks what it reads
  bool locks_all_ = false;      // lock_all_reads() was called, in a transaction at read committed
  bool hangs_on_rows_ = false;  // its definitions depend on rows that it has read, which must not change before it commits
  std::string unfinished_;
  bool repeats_ = false;        // the next statement is the last one again
  bool validates_ = false;      // while_validating() is at work
  Timestamp seen_;  // by transactions that are over

  // executor_access.cpp
  uint64_t role_ = everybody;
  Rights rights_;
  std::shared_ptr<const Schema> rights_in_;  // what they were told by
  std::shared_ptr<const Access> roles_;      // and the roles and grants of that time
  std::shared_ptr<const Access> grants_;
  uint64_t rights_changes_ = 0;
  bool has_policies_ = false;  // the running statement
  struct {
    std::string_view sql;  // of the running statement, where somebody's rights count; empty: there is none
    uint64_t at = 0;       // rights_changes_
  } judged_;
  std::shared_ptr<const std::set<std::string>> hidden_;
  std::unique_ptr<Authorizer> judge_;
  RouteLog* log_ = nullptr;
  bool transaction_lost_ = false;
  bool kept_changes_ = false;
  int64_t kept_rows_ = 0;  // how many; of any failed statement, those it had changed itself
  size_t rows_in_turn_ = 0;  // see take_turns()
  std::optional<int64_t> total_before_;  // SQLite's total_changes(), while a statement changes rows
  std::atomic<bool> idle_ = false;  // a query waits, and is not to hear of an interrupt()
  std::optional<Waiting> waiting_;
};

}  // namespace ddb::sql
