// An adopted file that a program has open: SQLite's own connection in memory, for the program's calls, and a session for its SQL.
#pragma once

#include <sqlite3.h>

#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>

#include "gateway/data_version.hpp"
#include "gateway/file_pragmas.hpp"
#include "sqlite/answer.hpp"
#include "sqlite/attached_databases.hpp"
#include "sqlite/calls.hpp"
#include "sqlite/cluster_client.hpp"
#include "sqlite/counter_marks.hpp"
#include "sqlite/dumped_tables.hpp"
#include "sqlite/effect.hpp"
#include "sqlite/errors.hpp"
#include "sqlite/handles.hpp"
#include "sqlite/interrupts.hpp"
#include "sqlite/local_main.hpp"
#include "sqlite/mirror.hpp"
#include "sqlite/modules.hpp"
#include "sqlite/open_changes.hpp"
#include "sqlite/open_queries.hpp"
#include "sqlite/pointers.hpp"
#include "sqlite/reentrancy_guard.hpp"
#include "sqlite/replayer.hpp"
#include "sqlite/row_log.hpp"
#include "sqlite/savepoints.hpp"
#include "sqlite/statement_cache.hpp"
#include "sqlite/stub.hpp"
#include "sqlite/write_lock.hpp"

namespace ddb::sqlite {

class Connection;

/// What a program has prepared. SQLite has a SELECT in its place, of the same parameters and columns (prepare.cpp).
struct Statement {
  Connection& connection;
  int64_t number = 0;  // by which the SELECT finds it
  std::string sql;
  std::string shown;  // as the program has written it
  sql::Session::Description about;
  std::vector<sql::Parameter> arguments{};  // of the run that begins
  /// What the library does itself, in place of the session; empty: the session runs `sql`.
  std::function<sql::SqlResult<sql::StatementResult>(const Statement&, Answer&)> instead{};
  unsigned flags = 0;                            // that it was prepared with
  unsigned authorizer = 0;                       // Hooks::authorizers when it was judged
  bool ignored = false;                          // the authorizer wants it to do nothing
  bool writes = false;                           // it may change the database
  size_t width = 0;                              // columns that the SELECT has
  std::optional<std::vector<Origin>> origins{};  // of its columns, once somebody has asked
  std::deque<std::u16string> wide{};             // texts that the program has been given
  BoundPointers pointers{};
  bool is_recursive = false;   // as may_be_endless() says of its own text
  bool calls_program = false;  // a query: as OpenQueries::may_call_program() said when it was prepared
};

/// When the program is willing to wait for others.
struct Patience {
  int timeout_ms = 0;
  int (*handler)(void*, int) = nullptr;
  void* app = nullptr;
};

/// What a program wants to be told.
struct Hooks {
  Authorizer authorizer;
  unsigned authorizers = 0;  // rises when a statement has to be judged again: for a new authorizer, schema or setting
  struct {
    void (*hook)(void*, int, const char*, const char*, sqlite3_int64) = nullptr;
    void* app = nullptr;
  } update;
  struct {
    PreupdateHook hook = nullptr;
    void* app = nullptr;
  } preupdate;
  /// While the preupdate hook runs: its row, and the values that it has asked for.
  struct Reported {
    const RowChange* change = nullptr;
    std::vector<sqlite3_value*> values;
  } reported;
  struct {
    unsigned mask = 0;
    int (*trace)(unsigned, void*, void*, void*) = nullptr;
    void* app = nullptr;
  } trace;
  struct {
    void (*trace)(void*, const char*) = nullptr;
    void* app = nullptr;
  } old_trace;
  struct {
    void (*profile)(void*, const char*, sqlite3_uint64) = nullptr;
    void* app = nullptr;
  } profile;
  struct {
    int (*hook)(void*) = nullptr;
    void* app = nullptr;
  } commit, progress;
  struct {
    void (*hook)(void*) = nullptr;
    void* app = nullptr;
  } rollback;
  struct {
    void (*needed)(void*, sqlite3*, int, const char*) = nullptr;
    void* app = nullptr;
  } collation;
};

/// One thread at a time works with a connection: SQLite's mutex says whose turn it is. Before the library's own.
class Guard {
 public:
  explicit Guard(sqlite3* outer) : mutex_{sqlite3_db_mutex(outer)} { sqlite3_mutex_enter(mutex_); }
  ~Guard() { sqlite3_mutex_leave(mutex_); }
  Guard(const Guard&) = delete;
  Guard& operator=(const Guard&) = delete;

