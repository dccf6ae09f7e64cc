// Runs BEGIN, COMMIT, ROLLBACK and the statements of savepoints.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/session/row_checker.hpp"

namespace ddb::sql {

/// Returns SQLite's error with its position, if its parser stops in the text.
std::optional<SqlError> parse_error(sqlite3* db, std::string_view sql);

class TransactionCommands : private SessionContext {
 public:
  /// Runs the statement of a PostponedWork.
  using RunPostponed = std::function<Executed(const ParsedStatement&)>;

  TransactionCommands(const SessionContext& context, ReadTime& time, TransactionBlock& block, StatementRunner& runner,
                      RowChecker& checker, RunPostponed run_postponed)
      : SessionContext{context},
        time_{time},
        block_{block},
        runner_{runner},
        checker_{checker},
        run_postponed_{std::move(run_postponed)} {}

  /// A COMMIT that fails has committed nothing. What fails after the commit is a warning of the result.
  Executed run(const ParsedStatement& s);
  /// Calls `body` in the open block. If there is none, it opens and commits one, and retries all after a conflict.
  Executed atomically(const std::function<Executed()>& body,
                      TransactionBlock::Origin origin = TransactionBlock::Origin::internal);

 private:
  Executed run_nested(const ParsedStatement& s);
  Executed begin(const ParsedStatement& s, TransactionBlock::Origin origin);
  Executed savepoint(const ParsedStatement& s);
  Executed commit(const ParsedStatement& s);
  SqlResult<void> fire_deferred_triggers();
  SqlResult<void> check_postponed_constraints();
  std::vector<std::string> finish_commit();
  SqlResult<void> finish(const PostponedWork& work);

  ReadTime& time_;
  TransactionBlock& block_;
  StatementRunner& runner_;
  RowChecker& checker_;
  const RunPostponed run_postponed_;
};

}  // namespace ddb::sql
