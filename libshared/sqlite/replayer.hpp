// Replays a program's transaction after a conflict. The program does not notice a replay whose results are the same.
#pragma once

#include <span>
#include <string_view>

#include "sql/session.hpp"
#include "sql/session/replay_log.hpp"
#include "sqlite/answer.hpp"

namespace ddb::sqlite {

/// It takes the place of the session's own replay, because it must wait for the write lock in between. It also replays definitions,
/// failed statements and unfinished queries.
class Replayer {
 public:
  Replayer() { log_.start(); }

  /// Runs a statement. If a transaction is open then, remembers it with what it answers, unless that is an error that may pass.
  /// `locks`: as in sql::StatementOptions.
  sql::SqlResult<sql::StatementResult> run(sql::Session& session, std::string_view sql,
                                           std::span<const sql::Parameter> parameters, Answer& answer, env::LockMode locks);
  /// The query of the last run() has given more rows.
  void follow(const Answer& answer);
  /// After the session has lost the transaction. True: it is open again, and as far as it was. False: it is not, since the program has
  /// been told something that is no longer so, or too much to be remembered. An error: of the attempt, which may be repeated.
  sql::SqlResult<bool> repeat(sql::Session& session);
  void clear();
  /// The transaction has done something that is no step.
  void give_up() { log_.give_up(), forget_since(0); }
  /// The program has not been told what the last run() returned.
  void forget_last();
  /// Nor what any has since there were so many steps.
  void forget_since(size_t steps);
  size_t steps() const { return log_.entries().size(); }
  /// It has all steps, so repeat() may succeed.
  bool is_whole() const { return log_.is_complete() && steps() > 0; }
  /// The transaction began with BEGIN IMMEDIATE or EXCLUSIVE.
  bool is_immediate() const { return immediate_; }

 private:
  sql::ReplayLog log_{128 << 20};
  bool immediate_ = false;
  bool has_last_ = false;  // the last run() has added a step
};

}  // namespace ddb::sqlite
