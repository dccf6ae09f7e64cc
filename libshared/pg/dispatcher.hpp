// Owns the parts of a session that run statements, and hands each statement to the one for its kind.
#pragma once

#include <span>

#include "pg/definer/definers.hpp"
#include "pg/execute/locking.hpp"
#include "pg/execute/runner.hpp"
#include "pg/execute/setting_commands.hpp"
#include "pg/execute/shared_statements.hpp"
#include "pg/protocol/portals.hpp"
#include "pg/routine/client_host.hpp"
#include "pg/routine/interpreter.hpp"

namespace ddb::pg {

/// Each part uses those above it, and three call the dispatcher back as their Performer. Not thread-safe; calls may suspend the caller.
class Dispatcher : public Performer {
 public:
  explicit Dispatcher(Surroundings surroundings) : state{std::move(surroundings)} {}

  SqlResult<void> ready_to_run(const Statement& statement) override;
  Tag perform(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone) override;
  Tag perform_for_client(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone) override;

  SessionState state;
  Output output{state};
  SqlConnection connection{state};
  SchemaView schemas{state, connection};
  ErrorReports errors{schemas};
  KeyForms forms{state, output};
  TriggerSwitches switches{state, connection};
  Notifications notifications{state, output};
  Transaction transaction{state, connection, schemas, forms, switches, notifications, output};
  Monitor monitor{state, connection, transaction, output};

  PreparedStatements prepared;
  Planner planner{state, connection, schemas, transaction, prepared};
  SharedStatements shared{{state, schemas, transaction, planner, prepared}};
  Executor executor{{state, connection, schemas, transaction, switches, errors, planner}};
  Locking locking{{state, connection, schemas, transaction, planner, executor}};
  SettingCommands settings{state.settings, connection, transaction, output};
  Portals portals{{state, connection, transaction, planner, executor, locking, output}};

  Runner runner{{state, connection, transaction, monitor, *this}};
  Definers definers{{state, connection, schemas, transaction, switches, output, planner, executor, *this}, forms};
  routines::ClientHost host{{state, connection, schemas, transaction, errors, output, planner, executor, *this}};
  routines::Interpreter interpreter{host};

 private:
  Tag dispatch(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone);
  Tag perform_sql(const Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone);
  Tag call_procedure(const Statement& call, std::span<const sql::Parameter> parameters, Receiver& rows, bool is_first);
  Tag run_prepared(const Statement& execute, const ExecuteCommand& command, Receiver& rows, bool alone);
  Tag deallocate(const DeallocateCommand& command);
  Tag discard(const DiscardCommand& command);
};

}  // namespace ddb::pg