 private:
  sqlite3_mutex* mutex_;
};

class Connection {
 public:
  /// SQLite's handle is made first, and may be there although this fails: then it has the error. `flags`: as of sqlite3_open_v2; they
  /// hold for attached databases, too. `read_only`: the adopted one is, whatever they say.
  static int open(const std::string& path, const Stub& stub, int flags, bool read_only, sqlite3** outer);
  /// For a handle without a database: all that it is asked for fails, with this error.
  static int refuse(sqlite3* outer, const Trouble& trouble);
  /// Gives a handle whose main database is SQLite's own a connection without a session (local_main.hpp). The handle owns it.
  /// nullptr: there is no memory.
  static Connection* make_local(sqlite3* outer);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  sqlite3* outer() const { return outer_; }
  /// The session's own, where functions are registered.
  sqlite3* inner() const { return inner_; }
  ClusterClient& home() { return *home_; }
  /// Fitted to the schema as it is now.
  Mirror& fitted_mirror();
  Mirror& mirror() { return mirror_; }
  const std::string& path() const { return path_; }
  /// The same as SQLite wants to have it: sqlite3_filename_database() and others read before its begin.
  const char* file_name() const { return file_name_; }

  /// The following take the loop lock by themselves, and fail where the process has forked. A function that a statement of this connection
  /// has called can only run queries.

  sql::SqlResult<sql::Session::Description> describe(std::string_view sql);
  /// Repeated as long as others disturb it, the program is patient, and cannot tell.
  sql::SqlResult<sql::StatementResult> run(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer);
  /// An administrator has ended the open transaction. The library must not roll it back in the program's place, or the program's
  /// remaining statements would commit one by one. Takes the loop lock.
  bool has_ended_transaction();
  /// `body`, in which modules run statements, is one statement for the program: it has one snapshot, happens whole or not at all, and is
  /// repeated as run() repeats. `writes`: it may change rows, so it takes the write lock until its transaction ends.
  sql::SqlResult<sql::StatementResult> run_as_one(bool writes, const std::function<sql::SqlResult<sql::StatementResult>()>& body);
  /// `body` writes in the open transaction, which cannot be repeated after a conflict from then on.
  sql::SqlResult<void> run_unrepeatable(const std::function<Result<void>(sql::Session&)>& body);
  /// `body` makes a transaction of its own in the session, under the write lock.
  sql::SqlResult<void> run_locked(const std::function<Result<void>(sql::Session&)>& body);
  /// Of an attached database, before the main one commits: afterwards only a failure, or a writer without the lock, keeps it from committing.
  /// While `commit` lives, an administrator's `end` waits.
  sql::SqlResult<void> prepare_commit(const std::shared_ptr<void>& commit);
  /// The schema as far as it is known here, with all that is committed about this statement. nullptr: there is no session.
  std::shared_ptr<const sql::Schema> schema_for(std::string_view sql);
  /// The schema that the next statement will see.
  Result<std::shared_ptr<const sql::Schema>> schema();
  /// The session has a temporary object of this name; empty: any.
  bool is_temporary(const std::string& name);
  /// As PRAGMA data_version.
  Result<int64_t> data_version();
  /// How many of its transactions have changed rows or the schema.
  unsigned own_commits() const { return own_commits_; }
  /// As PRAGMA locking_mode; nullopt only asks. Returns whether the mode is EXCLUSIVE now.
  bool lock_exclusively(std::optional<bool> wanted);
  /// Before a prepared statement runs. As in SQLite, the authorizer hears of it again if it may do something else now.
  void expire_verdicts();
  /// SQLite runs a statement about attached databases by itself. The program's hooks hear how that ends.
  int step_attached(sqlite3_stmt* stmt);
  /// With SQLite's extended code, as far as the schema tells it.
  Trouble trouble(const sql::SqlError& error);
  /// Anything else in the session.
  template <class Body>
  Result<void> with_session(Body body);
  /// On the session's connection, also while a statement runs there that has called the caller.
  template <class Body>
  Result<void> with_inner(Body body);

