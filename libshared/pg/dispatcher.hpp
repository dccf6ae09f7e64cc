// Hands each statement to the class that runs its kind.
#pragma once

#include <span>

#include "pg/definer/definers.hpp"
#include "pg/execute/locking.hpp"
#include "pg/execute/runner.hpp"
#include "pg/execute/setting_commands.hpp"
#include "pg/protocol/portals.hpp"
#include "pg/routine/interpreter.hpp"

namespace ddb::pg {

/// Of one session. Not thread-safe; calls may suspend the caller.
class Dispatcher final : public Performer {
 public:
  Dispatcher(SessionState& state, SqlConnection& connection, SchemaView& schemas, Transaction& transaction,
             Notifications& notifications, PreparedStatements& prepared, Planner& planner, Executor& executor, Locking& locking,
             SettingCommands& settings, Runner& runner, Definers& definers, Portals& portals, routines::Interpreter& interpreter,
             Output& output)
      : state_{state},
        connection_{connection},
        schemas_{schemas},
        transaction_{transaction},
        notifications_{notifications},
        prepared_{prepared},
        planner_{planner},
        executor_{executor},
        locking_{locking},
        settings_{settings},
        runner_{runner},
        definers_{definers},
        portals_{portals},
        interpreter_{interpreter},
        output_{output} {}

  SqlResult<void> ready_to_run(const Statement& statement) override;
  Tag perform(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone) override;

 private:
  Tag dispatch(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone);
  Tag perform_sql(const Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone);
  Tag run_prepared(const Statement& execute, const ExecuteCommand& command, Receiver& rows, bool alone);
  Tag deallocate(const DeallocateCommand& command);
  Tag discard(const DiscardCommand& command);

  SessionState& state_;
  SqlConnection& connection_;
  SchemaView& schemas_;
  Transaction& transaction_;
  Notifications& notifications_;
  PreparedStatements& prepared_;
  Planner& planner_;
  Executor& executor_;
  Locking& locking_;
  SettingCommands& settings_;
  Runner& runner_;
  Definers& definers_;
  Portals& portals_;
  routines::Interpreter& interpreter_;
  Output& output_;
};

}  // namespace ddb::pg
