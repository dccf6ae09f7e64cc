// One client's conversation in SQL: the public face of the SQL layer.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "env/kv.hpp"
#include "sql/execute/session_options.hpp"
#include "sql/parse/access.hpp"
#include "sql/parse/answer.hpp"

namespace ddb::sql {

class AttemptWatcher;
class FragmentSink;
class PausingRows;
class Prefetcher;
class Rights;
class RowSearch;
class StatementWatcher;
class WriteTurn;
struct DefaultsEdit;
struct FragmentSummary;
struct ParsedStatement;
struct Policy;
struct QueryFragment;
struct Restatement;
struct Schema;
struct SchemaObject;

/// Not thread-safe, but for interrupt(). Outside BEGIN every statement is a transaction of its own. It may run at another gateway
/// (gateway/remote_session.hpp).
///
/// A failed statement changes nothing, and an explicit transaction goes on after it, as in SQLite, save
/// for errors that end it: conflict (40001), unknown_outcome (40003), ON CONFLICT ROLLBACK, a failed COMMIT
/// (but deferred foreign keys: the transaction stays open). in_transaction() tells.
///
/// A conflict restarts what failed by itself, up to attempts_max times, as long as the client could not
/// tell: an autocommit statement before its first row; an explicit transaction if every statement reports the same counts and rows
/// again, up to a megabyte of them, and at read committed only before its first row. Else the error is conflict, 40001.
class Session {
 public:
  static Result<std::unique_ptr<Session>> open(env::Kv& kv, Catalog& catalog, const SessionOptions& options = {});
  virtual ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  /// Runs exactly one statement, with or without its semicolon (split_statements cuts a script).
  virtual SqlResult<StatementResult> execute(std::string_view sql, std::span<const Parameter> parameters, RowSink& sink);
  /// The same with options, which a session at another gateway cannot take. `parsed`, here and below: `sql` with its tree, if the caller has that.
  SqlResult<StatementResult> execute(std::string_view sql, std::span<const Parameter> parameters, RowSink& sink, StatementOptions options,
                                     const ParsedStatement* parsed = nullptr);
  /// Runs a query until `rows` has enough. The others come by go_on(), or all at once before anything else is done with the session.
  /// Outside a transaction the query has its own until it ends.
  SqlResult<void> start_query(std::string_view sql, std::span<const Parameter> parameters, const std::shared_ptr<PausingRows>& rows,
                              StatementOptions options = {}, const ParsedStatement* parsed = nullptr);
  /// Until it has enough again: of the query that was started last, if it waits.
  void go_on();
  /// The same for statements whose rows nobody wants.
  SqlResult<StatementResult> execute(std::string_view sql);
  /// For callers that know their next statements. nullptr: the session runs at another gateway.
  Prefetcher* prefetcher();
  /// Runs a part of another gateway's query, outside a transaction and without checking rights. Errors: as run_query_fragment().
  Result<FragmentSummary> run_fragment(const QueryFragment& fragment, Timestamp read_ts, FragmentSink& sink);

  /// What a statement would return, and how many parameters it takes, without running it.
  struct Description {
    StatementKind kind = StatementKind::empty;
    std::vector<ColumnInfo> columns;
    std::vector<std::string> parameters;  // by position; empty for bare ones
  };
  virtual SqlResult<Description> describe(std::string_view sql);
  /// The same with StatementOptions::view_paths, which may be nullptr.
  SqlResult<Description> describe_through(std::string_view sql, const ViewPaths* paths, const ParsedStatement* parsed = nullptr);
  /// A statement has called a function or a trigger, so execute() and describe() are nested in it (write/routines.hpp). They cannot end the
  /// transaction then. BEGIN keeps that open behind the statement, which definitions need.
  bool is_running() const;
  /// The statements of `body` have the rights of the owner of a table or view, whom it is told. refused: that role is gone.
  SqlResult<void> as_owner(uint64_t object, const std::function<void(uint64_t role)>& body);
  /// The statements of `body`, which must not throw, see all rows of the role's own tables, in spite of FORCE ROW LEVEL SECURITY.
  void without_force(const std::function<void()>& body);
  /// For a function that the running statement has called: a query in the same transaction. Other statements are refused.
  SqlResult<Description> describe_within(std::string_view sql);
  SqlResult<StatementResult> query_within(std::string_view sql, std::span<const Parameter> parameters, RowSink& sink);

