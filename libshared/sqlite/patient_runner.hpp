// Runs a statement in the session: waits for others as long as the program wants to, and repeats a transaction that they have disturbed.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string_view>

#include "sqlite/answer.hpp"
#include "sqlite/change_counts.hpp"
#include "sqlite/open_changes.hpp"
#include "sqlite/program_functions.hpp"
#include "sqlite/session_end.hpp"
#include "sqlite/transaction_locks.hpp"

namespace ddb::sqlite {

struct PatientRunnerUses {
  ConnectionSeat& seat_;
  OwnCommits& commits_;
  ProgramTransaction& transaction_;
  TransactionLocks& locks_;
  SessionEnd& end_;
  CounterMarks& counters_;
  RowLog& rows_;
  ChangeCounts& counts_;
  ProgramFunctions& functions_;
  const Settings& settings_;
  Interrupts& interrupts_;
  const OpenChanges& open_changes_;
};

/// Needs the loop lock. What runs a statement of the program also needs Connection::use().
class PatientRunner : private PatientRunnerUses {
 public:
  explicit PatientRunner(const PatientRunnerUses& uses) : PatientRunnerUses{uses} {}

  using Ran = sql::SqlResult<sql::StatementResult>;

  /// As Connection::run(), without hooks, modules and attached databases.
  Ran run(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer);
  /// A query of a function that the session has called. It needs no Connection::use().
  Ran run_within(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer);
  /// As those of Connection.
  sql::SqlResult<void> run_locked(const std::function<Result<void>(sql::Session&)>& body);
  sql::SqlResult<void> prepare_commit();
  /// The query that waits in the session computes its next batch. The seat must be busy.
  void go_on(OpenQuery& query);
  /// The session is idle again. The calls above do this themselves, except run_within().
  void end_statement(Effect effect, const Answer& answer);

  /// What the statement would do; Effect::none if the connection refuses it.
  Effect effect_here(std::string_view sql) const;
  /// Repeats a broken transaction up to where the program believes it to be.
  sql::SqlResult<void> resume();
  /// After `error`: whether to try once more. Waits first, if that is due.
  bool tries_again(const sql::SqlError& error, Attempts& attempts);

 private:
  struct Request {
    std::string_view sql;
    std::span<const sql::Parameter> parameters;
    Effect effect;
  };

  WriteLock& write_lock() const { return locks_.write_lock(); }
  Ran run_patiently(const Request& request, Answer& answer);
  Ran attempt(const Request& request, Answer& answer, const Attempts& attempts);
  Ran execute(const Request& request, Answer& answer);
  bool wait(Attempts& attempts);
  void take_counts(const Request& request, const Ran& result);

  uint64_t rows_examined_ = 0;  // by earlier statements
};

}  // namespace ddb::sqlite