  /// A program's statement by SQLite's; nullptr: it is SQLite's alone.
  static Statement* find(sqlite3_stmt* stmt);
  static Connection* find(sqlite3* outer);
  /// A connection of make_local(), which find() passes over; nullptr: the handle has none.
  static Connection* find_local(sqlite3* outer);
  /// The result of find(), or else of find_local().
  static Connection* find_any(sqlite3* outer);
  Statement* find(int64_t number) const;
  void add(sqlite3_stmt* stmt, std::unique_ptr<Statement> statement);
  /// The caller lets it go, once SQLite knows nothing of the statement any more.
  std::unique_ptr<Statement> remove(sqlite3_stmt* stmt);
  int64_t next_number() { return ++last_number_; }

  int64_t changes() const { return changes_; }
  int64_t total_changes() const { return total_changes_; }
  int64_t last_insert_rowid() const { return last_insert_rowid_; }
  void set_changes(int64_t changes) { changes_ = changes; }
  /// The last change was rolled back by the library.
  void uncount_last_change();
  /// A statement has changed rows of an attached database.
  void count_attached(int64_t changes, int64_t total_changes);
  void set_last_insert_rowid(int64_t rowid) { last_insert_rowid_ = rowid; }
  /// As the program sees it: also while it does not yet know that the transaction is lost.
  bool in_transaction() const {
    return local ? own.sqlite3_get_autocommit(outer_) == 0 : in_transaction_ && !open_changes.holds();
  }
  /// As sqlite3_txn_state().
  int transaction_state() const { return state_; }
  void interrupt();
  /// Where the session has called the program: an interrupt that has come ends its statement.
  void pass_interrupt();
  /// The program's progress handler, which SQLite is to ask every so many steps; nullptr: none.
  void watch_progress(int steps, int (*hook)(void*), void* app);
  /// The process ends: gives the session back, unless it is in use.
  bool leave();

  // Under SQLite's mutex of the connection:
  Patience patience;
  Hooks hooks;
  AttachedDatabases beside;
  Modules modules;
  DumpedTables dumped;
  Interrupts interrupts;
  OpenChanges open_changes{*this};
  OpenQueries open_queries{*this};
  StatementCache spares;
  std::set<std::string> function_names;  // of the program's functions and modules, in lower case
  int functions_running = 0;             // of the program, called by the session
  /// A query of such a function has failed for a reason that is not its own, so the statement that called the function fails too.
  std::optional<sql::SqlError> failed_within;
  int function_code = 0;              // what such a function has given to sqlite3_result_error_code() in the last statement
  bool is_dry_pass = false;           // the session runs a change only to learn which rows it needs
  gateway::FilePragmas file_pragmas;  // also needs the loop lock
  std::optional<LocalMain> local;     // nullopt: the main database is adopted
  std::map<int, int> limits;          // by number: what the program has lowered
  bool read_only = false;
  bool attaches_read_only = false;
  bool query_only = false;  // as the session has it
  int error_offset = -1;    // of the last prepare

