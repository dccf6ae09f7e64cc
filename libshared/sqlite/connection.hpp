// An adopted file that a program has open: SQLite's own connection in memory, for the program's calls, and a session for its SQL.
#pragma once

#include <sqlite3.h>

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "gateway/file_pragmas.hpp"
#include "sqlite/answer.hpp"
#include "sqlite/attached_databases.hpp"
#include "sqlite/calls.hpp"
#include "sqlite/change_counts.hpp"
#include "sqlite/connection_seat.hpp"
#include "sqlite/counter_marks.hpp"
#include "sqlite/dumped_tables.hpp"
#include "sqlite/errors.hpp"
#include "sqlite/handles.hpp"
#include "sqlite/hook_calls.hpp"
#include "sqlite/interrupts.hpp"
#include "sqlite/local_main.hpp"
#include "sqlite/mirror.hpp"
#include "sqlite/modules.hpp"
#include "sqlite/open_changes.hpp"
#include "sqlite/open_queries.hpp"
#include "sqlite/own_commits.hpp"
#include "sqlite/patient_runner.hpp"
#include "sqlite/program_functions.hpp"
#include "sqlite/program_transaction.hpp"
#include "sqlite/reentrancy_guard.hpp"
#include "sqlite/row_log.hpp"
#include "sqlite/session_end.hpp"
#include "sqlite/settings.hpp"
#include "sqlite/statement_cache.hpp"
#include "sqlite/statement_table.hpp"
#include "sqlite/stub.hpp"
#include "sqlite/transaction_locks.hpp"

namespace ddb::sqlite {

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

/// The interface of a connection for the replaced calls. README.md lists its main parts.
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
  sqlite3* inner() const { return seat_.inner(); }
  ClusterClient& home() { return seat_.home(); }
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
  unsigned own_commits() const { return commits_.count(); }
  /// As PRAGMA locking_mode; nullopt only asks. Returns whether the mode is EXCLUSIVE now.
  bool lock_exclusively(std::optional<bool> wanted);
  /// Before a prepared statement runs. As in SQLite, the authorizer hears of it again if it may do something else now.
  void expire_verdicts();
  /// SQLite runs a statement about attached databases by itself. The program's hooks hear how that ends.
  int step_attached(sqlite3_stmt* stmt) { return hook_calls_.step_attached(stmt); }
  /// With SQLite's extended code, as far as the schema tells it.
  Trouble trouble(const sql::SqlError& error);
  /// Runs `body` with the loop lock and a session that is free for a statement. It returns a Result or a sql::SqlResult.
  template <class Body>
  auto use(Body body) -> decltype(body());
  /// Anything else in the session.
  template <class Body>
  Result<void> with_session(Body body);
  /// On the session's connection, also while a statement runs there that has called the caller.
  template <class Body>
  Result<void> with_inner(Body body);

  /// A program's statement by SQLite's; nullptr: it is SQLite's alone.
  static Statement* find(sqlite3_stmt* stmt) { return StatementTable::find(stmt); }
  static Connection* find(sqlite3* outer);
  /// A connection of make_local(), which find() passes over; nullptr: the handle has none.
  static Connection* find_local(sqlite3* outer);
  /// The result of find(), or else of find_local().
  static Connection* find_any(sqlite3* outer);
  StatementTable& statements() { return statements_; }
  const StatementTable& statements() const { return statements_; }

  /// As the program sees it: also while it does not yet know that the transaction is lost.
  bool in_transaction() const {
    return local ? own.sqlite3_get_autocommit(outer_) == 0 : transaction_.is_open() && !open_changes.holds();
  }
  /// As sqlite3_txn_state().
  int transaction_state() const { return transaction_.state(); }
  void interrupt();
  /// Where the session has called the program: an interrupt that has come ends its statement.
  void pass_interrupt();
  /// With the loop lock, where a session yields: calls the program's progress handler, and passes an interrupt on.
  void ask_progress();
  /// The program's progress handler, which SQLite is to ask every so many steps; nullptr: none.
  void watch_progress(int steps, int (*hook)(void*), void* app);
  /// The process ends: gives the session back, unless it is in use.
  bool leave();

  // Under SQLite's mutex of the connection:
  Settings settings;
  Hooks hooks;
  ProgramFunctions functions;
  ChangeCounts counts;
  AttachedDatabases beside;
  Modules modules;
  DumpedTables dumped;
  Interrupts interrupts;
  OpenChanges open_changes{*this};
  OpenQueries open_queries{*this, seat_, transaction_, runner_};
  StatementCache spares;
  gateway::FilePragmas file_pragmas;  // also needs the loop lock
  std::optional<LocalMain> local;     // nullopt: the main database is adopted
  int error_offset = -1;              // of the last prepare

 private:
  using Ran = sql::SqlResult<sql::StatementResult>;
  Connection(std::string path, sqlite3* outer);
  Trouble enter(const Stub& stub);
  static int hand_over(std::unique_ptr<Connection> made, const Trouble& trouble);
  void close_session();

  const std::string path_;
  char* const file_name_;
  sqlite3* const outer_;
  CounterMarks counters_;
  RowLog rows_{counters_};  // outlives the session
  ConnectionSeat seat_;
  OwnCommits commits_{seat_};
  ProgramTransaction transaction_{seat_};
  TransactionLocks locks_{{seat_, commits_, transaction_, counters_, rows_, settings, interrupts}};
  SessionEnd end_{{seat_, transaction_, locks_, interrupts}};
  PatientRunner runner_{
      {seat_, commits_, transaction_, locks_, end_, counters_, rows_, counts, functions, settings, interrupts, open_changes}};
  HookCalls hook_calls_{{*this, seat_, transaction_, runner_, rows_}};
  std::pair<std::shared_ptr<const sql::Schema>, bool> judged_under_;  // with foreign keys
  Mirror mirror_;
  StatementTable statements_;
};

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

template <class Body>
auto Connection::use(Body body) -> decltype(body()) {
  const auto no = [](Error error) {
    if constexpr (std::is_same_v<typename decltype(body())::error_type, Error>) return std::unexpected(std::move(error));
    else return std::unexpected(sql::SqlError{std::move(error), "HY000", std::nullopt});
  };
  if (auto obstacle = seat_.obstacle()) return no(*std::move(obstacle));
  const LoopGuard loop_lock{home().loop_lock()};
  if (!seat_.has_session()) return no({Code::refused, "the program is ending", "", {}});
  if (seat_.is_busy())
    return no({Code::refused, "this connection is running a statement", "use another connection in the callback", {}});
  end_.obey();
  return seat_.while_busy([&] {
    open_queries.free_session();
    return body();
  });
}

template <class Body>
Result<void> Connection::with_inner(Body body) {
  const Guard guard{outer_};
  if (auto obstacle = seat_.obstacle()) return std::unexpected(*std::move(obstacle));
  const LoopGuard loop_lock{home().loop_lock()};
  if (!seat_.has_session()) return fail(Code::refused, "the program is ending");
  end_.obey();
  seat_.call_inner(std::move(body));
  return {};
}

template <class Body>
Result<void> Connection::with_session(Body body) {
  const Guard guard{outer_};
  return use([&]() -> Result<void> {
    // The session has no transaction, and would commit at once.
    if (transaction_.is_ended()) return std::unexpected(ended_transaction_error().error);
    return body(seat_.session());
  });
}

}  // namespace ddb::sqlite
