#include "pg/dispatcher.hpp"

#include <fmt/format.h>

#include "base/overloaded.hpp"
#include "pg/execute/statement_traits.hpp"
#include "pg/protocol/copy_out.hpp"

namespace ddb::pg {

SqlResult<void> Dispatcher::ready_to_run(const Statement& statement) {
  if (auto may = planner_.may_run(statement); !may) return may;
  return portals_.hold_before(statement);
}

Tag Dispatcher::perform(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone) {
  const auto run = [&] { return dispatch(statement, parameters, rows, alone); };
  auto tag = is_definition(statement) ? connection_.policies().needing_all_rows(run) : run();
  if (auto followed = tag ? connection_.follow_role(transaction_.is_open()) : SqlResult<void>{}; !followed)
    return std::unexpected(followed.error());
  if (tag)
    for (const std::string& warning : statement.warnings) output_.notice(Severity::warning, "01000", warning);
  return tag;
}

Tag Dispatcher::dispatch(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone) {
  const auto tagged = [](const SqlResult<void>& done, const char* tag) {
    return done ? Tag{tag} : std::unexpected(done.error());
  };
  return std::visit(
      Overloaded{
          [&](const SqlCommand&) { return perform_sql(statement, parameters, rows, alone); },
          [&](const DoCommand& command) {
            return executor_.atomically(alone, [&] { return tagged(interpreter_.run(command.block), "DO"); });
          },
          [&](const CopyCommand& command) {
            return copy_out(statement, command, state_.settings, planner_, connection_.session(), output_);
          },
          [&](const NoCommand& command) -> Tag { return command.tag; },

          [&](const BeginCommand& command) { return transaction_.begin(command); },
          // Cursors go first: nobody will ask for the rows that they have yet to compute.
          [&](const EndCommand& command) { return portals_.end_transaction(), transaction_.end(command); },
          [&](const LockCommand& command) { return locking_.lock_tables(command, alone); },
          [&](const SetCommand& command) { return settings_.set(command, alone); },
          [&](const SetTransactionCommand& command) { return settings_.set_transaction(command); },
          [&](const ConstraintsCommand& command) { return settings_.set_constraints(command); },
          [&](const ResetCommand& command) { return settings_.reset(command); },
          [&](const ShowCommand& command) { return settings_.show(command, rows); },
          [&](const DiscardCommand& command) { return discard(command); },
          [&](const ListenCommand& command) { return notifications_.listen(command); },
          [&](const NotifyCommand& command) { return tagged(notifications_.notify(command.channel, command.payload), "NOTIFY"); },

          [&](const PrepareCommand& command) {
            return tagged(planner_.prepare(command.name, command.types, command.text), "PREPARE");
          },
          [&](const ExecuteCommand& command) { return run_prepared(statement, command, rows, alone); },
          [&](const DeallocateCommand& command) { return deallocate(command); },
          [&](const DeclareCommand& command) { return portals_.declare(statement, command); },
          [&](const FetchCommand& command) { return portals_.fetch(command); },
          [&](const CloseCommand& command) { return portals_.close(command); },

          [&](const CreateCommand& command) { return definers_.relations.create(command, parameters, alone); },
          [&](const CreateAsCommand& command) { return definers_.relations.create_as(command, parameters, alone); },
          [&](const ScriptCommand& command) { return definers_.relations.run_script(command, alone); },
          [&](const SequenceCommand& command) { return definers_.relations.define_sequence(command, alone); },
          [&](const RenameIndexCommand& command) { return definers_.relations.rename_index(command); },
          [&](const ReindexCommand& command) { return definers_.relations.reindex(command); },
          [&](const TruncateCommand& command) { return definers_.partitions.truncate(command, alone); },
          [&](const DropCommand& command) { return definers_.partitions.drop(command, alone); },
          [&](const AlterCommand& command) { return definers_.tables.alter(command, alone); },
          [&](const DefineCommand& command) { return definers_.steps.run(*command.definition, alone); },
          [&](const TypeCommand& command) { return definers_.types.define_type(command, alone); },
          [&](const DomainCommand& command) { return definers_.types.define_domains(command, alone); },
          [&](const MaterializedCommand& command) { return definers_.materialized.define_materialized(command, alone); },
          [&](const RoutineCommand& command) {
            return std::visit([&](const auto& one) { return definers_.routines.define_routine(one, alone); }, command);
          },
          [&](const SchemaCommand& command) {
            return command.creates ? definers_.schemas.create_schema(command, alone)
                                   : definers_.schemas.drop_schemas(command, alone);
          },
          [&](const ExtensionCommand& command) {
            return command.creates ? definers_.schemas.create_extension(command.names.front(), alone)
                                   : definers_.schemas.drop_extensions(command, alone);
          },
          [&](const DatabaseCommand& command) { return definers_.cluster.define_database(command, alone); },
          [&](const DefaultsCommand& command) { return definers_.cluster.define_defaults(command); },
          [&](const AccessCommand& command) { return definers_.cluster.change_access(command); },
      },
      statement.command);
}

Tag Dispatcher::perform_sql(const Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone) {
  if (locking_.finds_rows_first(statement)) return locking_.run(statement, parameters, rows, alone);
  if (statement.kind == sql::StatementKind::create) return definers_.relations.run_create(statement, parameters, alone);
  return executor_.run_sql(statement, parameters, rows, alone);
}

/// EXECUTE name (values): they are expressions, of the parameters' types.
Tag Dispatcher::run_prepared(const Statement& execute, const ExecuteCommand& command, Receiver& rows, bool alone) {
  // EXPLAIN EXECUTE is read again, because the prepared statement may be another one by now.
  const auto found = execute.shown ? planner_.read(execute.text) : planner_.statement_to_run(command.name);
  if (!found) return std::unexpected(found.error());
  const std::shared_ptr<Statement>& statement = execute.shown ? (*found)->shown : *found;
  if (std::holds_alternative<ExecuteCommand>(statement->command))  // it may be itself
    return refuse("0A000", "EXECUTE does not support variable-result cached plans");
  const std::vector<uint32_t>& types = statement->parameter_types;
  if (command.values.size() != types.size()) {
    return refuse("42601", "wrong number of parameters for prepared statement \"" + command.name + "\"",
                  fmt::format("it has {}, and {} are given", types.size(), command.values.size()));
  }
  std::string values;
  for (size_t i = 0; i < types.size(); ++i) {
    values += (i == 0 ? "SELECT (" : ", (") + command.values[i] + ")";
    if (types[i] != oid::unknown && types[i] != oid::text) values += "::" + std::string{type_of(types[i]).words};
  }
  std::vector<sql::Parameter> parameters;
  if (!values.empty()) {
    const auto select = planner_.read(values);
    if (!select) return std::unexpected(select.error());
    ReturnedRows sink;
    auto done = executor_.execute_sql(**select, {}, sink);
    if (!done) return done.error().position.reset(), std::unexpected(done.error());
    for (codec::Value& value : sink.kept.rows.at(0)) parameters.push_back({.name = {}, .value = std::move(value)});
  }
  rows.are_of(statement);
  return runner_.run(*statement, parameters, rows, alone);
}

Tag Dispatcher::deallocate(const DeallocateCommand& command) {
  if (command.statement.empty()) return prepared_.clear(), "DEALLOCATE ALL";
  if (auto found = prepared_.find(command.statement); !found) return std::unexpected(found.error());
  prepared_.erase(command.statement);
  return "DEALLOCATE";
}

/// A pooler sends DISCARD ALL before it gives the session to another client.
Tag Dispatcher::discard(const DiscardCommand& command) {
  if (command.all) {
    state_.settings.reset_all();
    prepared_.clear();
    (void)notifications_.listen({.channel = {}, .listens = false});
    (void)state_.locks.give_all_back();
    if (auto followed = connection_.follow_role(transaction_.is_open()); !followed) return std::unexpected(followed.error());
  }
  for (const sql::Table& table : std::vector{schemas_.temporary_tables()})
    if (auto done = executor_.execute_own("DROP TABLE IF EXISTS temp." + sql::quote_name(table.name)); !done)
      return std::unexpected(done.error());
  schemas_.edit_temporary_routines().clear();
  schemas_.edit_temporary_triggers().clear();
  return command.all ? "DISCARD ALL" : "DISCARD TEMP";
}

}  // namespace ddb::pg
