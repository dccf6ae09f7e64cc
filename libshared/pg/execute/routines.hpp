// What statements ask of the interpreter of functions and triggers, which runs statements in turn (routine_host.hpp).
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "pg/execute/firings.hpp"
#include "pg/execute/receiver.hpp"
#include "pg/session/notices.hpp"

namespace ddb::pg {

class Routines {
 public:
  virtual ~Routines() = default;

  virtual Tag run_block(const Block& block, bool alone) = 0;
  virtual Tag run_calls(Statement& statement, const CallsCommand& command, std::span<const sql::Parameter> parameters,
                        Receiver& rows, bool alone) = 0;
  virtual SqlResult<void> describe_calls(Statement& statement, const CallsCommand& command) = 0;

  /// The triggers that run once for a change of a table, however many rows it has.
  virtual StatementTriggers triggers_around(std::string_view change) = 0;
  virtual SqlResult<void> fire_all(const std::vector<std::string>& triggers) = 0;
  /// Runs the triggers of the rows that the statement has changed, or is to change.
  virtual SqlResult<void> run_fired(const Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows,
                                    sql::StatementResult& result, const StatementTriggers& around) = 0;
};

}  // namespace ddb::pg
