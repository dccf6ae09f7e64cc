// The way back up for definitions and routines, which run statements of any kind as their parts.
#pragma once

#include <span>

#include "pg/execute/receiver.hpp"
#include "pg/session/notices.hpp"

namespace ddb::pg {

/// ../dispatcher.hpp implements it.
class Performer {
 public:
  virtual ~Performer() = default;
  /// Checks Planner::may_run(), and has cursors compute the rows that the statement might change.
  virtual SqlResult<void> ready_to_run(const Statement& statement) = 0;
  /// `alone`: as for Executor.
  virtual Tag perform(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone) = 0;
  /// The same for a statement of the client. It translates that again if the schema changes before it has had any effect.
  virtual Tag perform_for_client(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows,
                                 bool alone) = 0;
};

}  // namespace ddb::pg
