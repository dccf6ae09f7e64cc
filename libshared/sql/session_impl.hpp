// The inside of a session: what its files share.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "sql/access/statement.hpp"
#include "sql/attempt.hpp"
#include "sql/catalog/catalog.hpp"
#include "sql/catalog/named_txn.hpp"
#include "sql/change/rebuild_table.hpp"
#include "sql/executor.hpp"
#include "sql/parse/savepoints.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/read/as_of.hpp"
#include "sql/read/route.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/session.hpp"
#include "sql/shown_rows.hpp"
#include "sql/write_turn.hpp"

namespace ddb::sql {

class DiscardRows final : public RowSink {
 public:
  Result<void> columns(std::span<const ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const ValueView>) override { return {}; }
};

/// Hands rows on, and knows whether the client has seen any. Columns wait for the first row, so that a restart
/// before it stays unseen.
class Delivery final : public RowSink {
 public:
  explicit Delivery(RowSink& to) : to_{to} {}

  Result<void> columns(std::span<const ColumnInfo> columns) override {
    columns_.assign(columns.begin(), columns.end());
    return {};
  }
  Result<void> row(std::span<const ValueView> values) override {
    if (auto started = start(); !started) return started;
    ++rows_;
    if (shown_ != nullptr) (void)shown_->row(values);
    return to_.row(values);
  }
  /// The statement has succeeded.
  Result<void> finish() { return columns_.empty() ? Result<void>{} : start(); }
  void restart() { columns_.clear(); }
  /// Rows go there too, from now on; nullptr: no more.
  void copy_to(ShownRows* shown) { shown_ = shown; }
  bool started() const { return started_; }
  uint64_t rows() const { return rows_; }

 private:
  Result<void> start() {
    if (std::exchange(started_, true)) return {};
    return to_.columns(columns_);
  }

  RowSink& to_;
  ShownRows* shown_ = nullptr;
  std::vector<ColumnInfo> columns_;
  bool started_ = false;
  uint64_t rows_ = 0;
};

inline StatementResult result_of(const ParsedStatement& s) {
  StatementResult result;
  result.kind = s.head.kind;
  result.tag = s.head.tag;
  return result;
}

inline std::unexpected<SqlError> refuse(std::string message, Code code = Code::failed) {
  return std::unexpected(to_sql_error({code, std::move(message), {}, {}}));
}

/// Where SQLite's parser stops in a text, when it does; transaction control and DDL are only parsed by it.
std::optional<SqlError> parse_error(sqlite3* db, std::string_view sql);

struct Session::Impl {
  Impl(env::Kv& key_space, Catalog& shared_catalog, const SessionOptions& session_options)
      : kv{key_space}, catalog{shared_catalog}, options{session_options}, executor{kv, shared_catalog, options} {}
  ~Impl() {
    close();
    (void)catalog.change_client(executor.migration, {});
  }

  using StatementSqlResult = SqlResult<StatementResult>;

  StatementSqlResult execute(const Request& request, Delivery& delivery);
  StatementSqlResult execute_any(const Request& request, Delivery& delivery);
  StatementSqlResult execute_parsed(const ParsedStatement& s, const Request& request, Delivery& delivery);
  StatementSqlResult deliver(SqlResult<Outcome> outcome, Delivery& delivery);

  // Queries and changes.
  StatementSqlResult run(const Request& request, Delivery& delivery);
  StatementSqlResult autocommit(const Request& request, Delivery& delivery, const std::string& when);
  SqlResult<Outcome> attempt(const Request& request, Delivery& delivery, const env::Past& at, std::optional<env::HeldLocks> locks, bool locks_scans);

  // Within a running statement (executor_within.cpp).
  StatementSqlResult run_within(const Request& request, Delivery& delivery);
  StatementSqlResult control_within(const ParsedStatement& s);

  // PRAGMAs.
  StatementSqlResult pragma(const ParsedStatement& s, Delivery& delivery);
  StatementSqlResult foreign_key_check(const ParsedStatement& s, Delivery& delivery);
  StatementSqlResult integrity_check(const ParsedStatement& s, Delivery& delivery);
  /// Of one table, or of all when `name` is empty.
  SqlResult<std::vector<std::string>> findings(const std::string& name, size_t wanted);
  StatementSqlResult pragma_as_of(const ParsedStatement& s, Delivery& delivery);
  Result<void> choose_migration(const std::string& name);
  StatementSqlResult pragma_migration(const ParsedStatement& s, Delivery& delivery);
  StatementSqlResult pragma_isolation(const ParsedStatement& s, Delivery& delivery);

  // PRAGMAs about rights (session_rights.cpp).
  StatementSqlResult pragma_rights(const ParsedStatement& s, Delivery& delivery);
  StatementSqlResult restore_rights(const ParsedStatement& s);
  StatementSqlResult pragma_stray_roles(const ParsedStatement& s, Delivery& delivery);
  std::set<std::string> unrestored;  // the warnings of restore_rights() so far: a missing role is reported once

  // PRAGMA transaction_id (V6).
  StatementSqlResult pragma_transaction_id(const ParsedStatement& s, Delivery& delivery);
  SqlError in_view_of_name(SqlError error);