  /// The schema that the next statement will see: in an explicit transaction always the same, but at read committed. Errors: of env::Meta.
  virtual Result<std::shared_ptr<const Schema>> schema();
  /// Outside a transaction, of a statement that reads the past: the schema with the tables that have been dropped since. nullptr: schema()
  /// is the one.
  std::shared_ptr<const Schema> past_schema(std::string_view statement);
  /// That the statement under way sees; between statements that of the open transaction's last one.
  virtual std::shared_ptr<const Schema> present_schema() const;
  /// True if the session's SQLite connection has the views of present_schema(), and not those of an earlier version.
  bool has_present_schema() const;

  /// Before a statement is translated with schema(): makes sure that it has all committed definitions that may concern the statement.
  /// Errors: of env::Meta and env::KvTxn.
  Result<void> look_for(std::string_view statement);

  /// As Catalog::has_cluster_level(); it may wait.
  bool has_cluster_level(uint32_t level);

  /// An explicit transaction is open.
  virtual bool in_transaction() const;
  /// Rolls back whatever is open; for clients that went away.
  virtual void rollback();
  /// From the next transaction on, as the option.
  virtual void check_unique(UniqueCheck when);
  /// UniqueCheck::at_commit for the rest of the open transaction. Foreign keys wait for the commit, too.
  void check_unique_at_commit();
  /// Of the open transaction, if it has not read yet, and of those to come. False: it has read, at another level, and keeps that.
  bool isolation(env::Isolation level);
  /// From the next transaction on: the client was written for this migration; empty: it does not say. While it is open, that decides
  /// which schema the client sees. not_found: nobody knows it; try_again, refused: its schema cannot be read yet, or any more.
  virtual Result<void> migration(const std::string& name);
  /// Locks rows by their keys for the open transaction, between statements. False: others have, and it is not to wait for them.
  Result<bool> lock_rows(std::span<const Bytes> keys, env::LockMode mode, bool waits);
  /// For one locking query in the open transaction (session/row_search.hpp).
  RowSearch row_search();
  /// How long statements wait for others' row locks from now on: then they fail with busy. Nullopt: as long as it takes.
  void lock_timeout(std::optional<Duration> most);
  /// SC13: takes the lock that this definition will take, so that schema() is the one that it will change. Outside a transaction it only waits.
  SqlResult<void> lock_definition(std::string_view ddl);
  /// 42501: the role may not run this definition. Nothing runs.
  SqlResult<void> may_define(std::string_view ddl);
  /// Creates a routine or a type from its record in the open transaction, or replaces the one that has its id. 42501; 42P07.
  SqlResult<void> define(const SchemaObject& object);
  /// Creates a policy or a switch in the same way. The caller has locked the definition of its table.
  SqlResult<void> define(const Policy& policy);
  /// Gives objects other definitions, all at once, in the open transaction. No SQL can ask for this: the caller has checked the role's right to
  /// the change that they follow from, and knows that they hold for the stored rows.
  SqlResult<void> restate(std::span<const Restatement> restatements);
  /// K7: the client can only roll back, to the newest savepoint or further, so others need not wait for the rows that it has locked since.
  void unlock_since_savepoint();
  /// Others may have to wait for the open transaction.
  bool has_locks() const;
  /// As OpenWriters::of(): the other transactions that a TRUNCATE of these tables waits for. If there are any, the next read is at a
  /// fresh timestamp (K2). Later writers wait for the open transaction.
  Result<std::function<Result<std::vector<uint32_t>>()>> open_writers(const std::set<uint64_t>& tables);
  /// The running statement waits for another transaction's lock. From any thread.
  bool waits_for_lock() const;
  /// By the nodes, for all statements of the session so far: as env::ReadCounts.
  uint64_t rows_examined() const;
  /// The running statement, or the caller, has done something that SQL cannot undo or repeat: the open transaction is never repeated.
  void note_effect();
  /// Tells `watcher`, which must outlive the session's last statement, whenever a statement may be repeated, and when it is.
  void watch_attempts(AttemptWatcher& watcher);
  /// For a function that the running statement has called: the timestamp that it reads at, for AS OF SYSTEM TIME in other sessions. The
  /// transaction is not repeated afterwards. Errors: of env::KvTxn.
  Result<Timestamp> snapshot();
  /// Who others are told that has locked rows, from the next transaction on: as env::TxnOptions's session.
  void identify(uint64_t session);
  uint64_t identity() const;
  /// Tells `watcher` when each statement of the client begins and ends. It is destroyed before the rest of the session.
  void watch_statements(std::unique_ptr<StatementWatcher> watcher);
  /// From now on a client writes the statements, so a comment is a mark only if it has a seal (schema_text/mark_seals.hpp). A session at
  /// another gateway does that by itself.
  void screen_comments();
  /// From now on its changes wait for this turn, whenever that is required. Between transactions.
  void take_turns(std::unique_ptr<WriteTurn> turn);
  /// LOCK TABLE has been said: all that the open transaction reads from now on must still hold at its commit.
  void lock_all_reads();
  /// Later changes commit only while the gateway has this lease, because the client's locks depend on it; otherwise they fail with conflict.
  /// Zero: the client has no locks.
  void only_under(LeaseId lease);
  /// Whether foreign keys are kept, and triggers run, for rows that are changed from now on. Between statements. Changes are refused
  /// if they would skip a foreign key or trigger of a table that the role `by` does not own (SE17).
  /// `as_replica`: those of ENABLE REPLICA and ENABLE ALWAYS run although `triggers` is false.
  Result<void> mind(bool foreign_keys, bool triggers, uint64_t by = everybody, bool as_replica = false);
  /// SET CONSTRAINTS ALL: looks at the deferred foreign keys now, and from now on after each statement; or at the commit again.
  SqlResult<void> defer_constraints(bool defer);
  /// The same for one UNIQUE by its name; that of a foreign key lets all of them wait for the commit, or this one no longer.
  SqlResult<void> defer_constraint(std::string_view constraint, bool defer);
  /// Fails as COMMIT would because of a deferred constraint, and changes nothing.
  SqlResult<void> check_deferred();
  /// The temporary table that the last CREATE TABLE has made, if any, is emptied by each commit from now on.
  void empty_at_commit();
  /// Makes currval() and lastval() undefined, as in a new session.
  void forget_drawn_numbers();
  /// The temporary table's CREATE TABLE and each CREATE INDEX, as a script; empty: there is no such table.
  std::string temporary_text(std::string_view table) const;
  /// The temporary view's CREATE VIEW and each CREATE TRIGGER, as a script; empty: there is no such view.
  std::string temporary_view_text(std::string_view view) const;
  /// The relations that a query or change names without a schema, and for which SQLite takes temporary ones.
  std::vector<std::string> shadowed_relations(std::string_view sql) const;
  /// SET ROLE: whose rights statements have from now on. Not in a transaction.
  void act_as(uint64_t role);
  /// The present rights of the session's role; valid until the next call of the session. refused: the role is gone.
  Result<const Rights*> rights();
  /// 42501: the role lacks UPDATE, which FOR UPDATE and its weaker forms need, on one of these tables or views.
  /// `view`: the id of the view whose query locks them, with its owner's rights; zero: the statement itself does.
  SqlResult<void> may_lock_rows(std::span<const std::string> relations, uint64_t view = 0);
  /// Makes a role the owner of a database; empty: of this one. The caller has checked the right to do so. Errors: of env::Meta.
  Result<void> give_database(uint64_t role, const std::string& name = {});
  /// Gives an object that the open transaction has created the owner and grants of one that it has dropped, and no others.
  /// `columns`: so many of its first columns are the same, and keep their grants.
  Result<void> inherit_rights(uint64_t dropped, uint64_t created, size_t columns = 0);
  /// The roles as the open transaction sees them. nullptr: it has changed no roles and granted nothing.
  std::shared_ptr<const Access> changed_roles() const;
  /// Changes the settings that sessions begin with, as a part of the open transaction. The caller has checked the right to do so.
  Result<void> edit_defaults(const DefaultsEdit& edit);
  /// What the open transaction has done to these.
  std::vector<DefaultsEdit> defaults_edits() const;
  /// As the option `roles`, from the next statement on.
  void find_roles_in(Catalog& main);
  /// In lower case, tables, views and indexes that nobody is to tell the client of: the role has no right to them at all (SE9). nullptr:
  /// there are none.
  std::shared_ptr<const std::set<std::string>> hidden() const;
  /// Makes the running statement fail with "interrupted", soon. From any thread.
  virtual void interrupt();
  /// The same, but only where it waits for a lock. Unlike interrupt(), another thread's call cannot hit SQL that the session runs for itself.
  void end_waits();

  virtual int64_t changes() const;
  virtual int64_t total_changes() const;
  virtual int64_t last_insert_rowid() const;
  void set_last_insert_rowid(int64_t rowid);

 protected:
  Session();  // of one that runs elsewhere: it says all that is virtual, and has the rest of nobody

 private:
  struct Impl;
  explicit Session(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace ddb::sql
