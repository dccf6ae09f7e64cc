// The SQL session of a gateway's client that speaks SQLite's dialect: its statements are admitted, timed out, counted and listed.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "gateway/gate.hpp"
#include "gateway/log_ins.hpp"
#include "gateway/sessions.hpp"
#include "gateway/statements.hpp"
#include "sql/session.hpp"

namespace ddb::gateway {

using SessionOpener = std::function<Result<std::unique_ptr<sql::Session>>(sql::SessionOptions options)>;

/// What the sessions of one loop share.
struct SessionContext {
  net::Loop& loop;
  std::function<void(Duration)> sleep;  // suspends the fiber
  Statements& statements;
  LogIns* log_ins = nullptr;  // nullptr: nobody has to log in
  Gate* gate = nullptr;       // nullptr: every statement runs at once
};

/// Used on its loop's thread; open(), execute() and close() in a fiber, one at a time.
class ServedSession {
 public:
  /// `context` outlives it. `id`: from Sessions::next_number().
  ServedSession(const SessionContext& context, uint32_t id, Protocol protocol)
      : context_{context}, id_{id}, protocol_{protocol} {}

  /// Says whose session it is. Before open() and execute(), and not once is_open().
  void log_in(uint64_t role, const LoginAttempt& who, std::string database, SessionOpener opener);
  /// Of each statement from now on, counted from its arrival; zero: the role's statement_timeout, if it has one.
  void set_timeout(Duration timeout);

  /// The session, which is opened at its first use.
  sql::SqlResult<sql::Session*> open();
  /// As sql::Session::execute(). Further errors: of Gate::Pass::enter(); 57014 after the timeout.
  sql::SqlResult<sql::StatementResult> execute(std::string_view text, std::span<const sql::Parameter> parameters,
                                               sql::RowSink& rows, Instant arrived);
  /// Makes the running statement fail, soon.
  void interrupt();
  /// The same, and later statements do not run: the client is gone.
  void abandon();
  /// Rolls back what is open, and releases the database.
  void close();

  bool is_open() const { return session_ != nullptr; }
  bool is_executing() const { return executing_; }
  bool in_transaction() const { return session_ && session_->in_transaction(); }
  /// As Session::rows_examined().
  uint64_t rows_examined() const { return session_ ? session_->rows_examined() : 0; }
  /// nullopt: before log_in().
  std::optional<Activity> activity() const;

 private:
  sql::SqlResult<sql::StatementResult> admit_and_execute(std::string_view text, std::span<const sql::Parameter> parameters,
                                                         sql::RowSink& rows);
  sql::SqlResult<void> apply_limits(sql::Session& session);
  void watch_deadline();
  bool is_late() const;
  bool waits_for_lock() const { return session_ && session_->waits_for_lock(); }

  const SessionContext& context_;
  const uint32_t id_;
  const Protocol protocol_;
  LoginAttempt who_;
  std::optional<Account> account_;
  SessionOpener opener_;  // keeps the database open for session_
  std::unique_ptr<sql::Session> session_;
  MemoryReservation memory_{MemoryUse::session};
  Gate::Pass pass_{context_.gate};
  net::Timer alarm_{context_.loop};
  Duration timeout_{};
  Duration default_timeout_{};
  bool abandoned_ = false;
  const int64_t connected_at_ = unix_microseconds();
  int64_t transaction_at_ = 0;
  // Of the last statement.
  std::string statement_;
  Instant arrived_{};
  int64_t statement_at_ = 0;
  bool executing_ = false;
};

/// The error of a statement that was interrupted before it ran.
sql::SqlError interrupted_statement();

}  // namespace ddb::gateway