 private:
  friend class KeepsCounts;
  friend class OpenQueries;
  Connection(std::string path, sqlite3* outer);
  Trouble enter(const Stub& stub);
  static int hand_over(std::unique_ptr<Connection> made, const Trouble& trouble);
  /// `body`, with the loop lock and the session; or why not, as `as` puts it.
  template <class Body, class As>
  auto use(Body body, As as) -> decltype(body());
  using Ran = sql::SqlResult<sql::StatementResult>;
  struct Attempts {
    Instant began = net::Loop::now();
    int failed = 0;
    int waits = 0;
  };
  /// The shortest wait for a lock, also without a busy timeout: a transaction holds its locks longer here than in a file.
  static constexpr Duration least_wait = std::chrono::milliseconds{50};
  // connection_hooks.cpp, without the loop lock:
  Ran run_hooked(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer);
  Ran run_reported(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer);
  void report(const RowChange& change, bool replaced);
  sql::SqlResult<void> ask_commit_hook();
  bool has_written_attached() const;
  void relay_hooks();
  // connection_modules.cpp:
  Ran control(std::string_view sql);
  sql::SqlResult<void> begin_as_one(bool alone, bool writes, Duration wait);
  Ran end_as_one(Ran result, bool alone, bool writes, size_t steps);
  void take_back(size_t steps);
  // connection_repeat.cpp:
  Ran run_plain(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer);
  struct Request {
    std::string_view sql;
    std::span<const sql::Parameter> parameters;
    Effect effect;
  };
  Effect effect_here(std::string_view sql) const;
  Ran run_patiently(const Request& request, Answer& answer);
  Ran attempt(const Request& request, Answer& answer, const Attempts& attempts);
  Ran execute(const Request& request, Answer& answer);
  sql::SqlResult<Duration> lock_for(const Request& request, const Attempts& attempts);
  sql::SqlResult<void> take_write_lock(Duration wait, std::string_view statement = {});
  bool lends_for_row(const Request& request, const Attempts& attempts) const;
  void wait_without_lock(const Bytes& row);
  void break_transaction();
  void end_statement(Effect effect, const Answer& answer);
  /// With the loop lock: the query that waits in the session computes its next batch.
  void go_on(OpenQuery& query);
  sql::SqlResult<void> resume();
  Ran give_up(std::string_view sql);
  Duration patience_left(Instant began) const;
  /// After `error`, with the loop lock: whether to try once more. Waits first, if that is due.
  bool tries_again(const sql::SqlError& error, Attempts& attempts);
  bool wait(int times, Instant began);
  void take_counts(const Request& request, const Ran& result);
  Result<int64_t> look_at_data();
  Ran run_within(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer);
  void ask_progress();
  // connection_end.cpp, with the loop lock:
  void ask_to_end(const std::function<void()>& done);
  void roll_back_for_end();
  void await_rollback();
  /// Before each use of the session.
  void obey_end();
  /// After a statement, while in_transaction_ is still as it was before that.
  void obey_end_after(Ran& result);
  void finish_end();
  static sql::SqlError ended_error();
  bool is_interrupted() const;

  const std::string path_;
  char* const file_name_;
  sqlite3* const outer_;
  sqlite3* inner_ = nullptr;
  std::string unopened_;  // why there is no session
  std::shared_ptr<ClusterClient> home_;
  CounterMarks counters_;
  RowLog rows_{counters_};  // outlives the session
  Seat seat_;
  bool busy_ = false;  // with the loop lock: a statement runs
  Replayer replayer_;
  /// Of the transaction that the program believes to be open:
  ///
  ///   whole -a conflict-> broken -repeated with the same answers-> whole
  ///                       broken -other answers-> lost          broken, lost -ROLLBACK-> whole
  enum class Health : uint8_t { whole, broken, lost };
  Health health_ = Health::whole;
  /// An administrator ends the session: none -> asked -> rolling_back -> rolled_back -the program's next call-> none.
  enum class End : uint8_t { none, asked, rolling_back, rolled_back };
  End end_ = End::none;
  std::weak_ptr<void> commit_;  // see prepare_commit()
  std::function<void()> on_ended_;
  bool is_ended_ = false;                  // that is why the transaction is lost
  int inner_calls_ = 0;                    // of with_inner(), under way
  std::unique_ptr<WriteLock> write_lock_;  // as long as there is a session
  bool keeps_lock_ = false;                // the transaction never lends it
  /// The committed schema before the transaction's first definition; nullptr: it has none.
  std::shared_ptr<const sql::Schema> before_definitions_;
  Savepoints savepoints_;
  bool has_committed_ = false;  // the running statement
  uint64_t rows_examined_ = 0;  // by earlier statements
  gateway::DataVersion data_version_;
  std::atomic<unsigned> own_commits_ = 0;
  bool steps_attached_ = false;
  std::pair<std::shared_ptr<const sql::Schema>, bool> judged_under_;  // with foreign keys
  int64_t uncounted_changes_ = 0;                                     // that the session has counted, and the program is not to

