// Gives a session the transactions that clients of libSQL expect from a connection to a SQLite file.
//
// HR1. BEGIN IMMEDIATE and EXCLUSIVE take the database's lock. Clients begin so by default, and do not expect conflicts then.
//      In an adopted database whose writers take turns, every write takes it. Otherwise a program that holds it could fail at its COMMIT.
// HR2. A transaction that the cluster has ended, as by a conflict, stays open for the client until it says ROLLBACK or COMMIT, and
//      refuses all statements. Otherwise the rest of a pipeline would commit statement by statement.
// HR3. BEGIN TRANSACTION READONLY refuses changes. SQLite takes READONLY for the transaction's name.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "gateway/database_lock.hpp"
#include "gateway/open_database.hpp"
#include "gateway/served_session.hpp"
#include "hrana/pragmas.hpp"

namespace ddb::hrana {

/// As gateway::DatabaseLock::take(), for one database.
using DatabaseLocker = std::function<Result<std::unique_ptr<gateway::DatabaseLock>>(const gateway::DatabaseLock::Wait& wait)>;

struct Database {
  gateway::SessionOpener open_session;
  DatabaseLocker lock;
  gateway::OpenDatabase* open = nullptr;  // lives as long as open_session
  env::Kv* kv = nullptr;
};

/// Used on its loop's thread. The calls are those of gateway::ServedSession.
class Connection {
 public:
  Connection(const gateway::SessionContext& context, uint32_t id) : session_{context, id, gateway::Protocol::http} {}

  void log_in(uint64_t role, const gateway::LoginAttempt& who, const std::string& name, Database database);
  void set_timeout(Duration timeout);

  sql::SqlResult<sql::StatementResult> execute(std::string_view text, std::span<const sql::Parameter> parameters,
                                               sql::RowSink& rows, Instant arrived);
  sql::SqlResult<sql::Session::Description> describe(std::string_view text);
  /// nullptr outside a transaction, and while a write would have to wait for the database's lock.
  sql::Prefetcher* prefetcher();
  void interrupt();
  void abandon();
  void close();
  /// Releases the session and its database until the next log_in(), which restores what the client has set. False: the session has
  /// a transaction, temporary objects or other state that would be lost, and stays.
  bool suspend();
  bool is_suspended() const { return database_ == nullptr; }

  bool in_transaction() const { return lost_ || session_.in_transaction(); }
  uint64_t rows_examined() const { return session_.rows_examined(); }
  std::optional<gateway::Activity> activity() const;

 private:
  sql::SqlResult<void> begun(std::string_view text);
  bool takes_turns() const { return database_ != nullptr && database_->writers() != gateway::Writers::concurrent; }
  sql::SqlResult<void> lock_for(std::string_view text);
  sql::SqlResult<void> lock_database();
  sql::SqlResult<void> forbid_changes();
  sql::SqlResult<sql::StatementResult> execute_in_lost(std::string_view text, const sql::SqlError& cause);
  void transaction_ended();
  void note_state(const sql::ParsedStatement& statement);
  Result<std::unique_ptr<sql::Session>> open_session(const gateway::SessionOpener& open, sql::SessionOptions options);

  Pragmas pragmas_;  // outlives the session
  gateway::ServedSession session_;
  DatabaseLocker locker_;
  gateway::OpenDatabase* database_ = nullptr;
  Duration timeout_{};
  std::map<std::string, std::string> switches_;  // the last assignment to each of SQLite's PRAGMAs that a session keeps
  int64_t last_insert_rowid_ = 0;                // of the suspended session
  bool has_other_state_ = false;
  bool awaits_lock_ = false;
  std::atomic<bool> interrupted_ = false;        // ends that wait
  std::unique_ptr<gateway::DatabaseLock> lock_;  // HR1
  std::optional<sql::SqlError> lost_;            // HR2: the error that has ended the transaction
  bool forbids_changes_ = false;                 // HR3: PRAGMA query_only is on for this transaction alone
};

}  // namespace ddb::hrana