  // AS OF SYSTEM TIME.
  StatementSqlResult query_as_of(const ParsedStatement& s, const Request& request, Delivery& delivery);
  SqlResult<env::Past> time_of(const std::string& when);  // empty: none
  SqlResult<env::Past> recent(uint64_t age_ms);
  SqlResult<Timestamp> seen();
  /// Of whatever is no query: the setting, unless that is "recent".
  std::string fixed_setting() const { return recent_age(as_of_setting) ? "" : as_of_setting; }
  StatementSqlResult pragma_seen(const ParsedStatement& s, Delivery& delivery);
  StatementSqlResult in_open(const Request& request, Delivery& delivery);

  // EXPLAIN ROUTE.
  StatementSqlResult explain_route(const ParsedStatement& s, const RouteStatement& route, const Request& request, Delivery& delivery);
  SqlResult<void> run_traced(const RouteStatement& route, const Request& request, RouteLog& told);
  SqlResult<void> run_dry(const RouteStatement& route, const Request& request, RouteLog& told);

  // Transaction control.
  StatementSqlResult control(const ParsedStatement& s);
  StatementSqlResult begin(const ParsedStatement& s);
  StatementSqlResult commit(const ParsedStatement& s);
  StatementSqlResult savepoint(const ParsedStatement& s);
  SqlResult<void> change_savepoints(StatementKind kind, const std::string& name);
  void close();

  // A query that waits between its rows.
  /// Before anything else is done: the rest of them is computed. An error: that has ended the transaction. It stays until rollback(), so that
  /// nothing that was meant for the transaction is done outside of it, whoever has heard of the error first.
  SqlResult<void> settle() {
    if (lost) return std::unexpected(*lost);
    return executor.waits() ? go_on(true) : SqlResult<void>{};
  }
  SqlResult<void> go_on(bool all);
  std::optional<SqlError> lost;

  // Restarts (session_restart.cpp).
  struct Done;
  StatementSqlResult run_remembered(const Request& request, Delivery& delivery, env::LockMode locks);
  void remember(Done done);
  /// `same_numbers`: it draws the rowids and numbers of sequences that it drew before.
  SqlResult<void> restart(const SqlError& conflict, bool same_numbers = true);
  /// Whether a statement that ran under `before` means the same under the present schema.
  bool may_repeat(std::string_view sql, const std::shared_ptr<const Schema>& before) const;
  SqlResult<void> replay(env::HeldLocks locks);
  SqlResult<void> replay(const Done& done);

  // Schema.
  StatementSqlResult define(const ParsedStatement& s);
  SqlResult<std::unique_ptr<env::KvTxn>> lock_definition(const ParsedStatement& s);
  SqlResult<void> keep_duties(const KeyDuties& duties);
  SqlResult<void> keep_drawn(const ParsedStatement& s) const;
  SqlError placed_in(const ParsedStatement& s, SqlError error);
  StatementSqlResult define_with(const ParsedStatement& s, const KeyDuties& duties);
  StatementSqlResult as_transaction(const std::function<StatementSqlResult()>& body);
  StatementSqlResult create_as(const ParsedStatement& s);
  SqlResult<bool> finds(const std::string& query);
  SqlResult<bool> has_unfit(const AlterTable& added);
  SqlResult<bool> may_unfit(const AlterTable& added);
  StatementSqlResult alter_now(const ParsedStatement& s, const AlterTable& added);
  StatementSqlResult alter(const ParsedStatement& s, const AlterTable& added);
  StatementSqlResult rebuild(const ParsedStatement& s);
  SqlResult<void> run_rebuild(const TableRebuild& table);
  StatementSqlResult add_primary_key(const ParsedStatement& s);
  /// What cannot be done within a transaction, for catch_up() once it has committed: a statement, or another look at what forbids rows.
  struct Later {
    std::string ddl;
    std::optional<AddedConstraint> added;
    uint64_t table = 0;  // that the statement is about: the transaction may rename it, or drop it
    std::string name = {};
  };
  StatementSqlResult put_off(const ParsedStatement& s, const std::string& table);
  StatementSqlResult pragma_groups(const ParsedStatement& s, Delivery& delivery);
  bool builds_on_later(const ParsedStatement& s) const;
  SqlResult<void> judge_later();
  std::vector<std::string> catch_up(const std::vector<Later>& put_off);
  SqlResult<std::string> create_table_like(const ParsedStatement& s);

