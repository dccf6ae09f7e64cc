#include "pg/dispatcher.hpp"

#include <fmt/format.h>

#include "base/overloaded.hpp"
#include "pg/definer/command_audit.hpp"
#include "pg/execute/dump_load.hpp"
#include "pg/execute/leniency_uses.hpp"
#include "pg/execute/statement_traits.hpp"
#include "pg/parse/parameters.hpp"
#include "pg/protocol/copy_out.hpp"
#include "pg/translate/binding.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/list_text.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/types.hpp"
#include "sql/execute/restore.hpp"
#include "sql/execute/retry_policy.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/session/outdated_statement.hpp"

namespace ddb::pg {

namespace {

/// JB4: expiry cannot know the zones that sessions choose for themselves.
bool expires_by_local_time(std::string_view statement, const sql::Schema& schema) {
  const auto change = sql::parse_alter_table(statement);
  if (!change || change->change != sql::AlterTable::Change::expire || change->text.empty()) return false;
  const sql::Table* const table = schema.find_table(change->table);
  const sql::Column* const column = table != nullptr ? table->find_column(change->name) : nullptr;
  const uint32_t type = column != nullptr ? declared_type(column->type).oid : 0;
  return type == oid::timestamp || type == oid::date;
}

void note_local_times(const AlterCommand& command, const sql::Schema& schema, Notices& notices) {
  for (const AlterCommand::Action& action : command.actions) {
    if (action.sql.empty() || !expires_by_local_time(action.sql, schema)) continue;
    notices.notice(Severity::notice, "00000",
                   "the column has no time zone: rows expire by UTC, or later by a zone that ALTER DATABASE or ALTER ROLE sets; "
                   "use timestamptz if sessions set their own");
  }
}

/// It needs all rows of its owner's tables, and shows none of them.
bool may_rewrite_tables(const Command& command) {
  return std::holds_alternative<AlterCommand>(command) || std::holds_alternative<DefineCommand>(command) ||
         std::holds_alternative<SequenceCommand>(command) || std::holds_alternative<DropCommand>(command);
}

}  // namespace

SqlResult<void> Dispatcher::ready_to_run(const Statement& statement) {
  if (auto may = planner.may_run(statement); !may) return may;
  return portals.hold_before(statement);
}

Tag Dispatcher::perform(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone) {
  if (auto used = use_leniencies(statement, parameters, state.settings, output); !used) return std::unexpected(used.error());
  const size_t outer = state.identities.size();
  for (const sql::StatedIdentity& one : statement.identities) state.identities.push_back(one);
  const auto run = [&] {
    if (!may_rewrite_tables(statement.command)) return dispatch(statement, parameters, rows, alone);
    Tag done;
    connection->without_force([&] { done = dispatch(statement, parameters, rows, alone); });
    return done;
  };
  auto tag = is_definition(statement) ? connection.policies().needing_all_rows(run) : run();
  if (state.identities.size() > outer) state.identities.resize(outer);
  if (auto followed = tag ? connection.follow_role(transaction.is_open()) : SqlResult<void>{}; !followed)
    return std::unexpected(followed.error());
  if (tag)
    for (const std::string& warning : statement.warnings) output.notice(Severity::warning, "01000", warning);
  return tag;
}

Tag Dispatcher::perform_for_client(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone) {
  const bool has_plan =
      statement.is_translation && statement.is_sql() && (statement.kind == sql::StatementKind::select || changes_rows(statement));
  if (!has_plan && !std::holds_alternative<DoCommand>(statement.command)) return perform(statement, parameters, rows, alone);
  const bool own = alone && !transaction.is_open();
  const Effects::Mark before = transaction.effects().mark();
  const uint64_t commits = transaction.partial_commits();
  std::shared_ptr<Statement> again;
  for (sql::RetryBudget budget;; budget.count_failure()) {
    if (has_plan && (budget.attempt() > 1 || statement.origin.schema.lock() != schemas.with_temporaries())) {
      auto made = planner.read_again(statement);
      if (!made) return std::unexpected(made.error());
      again = *std::move(made);
      if (!statement.columns) rows.are_of(again);
    }
    Statement& present = again ? *again : statement;
    Tag tag = perform(present, parameters, rows, alone);
    if (tag || !sql::is_outdated(tag.error()) || !budget.allows_retry()) return tag;
    const bool may_have_written = !has_plan || present.has_steps() || present.written.is_call;
    if (rows.sent() > 0 || transaction.partial_commits() != commits || (!own && may_have_written)) return tag;
    if (own && transaction.is_open()) transaction.fail();
    if (!transaction.effects().repeat_from(before)) return tag;
  }
}

Tag Dispatcher::dispatch(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone) try {
  return std::visit<Tag>(
      Overloaded{
          [&](const SqlCommand&) { return perform_sql(statement, parameters, rows, alone); },
          [&](const DoCommand& command) {
            const auto run = [&] {
              const auto done = interpreter.run(command.block);
              return done ? Tag{"DO"} : std::unexpected(done.error());
            };
            return host.run_procedure(alone, run, rows);
          },
          [&](const CopyCommand& command) {
            return copy_out(command, state.settings, planner, *this, connection.session(), output, alone);
          },
          [&](const NoCommand& command) {
            if (!command.notice.empty()) output.notice(Severity::notice, "00000", command.notice);
            return command.tag;
          },

          [&](const BeginCommand& command) { return transaction.begin(command); },
          // Cursors go first: nobody will ask for the rows that they have yet to compute.
          [&](const EndCommand& command) { return portals.end_transaction(), transaction.end(command); },
          [&](const LockCommand& command) { return locking.lock_tables(command, alone); },
          [&](const SetCommand& command) { return settings.set(command, alone); },
          [&](const SetTransactionCommand& command) { return settings.set_transaction(command); },
          [&](const ConstraintsCommand& command) { return settings.set_constraints(command); },
          [&](const ResetCommand& command) { return settings.reset(command, alone); },
          [&](const ShowCommand& command) { return settings.show(command, rows); },
          [&](const DiscardCommand& command) { return discard(command); },
          [&](const ListenCommand& command) {
            if (!alone) must(transaction.begin_implicit());
            return notifications.listen(command);
          },
          [&](const NotifyCommand& command) {
            if (!alone) must(transaction.begin_implicit());
            return must(notifications.notify(command.channel, command.payload)), "NOTIFY";
          },

          [&](const PrepareCommand& command) {
            must(planner.prepare(command.name, command.types, command.text));
            return prepared.note_source(command.name, statement.text), "PREPARE";
          },
          [&](const ExecuteCommand& command) { return run_prepared(statement, command, rows, alone); },
          [&](const DeallocateCommand& command) { return deallocate(command); },
          [&](const DeclareCommand& command) { return portals.declare(statement, command, parameters); },
          [&](const FetchCommand& command) { return portals.fetch(command, rows); },
          [&](const CloseCommand& command) { return portals.close(command); },

          [&](const CreateCommand& command) { return definers.relations.create(command, parameters, alone); },
          [&](const CreateAsCommand& command) {
            return definers.relations.create_as(command, parameters, statement.parameter_types, alone);
          },
          [&](const ScriptCommand& command) { return definers.relations.run_script(command, alone); },
          [&](const SequenceCommand& command) { return definers.relations.define_sequence(command, alone); },
          [&](const RenameIndexCommand& command) { return definers.relations.rename_index(command, alone); },
          [&](const ReindexCommand& command) { return definers.relations.reindex(command); },
          [&](const TruncateCommand& command) { return definers.relations.truncate(command, alone); },
          [&](const DropCommand& command) { return definers.partitions.drop(command, alone); },
          [&](const AlterCommand& command) {
            std::string tag = definers.tables.alter(command, alone);
            note_local_times(command, *schemas.present(), output);
            return tag;
          },
          [&](const DefineCommand& command) { return definers.run(*command.definition, alone); },
          [&](const TypeCommand& command) { return definers.types.define_type(command, alone); },
          [&](const DomainCommand& command) { return definers.types.define_domains(command, alone); },
          [&](const MaterializedCommand& command) { return definers.relations.define_materialized(command, alone); },
          [&](const RoutineCommand& command) {
            return std::visit([&](const auto& one) { return definers.routines.define_routine(one, alone); }, command);
          },
          [&](const SchemaCommand& command) {
            return command.creates ? definers.namespaces.create_schema(command, alone)
                                   : definers.namespaces.drop_schemas(command, alone);
          },
          [&](const ExtensionCommand& command) {
            return command.creates ? definers.namespaces.create_extension(command.names.front(), alone)
                                   : definers.namespaces.drop_extensions(command, alone);
          },
          [&](const CollationCommand& command) { return definers.collations.define_collation(command, alone); },
          [&](const DatabaseCommand& command) {
            return run_audited(state, command, [&] { return definers.cluster.define_database(command, alone); });
          },
          [&](const DefaultsCommand& command) {
            return run_audited(state, command, [&] { return definers.cluster.define_defaults(command, alone); });
          },
          [&](const AccessCommand& command) { return definers.cluster.change_access(command, alone); },
      },
      statement.command);
} catch (queries::Refusal& refusal) {
  return std::unexpected(std::move(refusal.error));
}

Tag Dispatcher::perform_sql(const Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone) {
  if (statement.unused_parameters > 0)
    parameters = parameters.first(statement.parameter_types.size() - statement.unused_parameters);
  if (locking.finds_rows_first(statement)) return locking.run(statement, parameters, rows, alone);
  if (statement.written.may_commit && !connection->is_running() && !transaction.in_block()) {
    const bool is_first = alone && !transaction.is_open();
    return host.run_procedure(alone, [&] { return call_procedure(statement, parameters, rows, is_first); }, rows);
  }
  if (statement.kind == sql::StatementKind::pragma && transaction.in_block())
    must(follow_dump_dialect(statement.text, state.settings));
  if (statement.kind == sql::StatementKind::create) return definers.relations.run_create(statement, parameters, alone);
  return executor.run_sql(statement, parameters, rows, alone);
}

/// `is_first`: nothing has run before it in its transaction.
Tag Dispatcher::call_procedure(const Statement& call, std::span<const sql::Parameter> parameters, Receiver& rows, bool is_first) {
  const auto outputs = interpreter.call_procedure([&] {
    NoRows none;
    must(executor.execute_sql(call, parameters, none));
    // K13: a replay of this SQL would run the procedure once more. If no argument can have written, the body gets a new transaction.
    if (!is_first || callees_in(call.sql()).size() > 1) return connection->note_effect();
    must(transaction.end_implicit());
    must(transaction.begin_implicit());
  });
  if (!outputs) return std::unexpected(outputs.error());
  std::string list;
  std::vector<sql::Parameter> values;
  for (size_t i = 0; i < std::min(outputs->size(), call.written.columns.size()); ++i) {
    append(list, "? AS " + sql::quote_name(call.written.columns[i].name));
    values.push_back({.name = {}, .value = (*outputs)[i]});
  }
  if (list.empty()) return "CALL";
  const auto sent = executor.execute_sql(*Statement::of_sql("SELECT " + list), values, rows);
  return sent ? Tag{"CALL"} : std::unexpected(sent.error());
}

/// EXECUTE name (values): they are expressions, of the parameters' types.
Tag Dispatcher::run_prepared(const Statement& execute, const ExecuteCommand& command, Receiver& rows, bool alone) {
  // EXPLAIN EXECUTE is read again, because the prepared statement may be another one by now.
  const auto found = must(execute.shown ? planner.read(execute.text) : planner.statement_to_run(command.name));
  const std::shared_ptr<Statement>& statement = execute.shown ? found->shown : found;
  if (std::holds_alternative<ExecuteCommand>(statement->command))  // it may be itself
    return refuse("0A000", "EXECUTE does not support variable-result cached plans");
  const std::vector<uint32_t>& types = statement->parameter_types;
  if (!statement->takes(command.values.size()))
    return refuse("42601", "wrong number of parameters for prepared statement \"" + command.name + "\"",
                  fmt::format("it has {}, and {} are given", types.size(), command.values.size()));
  const auto schema = schemas.with_temporaries();
  const auto cast_to = [&](uint32_t type) {
    if (const auto made = made_type(*schema, type))
      return fmt::format("::{}{}", bound_name(*schema, made->name), made->array ? "[]" : "");
    return type == oid::unknown ? "" : fmt::format("::{}", type_of(type).words);
  };
  std::string values;
  for (size_t i = 0; i < command.values.size(); ++i)
    values +=
        fmt::format("{}({}){}", i == 0 ? "SELECT " : ", ", command.values[i], types[i] == oid::text ? "" : cast_to(types[i]));
  std::vector<sql::Parameter> parameters;
  if (!values.empty()) {
    ReturnedRows sink;
    const auto query = must(planner.read(values));
    must(use_leniencies(*query, {}, state.settings, output));
    must(unplaced(executor.execute_sql(*query, {}, sink)));
    for (codec::Value& value : sink.kept.rows.at(0)) parameters.push_back({.name = {}, .value = std::move(value)});
  }
  if (!command.head.empty()) {
    if (statement->kind != sql::StatementKind::select) return refuse("42809", "prepared statement is not a SELECT");
    const std::string query = with_parameters_as(statement->text, [&](size_t n) {
      return fmt::format("(${}{})", n, cast_to(n - 1 < types.size() ? types[n - 1] : oid::unknown));
    });
    const auto create = must(unplaced(planner.read(fmt::format("{}{} {}", command.head, query, command.tail))));
    parameters.resize(statement->written.parameter_count);
    return runner.run(*create, parameters, rows, alone);
  }
  rows.are_of(statement);
  return runner.run(*statement, parameters, rows, alone);
}

Tag Dispatcher::deallocate(const DeallocateCommand& command) {
  if (command.statement.empty()) return prepared.clear(), "DEALLOCATE ALL";
  must(prepared.find(command.statement));
  prepared.erase(command.statement);
  return "DEALLOCATE";
}

/// A pooler sends DISCARD ALL before it gives the session to another client.
Tag Dispatcher::discard(const DiscardCommand& command) {
  if (command.all || command.only_sequences) connection->forget_drawn_numbers();
  if (command.only_sequences) return "DISCARD SEQUENCES";
  if (command.all) {
    state.settings.reset_all();
    prepared.clear();
    (void)portals.close(CloseCommand{});
    (void)notifications.listen({.channel = {}, .listens = false});
    (void)state.locks.give_all_back();
    must(connection.follow_role(transaction.is_open()));
  }
  for (const sql::Table& table : std::vector{schemas.temporary_tables()}) {
    const std::string kind = connection->temporary_text(table.name).empty() ? "VIEW" : "TABLE";
    must(executor.execute_own("DROP " + kind + " IF EXISTS temp." + sql::quote_name(table.name)));
  }
  schemas.edit_temporary_routines().clear();
  schemas.edit_temporary_triggers().clear();
  return command.all ? "DISCARD ALL" : "DISCARD TEMP";
}

}  // namespace ddb::pg