  std::atomic<int64_t> changes_ = 0, total_changes_ = 0, last_insert_rowid_ = 0;
  std::atomic<bool> in_transaction_ = false;
  std::atomic<int> state_ = SQLITE_TXN_NONE;

  Mirror mirror_;

  mutable std::mutex mutex_;  // of what follows
  int64_t last_number_ = 0;
  std::unordered_map<int64_t, std::unique_ptr<Statement>> statements_;
};

/// What is done until the end of a scope is no change that the program counts.
class KeepsCounts {
 public:
  explicit KeepsCounts(Connection& connection)
      : connection_{connection}, changes_{connection.changes_}, total_changes_{connection.total_changes_} {}
  ~KeepsCounts() {
    connection_.uncounted_changes_ += connection_.total_changes_ - total_changes_;
    connection_.total_changes_ = total_changes_;
    connection_.changes_ = changes_;
  }
  KeepsCounts(const KeepsCounts&) = delete;
  KeepsCounts& operator=(const KeepsCounts&) = delete;

 private:
  Connection& connection_;
  const int64_t changes_, total_changes_;
};

/// The statement may change the database.
bool may_write(sql::StatementKind kind);
/// The same, with the PRAGMAs that do.
bool may_write(const sql::Head& head);
bool changes_rows(sql::StatementKind kind);

/// nullptr means it, too.
inline bool is_main(const char* schema) { return schema == nullptr || sqlite3_stricmp(schema, "main") == 0; }

/// Of the outer connection, which has the attached databases.
inline bool is_attached(const char* schema) { return !is_main(schema) && sqlite3_stricmp(schema, "temp") != 0; }

/// Around fork().
void hold_handles();
void release_handles();
/// The process ends. False: some sessions are still in use.
bool leave_connections();
/// It does: what the program has registered is not called any more, since its interpreter may have gone.
bool is_ending();

template <class Body, class As>
auto Connection::use(Body body, As as) -> decltype(body()) {
  const auto no = [&](std::string message, std::string hint) {
    return std::unexpected(as(sql::SqlError{{Code::refused, std::move(message), std::move(hint), {}}, "HY000", std::nullopt}));
  };
  if (!unopened_.empty()) return no(unopened_, "");
  if (home_->is_inherited())
    return no("this connection is of the process before its fork()", "open the database again in the child");
  const LoopGuard loop_lock{home_->loop_lock()};
  if (!seat_.session) return no("the program is ending", "");
  if (busy_) return no("this connection is running a statement", "use another connection in the callback");
  obey_end();
  busy_ = true;
  open_queries.free_session();
  auto done = body();
  busy_ = false;
  return done;
}

template <class Body>
Result<void> Connection::with_inner(Body body) {
  const Guard guard{outer_};
  if (!unopened_.empty()) return fail(Code::refused, unopened_);
  if (home_->is_inherited())
    return fail(Code::refused, "this connection is of the process before its fork()", "open the database again in the child");
  const LoopGuard loop_lock{home_->loop_lock()};
  if (!seat_.session) return fail(Code::refused, "the program is ending");
  obey_end();
  ++inner_calls_;
  body(inner_);
  --inner_calls_;
  return {};
}

template <class Body>
Result<void> Connection::with_session(Body body) {
  const Guard guard{outer_};
  const auto unless_ended = [&]() -> Result<void> {
    if (is_ended_) return std::unexpected(ended_error().error);  // the session has no transaction, and would commit at once
    return body(*seat_.session);
  };
  return use(unless_ended, [](const sql::SqlError& error) { return error.error; });
}

}  // namespace ddb::sqlite