  // Who may do what (session_access.cpp).
  struct Granted {
    std::string text;
    AccessKind kind;
    uint64_t role;  // that has said it
    std::shared_ptr<Catalog> database = {};  // that it names; nullptr: the session's own
    std::vector<View> views = {};            // and schemas that it names, as they were called then
  };
  struct Maker {
    uint64_t role = everybody;
    size_t granted = 0;  // the statements of `granted` that came before, whose default privileges apply
  };
  SqlResult<bool> grant_on_other_databases(const ParsedStatement& s);
  SqlResult<void> change_other_database(const Granted& statement, bool only_checks);
  StatementSqlResult change_access(const ParsedStatement& s, const AccessStatement& statement);
  SqlResult<bool> put_off_access(const ParsedStatement& s, AccessKind kind);
  std::vector<std::string> change_access_elsewhere(const std::vector<Granted>& statements);
  SqlResult<void> change_access_now(const Granted& statement);
  /// Sets options.roles, if another database has them.
  SqlResult<void> find_roles();
  /// After a definition in a transaction. `before`: the schema that it began with.
  void note_maker(const ParsedStatement& s, const Schema& before);
  /// Whether the open transaction changes roles' rights, and how.
  bool changes_access() const;
  Result<void> edit_access(const Schema& after, Access& access, std::string& state);
  void note_for_audit(std::string_view tag, const ParsedStatement& s, const StatementSqlResult& done) const;
  SqlResult<void> may_define(const ParsedStatement& s);
  SqlResult<void> may_administer(std::string_view what);
  Result<OpenWriters::Blockers> open_writers(const std::set<uint64_t>& tables);
  SqlResult<void> await_writers(uint64_t table);
  bool uses_gates() const;
  Result<void> close_gates(std::set<uint64_t> tables);
  SqlResult<StatementResult> truncate_alone(const ParsedStatement& s, Delivery& delivery);
  SqlResult<StatementResult> truncate(const ParsedStatement& s, Delivery& delivery);
  /// Somebody has to own what a statement has made.
  SqlResult<void> own_new(const Schema& before, const std::vector<std::string>& names);

  // SQLite's own tables. nullopt: the statement changes another one.
  std::optional<StatementSqlResult> change_system_table(const ParsedStatement& s);
  StatementSqlResult sequences(const ParsedStatement& s);
  /// The next rowid is above `wanted`, and above those that there are. nullopt: the counter is deleted.
  Result<void> set_back(const Table& table, std::optional<int64_t> wanted);
  /// After a DELETE: counters that were held up by rows follow them down.
  void lower_counters();
  /// Carries out Executor::wanted_counters if the statement is a change that has succeeded, and forgets them.
  void set_wanted_counters(StatementSqlResult& result);
  void keep_numbers();

  env::Kv& kv;
  Catalog& catalog;
  SessionOptions options;
  UniqueCheck next_unique_check = options.unique_check;  // once no transaction is open
  std::unique_ptr<NamedKv> named;  // what the next transaction that writes commits through
  std::unique_ptr<Routines> own_routines;  // if the options name none
  Executor executor;
  std::chrono::steady_clock::time_point yielded{};  // to the program's other work

  std::string as_of_setting;  // PRAGMA as_of_system_time: every transaction reads then; empty: off. "recent": queries outside of one do

  struct {
    std::shared_ptr<const Schema> schema;
    Timestamp last;
  } newest_change;  // any table, as of that schema: of very many it takes a while to tell

  env::Isolation isolation = env::Isolation::serializable;  // PRAGMA transaction_isolation; the executor's may be higher, for a while

  // The explicit transaction.
  bool open = false;
  env::Past as_of{};  // if there is one, it only reads, at this
  bool opened_within = false;  // by a function of the last statement that began without one
  bool opened_by_savepoint = false;  // whose RELEASE commits
  int attempts = 0;
  size_t locks_passed = 0;  // to the last one
  std::vector<Later> later;
  TruncatePhase truncate_phase = TruncatePhase::all;  // of the next TRUNCATE
  std::vector<Granted> granted;                  // GRANT and the like, which take effect with its commit
  Savepoints<size_t> granted_at;                 // how many there were
  std::shared_ptr<const Schema> before_making;   // before its first CREATE
  std::map<std::string, Maker> makers;           // the roles that have created tables and views in it, by their names in lower case
  std::vector<Successor> rebuilt;                // which inherit owners and grants with its commit

  std::vector<std::pair<uint64_t, int64_t>> set_back_in_transaction;  // tables, with their highest numbers before

  /// What it has done, to do it again. The client has seen the counts and the rows, so they must come out the same.
  struct Done {
    std::string sql;
    std::vector<Parameter> parameters;
    StatementResult result;
    Bytes rows{};  // as ShownRows has them
    env::LockMode locks = env::LockMode::none;  // of a query
    NextPart next = NextPart::none;             // as Session::continue_change() has it
  };
  std::vector<Done> log;
  Executor::Counters counters_at_begin;
  bool has_effect = false;  // see Session::note_effect()
  AttemptWatcher* attempt_watcher = nullptr;
  size_t log_bytes = 0;
  bool replayable = false;  // the log has all that it has done, and all that the client has seen
  static constexpr size_t log_bytes_max = 1 << 20;

  // The turn to write (session_turn.cpp). Errors: as WriteTurn::take().
  Result<void> take_turn_for(std::string_view sql);  // only if there is a `turn`
  Result<void> take_turn_to_commit();
  Result<void> take_turn(WriteTurn::Need need);
  /// After a statement. Without `keeps` the turn ends although the transaction goes on.
  void pause_turn(bool keeps = true);
  std::unique_ptr<WriteTurn> turn;  // nullptr: nobody takes turns in this database
};

}  // namespace ddb::sql
