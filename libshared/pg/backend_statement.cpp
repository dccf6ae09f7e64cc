// What a statement does, once it is known what it is.
#include <fmt/format.h>

#include <algorithm>
#include <type_traits>

#include "base/overloaded.hpp"
#include "pg/backend_inside.hpp"
#include "pg/catalog/catalog.hpp"
#include "pg/definer.hpp"
#include "sql/parse/rewriter.hpp"
#include "sql/parse/sql_error.hpp"

namespace ddb::pg {

namespace {

using sql::StatementKind;

bool changes_data(StatementKind kind) {
  return kind == StatementKind::insert || kind == StatementKind::update || kind == StatementKind::erase || kind == StatementKind::create ||
         kind == StatementKind::drop || kind == StatementKind::alter;
}

/// Also by a sequence, a PRAGMA, or EXPLAIN ANALYZE of a statement that does.
bool writes(const Statement& statement) {
  if (ModifyingCte::of(statement.sql())) return true;
  if (statement.is_sql() && (statement.kind == StatementKind::pragma || statement.kind == StatementKind::select || statement.kind == StatementKind::explain)) {
    const sql::ParsedStatement s = sql::parse_statement(statement.sql());
    for (size_t i = 0; i < s.tokens.size(); ++i) {
      if ((s.is(i, "nextval") || s.is(i, "setval")) && s.symbol(i + 1, "(")) return true;
      if (statement.kind == StatementKind::pragma && s.symbol(i, "=")) return true;
    }
    const size_t what = s.is(2, "ANALYZE") ? 3 : s.tokens.size();
    return s.is(what, "INSERT") || s.is(what, "UPDATE") || s.is(what, "DELETE") || s.is(what, "REPLACE");
  }
  if (const auto* script = std::get_if<ScriptCommand>(&statement.command)) return script->tag != "ANALYZE" && script->tag != "VACUUM";
  return changes_data(statement.kind) || std::holds_alternative<TruncateCommand>(statement.command) ||
         std::holds_alternative<CreateAsCommand>(statement.command) || std::holds_alternative<TypeCommand>(statement.command) || std::holds_alternative<MaterializedCommand>(statement.command) ||
         std::holds_alternative<DefineCommand>(statement.command) || std::holds_alternative<CreateCommand>(statement.command);
}

bool is_setting(const Command& command) {
  return std::holds_alternative<SetCommand>(command) || std::holds_alternative<ResetCommand>(command) ||
         std::holds_alternative<ShowCommand>(command) || std::holds_alternative<DiscardCommand>(command);
}

/// What it runs may read and change rows for its own ends.
bool is_definition(const Statement& statement) {
  if (statement.is_sql()) return statement.kind >= StatementKind::create && statement.kind <= StatementKind::alter;
  return std::visit(
      []<class One>(const One&) {
        return !(std::is_same_v<One, CopyCommand> || std::is_same_v<One, DeclareCommand> || std::is_same_v<One, FetchCommand> ||
                 std::is_same_v<One, ExecuteCommand> || std::is_same_v<One, DoCommand> || std::is_same_v<One, CallsCommand> ||
                 std::is_same_v<One, CreateAsCommand> || std::is_same_v<One, MaterializedCommand> || std::is_same_v<One, EndCommand>);
      },
      statement.command);
}

std::string tag_of(const sql::StatementResult& result) {
  const auto counted = [](std::string verb, auto rows) {
    const fmt::format_int digits{rows};
    verb.append(digits.data(), digits.size());
    return verb;
  };
  switch (result.kind) {
    case StatementKind::select: return counted("SELECT ", result.rows);
    case StatementKind::insert: return counted("INSERT 0 ", result.changes);
    case StatementKind::update: return counted("UPDATE ", result.changes);
    case StatementKind::erase: return counted("DELETE ", result.changes);
    case StatementKind::rollback_to: return "ROLLBACK";
    default: return result.tag;
  }
}

/// A cursor that has yet to compute its first row may see what there is behind it.
bool leaves_rows(const Statement& statement) {
  return std::visit(Overloaded{[&](const SqlCommand&) {
                                 const bool marks = statement.kind == StatementKind::savepoint || statement.kind == StatementKind::release;
                                 const bool reads = statement.kind == StatementKind::select || statement.kind == StatementKind::explain;
                                 return marks || (reads && !writes(statement));
                               },
                               [](const CopyCommand& command) { return !command.from; },
                               []<class Other>(const Other&) {
                                 return std::is_same_v<Other, FetchCommand> || std::is_same_v<Other, DeclareCommand> || std::is_same_v<Other, CloseCommand> ||
                                        std::is_same_v<Other, SetCommand> || std::is_same_v<Other, ShowCommand> || std::is_same_v<Other, BeginCommand> ||
                                        std::is_same_v<Other, EndCommand> || std::is_same_v<Other, PrepareCommand> || std::is_same_v<Other, ExecuteCommand>;
                               }},
                    statement.command);
}

/// Rows of texts.
SqlResult<void> give(sql::RowSink& rows, const std::vector<std::string>& names, const std::vector<std::vector<std::string>>& table) {
  std::vector<sql::ColumnInfo> columns;
  for (const auto& name : names) columns.push_back({name, "text"});
  Result<void> taken = rows.columns(columns);
  for (size_t i = 0; taken && i < table.size(); ++i) taken = rows.row(std::vector<sql::ValueView>(table[i].begin(), table[i].end()));
  return taken ? SqlResult<void>{} : std::unexpected(sql::to_sql_error(taken.error()));
}

/// The column name of SHOW: PostgreSQL's spelling of the setting.
std::string shown_setting(const Settings& settings, const std::string& name) {
  const auto all = settings.all();
  const auto known = std::ranges::find_if(all, [&](const auto& one) { return sql::equal_nocase(one.name, name); });
  return known == all.end() ? sql::to_lower(name) : std::string{known->name};
}

/// EXPLAIN, as PostgreSQL's: not EXPLAIN QUERY PLAN, whose rows are SQLite's.
bool explains(const Statement& statement) {
  if (statement.kind != StatementKind::explain) return false;
  const sql::ParsedStatement s = sql::parse_statement(statement.text);
  return s.is(0, "EXPLAIN") && !s.is(1, "QUERY") && !s.is(1, "ROUTE") &&
         sql::parse_statement(statement.sql()).is(1, "QUERY");
}

/// A plan's steps as lines of one column, each behind an arrow below the one that it belongs to.
class PlanLines final : public sql::RowSink {
 public:
  explicit PlanLines(sql::RowSink& lines) : lines_{lines} {}
  Result<void> columns(std::span<const sql::ColumnInfo>) override {
    const sql::ColumnInfo column{"QUERY PLAN", "text"};
    return lines_.columns({&column, 1});
  }
  Result<void> row(std::span<const sql::ValueView> step) override {
    const auto* const id = std::get_if<int64_t>(&step[0]);
    const auto* const parent = std::get_if<int64_t>(&step[1]);
    const auto* const detail = std::get_if<std::string_view>(&step[3]);
    if (id == nullptr || parent == nullptr || detail == nullptr) return {};
    const auto above = depths_.find(*parent);
    const size_t depth = depths_[*id] = above == depths_.end() ? 0 : above->second + 1;
    const std::string line = (depth == 0 ? "" : std::string(depth * 6 - 4, ' ') + "->  ") + std::string{*detail};
    const sql::ValueView value = std::string_view{line};
    return lines_.row({&value, 1});
  }

 private:
  sql::RowSink& lines_;
  std::map<int64_t, size_t> depths_;  // by the step's id
};

}  // namespace

std::unexpected<SqlError> aborted() {
  return refuse("25P02", "current transaction is aborted, commands ignored until end of transaction block");
}

void reword(SqlError& error, bool& late) {
  if (error.error.message == "interrupted") error.error.message = std::string{"canceling statement due to "} + (std::exchange(late, false) ? "statement timeout" : "user request");
  if (error.error.code == Code::busy) {
    error.error.hint = std::exchange(error.error.message, "canceling statement due to lock timeout");
  } else if (error.error.code == Code::deadlock) {
    const size_t end = std::min(error.error.message.size(), std::string_view{"deadlock detected"}.size());
    error.error.hint = error.error.message.substr(std::min(error.error.message.size(), end + 2));
    error.error.message.resize(end);
  }
  constexpr std::string_view no_schema = "unknown database ";
  if (error.error.message.starts_with(no_schema)) {
    error.error.message = "schema \"" + error.error.message.substr(no_schema.size()) + "\" does not exist";
    error.sqlstate = "3F000";
  }
  if (error.sqlstate == "HY000") error.sqlstate = sqlstate_of(error.error.message);
}

SqlResult<void> Backend::add_functions_for(const Statement& statement) {
  return add_functions_for(statement.has_table_functions ? statement.sql() : std::string_view{});
}

SqlResult<void> Backend::add_functions_for(std::string_view sql) {
  bool added = sql.empty() || table_functions_->add_for(sql);
  if (auto schema = this->schema(); schema != known_views_) {
    materialized_ = false;
    fires_ = std::ranges::any_of(schema->triggers, [](const auto& entry) { return entry.second.sql.contains("pg_fires("); }) || !temporary_triggers_.empty();
    for (const auto& [id, view] : schema->views) {
      added = table_functions_->add_for(view.sql) && added;
      materialized_ = materialized_ || !materialized_by(view.name).empty();
    }
    known_views_ = std::move(schema);
  }
  if (added) return {};
  return refuse("54001", "this connection has used unnest() and LATERAL with too many different names for their columns", "connect again");
}

/// TB3, and transactions that only read.
SqlResult<void> Backend::ready_to_run(const Statement& statement) {
  const bool ends = std::holds_alternative<EndCommand>(statement.command) || statement.kind == StatementKind::rollback_to;
  if (failed_ && !ends && !statement.text.empty()) return aborted();
  const bool plans = statement.is_sql() || std::holds_alternative<ExecuteCommand>(statement.command) || std::holds_alternative<PrepareCommand>(statement.command);
  if (statement.written.minds_locks && !plans) return refuse("0A000", "SKIP LOCKED and NOWAIT are not supported here", "send the statement by itself");
  if (settings_.parsed().read_only && writes(statement)) {
    return refuse("25006", "cannot execute this statement in a read-only transaction");
  }
  for (auto& [name, portal] : portals_)
    if (portal.declared && !portal.started && !leaves_rows(statement))
      if (auto held = hold_rows(portal); !held) return held;
  return {};
}

sql::SqlResult<sql::StatementResult> Backend::execute_sql(const Statement& statement, std::span<const sql::Parameter> parameters, sql::RowSink& rows) {
  if (const auto ordered = parameters.size() > 100 ? ParametersInOrder::of(statement.sql()) : std::nullopt;
      ordered && std::ranges::max(ordered->numbers) <= parameters.size()) {
    std::vector<sql::Parameter> values;
    for (const size_t number : ordered->numbers) values.push_back(parameters[number - 1]);
    return execute_sql(*Statement::of(statement.text, {.sql = ordered->sql, .lock_mode = statement.written.lock_mode}), values, rows);
  }
  if (auto added = add_functions_for(statement); !added) return std::unexpected(added.error());
  if (materialized_ && statement.kind >= StatementKind::insert && statement.kind <= StatementKind::erase) {
    const std::string table = sql::parse_statement(statement.sql()).head.dml.table;
    if (find_query(*known_views_, table) != nullptr) return refuse("42809", "cannot change materialized view \"" + table + "\"", "REFRESH MATERIALIZED VIEW does");
  }
  if (auto isolated = isolate(); !isolated) return std::unexpected(isolated.error());
  if (statement.kind >= StatementKind::insert && statement.kind <= StatementKind::erase && relieves()) {
    if (auto minded = mind(sql::parse_statement(statement.sql()).head.dml.table); !minded) return std::unexpected(minded.error());
  }
  if (statement.locks()) session_->lock_reads(statement.written.lock_mode);
  const bool changes = statement.kind >= StatementKind::insert && statement.kind <= StatementKind::erase;
  const StatementTriggers around = changes ? triggers_around(statement.sql()) : StatementTriggers{};
  if (auto fired = fire_all(around.before); !fired) return std::unexpected(fired.error());
  session_->only_under(locks_.lease());
  if (!ran_version_ && (block_ || implicit_)) ran_version_ = settings_.version();
  PlanLines lines{rows};
  auto* const pausing = typeid(rows) == typeid(Rows) ? static_cast<Rows*>(&rows) : nullptr;
  const auto owned = pausing == nullptr ? nullptr : pausing->weak_from_this().lock();
  const bool may_wait = owned != nullptr && statement.kind == StatementKind::select && !statement.locks();
  auto result = [&]() -> sql::SqlResult<sql::StatementResult> {
    const Firings::Pass pass{firings_, around};
    if (may_wait) {
      const auto started = session_->start_query(statement.sql(), parameters, owned);
      if (!started) return std::unexpected(started.error());
      return sql::StatementResult{.kind = statement.kind, .tag = "SELECT", .rows = pausing->sent()};
    }
    if (changes) return execute_change(statement.sql(), parameters, rows);
    return session_->execute(statement.sql(), parameters, explains(statement) ? lines : rows);
  }();
  auto fired = result && firings_.any() ? run_fired(statement, parameters, rows, *result, around) : SqlResult<void>{};
  if (result && fired) fired = fire_all(around.after);
  if (!fired) return std::unexpected(fired.error());
  if (result) return result;
  SqlError& error = result.error();
  if (error.sqlstate == "40001" && !block_ && !implicit_) (void)locks_.has_lost();  // reported once: the next statement runs without them
  changed_ = sql::parse_statement(statement.sql()).head.dml.table;
  error = statement.placed(std::move(error));
  reword(error, late_);
  if (statement.kind == StatementKind::create && error.error.message.starts_with("no such function: pg_"))
    return refuse("0A000", "a cast or an operator of this definition is not supported there: " + error.error.message,
                  "it cannot depend on the session, or on a type that CREATE TYPE has made");
  if (!environment_.raised.empty()) error.sqlstate = std::exchange(environment_.raised, {});
  return result;
}

SqlResult<void> Backend::describe_statement(Statement& statement) {
  if (const auto* show = std::get_if<ShowCommand>(&statement.command); show != nullptr && !sql::equal_nocase(show->name, "all")) {
    statement.columns = {{shown_setting(settings_, show->name), "text"}};
  }
  if (const auto* const calls = std::get_if<CallsCommand>(&statement.command)) {
    if (auto readied = ready_session(); !readied) return readied;
    return describe_calls(statement, *calls);
  }
  const bool planned = (statement.kind >= StatementKind::select && statement.kind <= StatementKind::erase) || statement.kind == StatementKind::explain;
  const std::string_view word = std::string_view{statement.text}.substr(0, statement.text.find_first_of(" \t\r\n;"));
  if (statement.kind == StatementKind::other && statement.is_sql() && !sql::equal_nocase(word, "ATTACH") && !sql::equal_nocase(word, "DETACH")) {
    SqlError error{{Code::failed, "syntax error at or near \"" + std::string{word} + "\"", {}, {}}, "42601", sql::Position{}};
    return std::unexpected(std::move(error));
  }
  if (!planned || !statement.is_sql()) return {};
  if (auto readied = ready_session(); !readied) return readied;
  if (auto added = add_functions_for(statement); !added) return added;
  std::string sql = statement.sql();
  if (const auto changing = ModifyingCte::of(sql)) {
    auto rest = changing->rest([&](const std::string& part) -> SqlResult<ChangedRows> {
      auto described = describe_sql(part);
      if (!described) return std::unexpected(described.error());
      ChangedRows none;
      for (const auto& column : described->columns) none.columns.push_back(column.name);
      return none;
    });
    if (!rest) return std::unexpected(rest.error());
    sql = *std::move(rest);
  }
  if (auto ordered = ParametersInOrder::of(sql)) sql = std::move(ordered->sql);
  auto description = describe_sql(sql);
  if (!description) return std::unexpected(statement.placed(description.error()));
  statement.columns = std::move(description->columns);
  statement.described.reset();
  if (explains(statement)) statement.columns = std::vector{sql::ColumnInfo{"QUERY PLAN", "text"}};
  // Parts of WITH that change rows were left out, with their parameters, or these have other numbers.
  statement.parameter_types.resize(sql == statement.sql() ? description->parameters.size() : sql::parameter_names(sql::parse_statement(statement.sql())).size());
  for (const auto& [number, type] : statement.written.parameters) {
    if (number <= statement.parameter_types.size() && statement.parameter_types[number - 1] == oid::unknown) statement.parameter_types[number - 1] = type;
  }
  return {};
}

Backend::Tag Backend::run(Statement& statement, std::span<const sql::Parameter> parameters, Rows& rows, bool alone) {
  if (auto runs = ready_to_run(statement); !runs) return std::unexpected(runs.error());
  // What a client has set may be refused: it can be set otherwise then.
  if (auto opened = is_setting(statement.command) ? open_session() : ready_session(); !opened) return std::unexpected(opened.error());
  begin_statement(statement);
  const int64_t time = settings_.parsed().statement_timeout;
  if (time > 0) surroundings_.alarm(time);
  running_ = true;
  session_->lock_timeout(settings_.lock_timeout());
  locks_.begin_statement(session_->has_locks());
  auto tag = measure(statement, parameters, rows, alone);
  running_ = false;
  if (!block_ && !implicit_) send_notifications(tag.has_value());
  if (time > 0) surroundings_.alarm(0);
  late_ = false;
  if (!block_ && !implicit_) (void)isolate();  // a default may have changed, and what comes next may be no SQL of the client's
  if (tag) rows.finish();
  if (auto refusal = rows.take_refusal(); refusal && !tag) return std::unexpected(*std::move(refusal));
  return tag;
}

Backend::Tag Backend::perform(Statement& statement, std::span<const sql::Parameter> parameters, Rows& rows, bool alone) {
  const auto run = [&] { return dispatch(statement, parameters, rows, alone); };
  auto tag = is_definition(statement) || policies_.calls_definer_of_rows(statement.text) ? policies_.needing_all_rows(run) : run();
  if (auto followed = tag ? follow_role() : SqlResult<void>{}; !followed) return std::unexpected(followed.error());
  if (tag)
    for (const std::string& warning : statement.warnings) notice(Severity::warning, "01000", warning);
  return tag;
}

Backend::Tag Backend::dispatch(Statement& statement, std::span<const sql::Parameter> parameters, Rows& rows, bool alone) {
  return std::visit(
      Overloaded{
          [&](const SqlCommand&) { return perform_sql(statement, parameters, rows, alone); },
          [&](const DefineCommand& command) { return Definer{*this}.run(*command.definition, alone); },
          [&](const CreateCommand& command) { return create(command, parameters, alone); },
          [&](const CreateAsCommand& command) { return create_as(command, parameters, alone); },
          [&](const PrepareCommand& command) -> Tag {
            if (statements_.contains(command.name)) return refuse("42P05", "prepared statement \"" + command.name + "\" already exists");
            auto kept = keep(command.name, command.types, command.text);
            if (!kept) return std::unexpected(kept.error());
            return "PREPARE";
          },
          [&](const ExecuteCommand& command) -> Tag {
            if (!statement.shown) return run_prepared(command, rows, alone);
            // EXPLAIN EXECUTE: the explanation stands in for the prepared statement, which may be another one by now.
            const auto current = make_statement(statement.text);
            if (!current) return std::unexpected(current.error());
            auto prepared = std::exchange(statements_.at(command.name), (*current)->shown);
            auto tag = run_prepared(command, rows, alone);
            statements_[command.name] = std::move(prepared);
            return tag;
          },
          [&](const LockCommand& command) { return lock_tables(command, alone); },
          [&](const BeginCommand& command) { return begin(command); },
          // Cursors go first: nobody will ask for the rows that they have yet to compute.
          [&](const EndCommand& command) { return drop_portals(), end(command); },
          [&](const SetCommand& command) -> Tag {
            auto begun = command.local && !alone ? begin_implicit() : SqlResult<void>{};
            return begun ? set(command) : std::unexpected(begun.error());
          },
          [&](const SetTransactionCommand& command) { return set_transaction(command); },
          [&](const ShowCommand& command) { return show(command, rows); },
          [&](const ResetCommand& command) -> Tag {
            if (sql::equal_nocase(command.name, "all")) return settings_.reset_all("role"), "RESET";
            auto reset = settings_.reset(command.name);
            if (!reset) return std::unexpected(reset.error());
            return "RESET";
          },
          [&](const DiscardCommand& command) { return discard(command); },
          [&](const ScriptCommand& command) { return run_script(command, alone); },
          [&](const TruncateCommand& command) { return Definer{*this}.truncate(command, alone); },
          [&](const DropCommand& command) { return Definer{*this}.drop(command, alone); },
          [&](const SequenceCommand& command) { return define_sequence(command, alone); },
          [&](const RenameIndexCommand& command) { return rename_index(command); },
          [&](const AlterCommand& command) { return alter(command, alone); },
          [&](const DatabaseCommand& command) { return define_database(command, alone); },
          [&](const DefaultsCommand& command) { return define_defaults(command); },
          [&](const ExtensionCommand& command) { return command.creates ? create_extension(command.names.front(), alone) : drop_extensions(command, alone); },
          [&](const SchemaCommand& command) { return define_schema(command, alone); },
          [&](const TypeCommand& command) { return define_type(command, alone); },
          [&](const DomainCommand& command) { return define_domains(command, alone); },
          [&](const MaterializedCommand& command) { return define_materialized(command, alone); },
          [&](const RoutineCommand& command) { return std::visit([&](const auto& one) { return define_routine(one, alone); }, command); },
          [&](const ListenCommand& command) { return listen(command); },
          [&](const NotifyCommand& command) -> Tag {
            auto noted = notify(command.channel, command.payload);
            return noted ? Tag{"NOTIFY"} : std::unexpected(noted.error());
          },
          [&](const AccessCommand& command) { return change_access(command); },
          [&](const DoCommand& command) { return run_block(*command.block, alone); },
          [&](const CallsCommand& command) { return run_calls(statement, command, parameters, rows, alone); },
          [&](const ReindexCommand& command) { return reindex(command); },
          [&](const NoCommand& command) -> Tag { return command.tag; },
          [&](const ConstraintsCommand& command) -> Tag {
            if (!block_ && !implicit_) return notice(Severity::warning, "25P01", "SET CONSTRAINTS can only be used in transaction blocks"), "SET CONSTRAINTS";
            auto checked = command.names.empty() ? session_->defer_constraints(command.defer) : SqlResult<void>{};
            for (size_t i = 0; checked && i < command.names.size(); ++i) checked = session_->defer_constraint(command.names[i], command.defer);
            return checked ? Tag{"SET CONSTRAINTS"} : std::unexpected(checked.error());
          },
          [&](const CopyCommand& command) { return copy_out(statement, command); },
          [&](const DeclareCommand& command) { return declare(statement, command); },
          [&](const FetchCommand& command) { return fetch(command, rows); },
          [&](const CloseCommand& command) -> Tag {
            if (command.cursor.empty()) return portals_.clear(), "CLOSE CURSOR ALL";
            if (auto found = find_portal(command.cursor); !found) return std::unexpected(found.error());
            portals_.erase(command.cursor);
            return "CLOSE CURSOR";
          },
          [&](const DeallocateCommand& command) -> Tag {
            if (command.statement.empty()) return statements_.clear(), statements_bytes_ = 0, "DEALLOCATE ALL";
            auto found = find_statement(command.statement);
            if (!found) return std::unexpected(found.error());
            statements_bytes_ -= (*found)->text.size();
            statements_.erase(command.statement);
            return "DEALLOCATE";
          },
      },
      statement.command);
}

Backend::Tag Backend::perform_sql(const Statement& statement, std::span<const sql::Parameter> parameters, sql::RowSink& rows, bool alone) {
  const bool begins = statement.kind == StatementKind::select && !block_ && !implicit_;  // only a transaction waits for locks
  const bool finds_first = statement.written.minds_locks ||
                           (statement.locks() && (begins || (block_ && found_first(named_whole(statement.text), *with_temporaries()))));
  if (finds_first && statement.kind != StatementKind::explain) return run_minding_locks(statement, parameters, rows, alone);
  const auto changing = ModifyingCte::of(statement.sql());
  const bool changes = statement.kind >= StatementKind::insert && statement.kind <= StatementKind::erase;
  if (changes && add_functions_for(statement) && fires_)
    return in_transaction(alone, [&] { return run_sql(statement, parameters, rows, false); }, &rows);
  return changing ? run_changing(*changing, parameters, rows, alone) : run_sql(statement, parameters, rows, alone);
}

bool Backend::has_sent(const sql::RowSink& rows) {
  const auto* const sending = dynamic_cast<const Rows*>(&rows);
  return sending != nullptr && sending->sent() > 0;
}

Backend::Tag Backend::run_changing(const ModifyingCte& with, std::span<const sql::Parameter> parameters, sql::RowSink& rows, bool alone) {
  const bool own = alone && !block_ && !implicit_;
  const auto execute = [&](const std::string& sql, sql::RowSink& sink) {
    const size_t taken = sql::parameter_names(sql::parse_statement(sql)).size();
    auto done = execute_sql(*Statement::of_sql(sql), parameters.first(std::min(taken, parameters.size())), sink);
    if (!done) done.error().position.reset();
    return done;
  };
  // The session cannot repeat it with other rows, because the text of its last part depends on the rows of the others.
  constexpr int attempts_max = 10;
  for (int attempt = 1;; ++attempt) {
    if (auto begun = begin_implicit(); !begun) return std::unexpected(begun.error());
    if (auto isolated = isolate(); !isolated) return std::unexpected(isolated.error());
    const auto rest = with.rest([&](const std::string& sql) -> SqlResult<ChangedRows> {
      if (auto added = add_functions_for(sql); !added) return std::unexpected(added.error());
      ReturnedRows sink;
      auto done = execute(sql, sink);
      if (!done) return std::unexpected(done.error());
      return std::move(sink.kept);
    });
    auto added = rest ? add_functions_for(*rest) : SqlResult<void>{};
    if (!added) return std::unexpected(added.error());
    auto result = rest ? execute(*rest, rows) : sql::SqlResult<sql::StatementResult>{std::unexpect, rest.error()};
    auto ended = result && own ? end_implicit() : SqlResult<void>{};
    if (result && ended) return tag_of(*result);
    const SqlError& error = result ? ended.error() : result.error();
    if (!own || error.sqlstate != "40001" || has_sent(rows) || attempt == attempts_max) return std::unexpected(error);
    failed();
  }
}

Statement& Backend::meant(Statement& statement) {
  if (statement.shown) return *statement.shown;
  const auto* execute = std::get_if<ExecuteCommand>(&statement.command);
  const auto found = execute == nullptr ? statements_.end() : statements_.find(execute->name);
  return found == statements_.end() ? statement : *found->second;
}

/// EXECUTE name (values): they are expressions, of the parameters' types.
Backend::Tag Backend::run_prepared(const ExecuteCommand& command, Rows& rows, bool alone) {
  const auto found = statement_to_run(command.name);
  if (!found) return std::unexpected(found.error());
  const std::shared_ptr<Statement>& statement = *found;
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
    const auto select = make_statement(values);
    if (!select) return std::unexpected(select.error());
    ReturnedRows sink;
    auto done = execute_sql(**select, {}, sink);
    if (!done) return done.error().position.reset(), std::unexpected(done.error());
    for (codec::Value& value : sink.kept.rows.at(0)) parameters.push_back({.name = {}, .value = std::move(value)});
  }
  rows.are_of(statement);
  return run(*statement, parameters, rows, alone);
}

Backend::Tag Backend::run_sql(const Statement& statement, std::span<const sql::Parameter> parameters, sql::RowSink& rows, bool alone) {
  const bool savepoints = statement.kind >= StatementKind::savepoint && statement.kind <= StatementKind::rollback_to;
  if (savepoints && !block_) return refuse("25P01", "savepoints are for transaction blocks");
  if (savepoints && !session_->in_transaction()) return refuse("25P02", "the transaction was rolled back as a whole", "end the block, and run it again");
  if (!alone && !savepoints) {
    if (auto begun = begin_implicit(); !begun) return std::unexpected(begun.error());
  }
  if (partitioned_ && statement.kind == StatementKind::create) {
    const auto indexed = Definer{*this}.index_partition(statement.sql());
    if (!indexed || *indexed) return indexed ? Tag{"CREATE INDEX"} : std::unexpected(indexed.error());
  }
  auto result = execute_sql(statement, parameters, rows);
  if (!result) return std::unexpected(result.error());
  if (savepoints) follow_savepoint(statement);
  if (statement.kind == StatementKind::rollback_to) failed_ = false, temporaries_sure_ = false;
  if (statement.kind == StatementKind::create || statement.kind == StatementKind::drop || statement.kind == StatementKind::alter) {
    const sql::Head head = sql::parse_statement(statement.sql()).head;
    if (head.temporary && !head.object.empty()) note_temporary(head.object.back());
    else temporaries_sure_ = false;
  }
  return tag_of(*result);
}

/// A statement that the client did not write; so no place in it tells it anything.
SqlResult<void> Backend::execute_own(const std::string& sql) {
  if (auto added = add_functions_for(sql); !added) return added;
  if (sql.starts_with("DROP") || sql.starts_with("ALTER")) temporaries_sure_ = false;  // it may be one of them
  auto done = session_->execute(sql);
  if (done) return {};
  done.error().position.reset();
  reword(done.error(), late_);
  return std::unexpected(done.error());
}

Backend::Tag Backend::set(const SetCommand& command) {
  if (command.local && !block_ && !implicit_) notice(Severity::warning, "25P01", "SET LOCAL can only be used in transaction blocks");
  if (auto done = change_setting(command); !done) return std::unexpected(done.error());
  if (auto isolated = isolate(); !isolated) return std::unexpected(isolated.error());
  return "SET";
}

/// A pooler sends DISCARD ALL before it gives the session to another client.
Backend::Tag Backend::discard(const DiscardCommand& command) {
  if (command.all) {
    settings_.reset_all();
    statements_.clear();
    statements_bytes_ = 0;
    channels_.clear();
    (void)locks_.give_all_back();
    if (auto followed = follow_role(); !followed) return std::unexpected(followed.error());
  }
  for (const sql::Table& table : std::vector{temporaries_})
    if (auto done = execute_own("DROP TABLE IF EXISTS temp." + sql::quote_name(table.name)); !done) return std::unexpected(done.error());
  temporary_routines_.clear();
  temporary_triggers_.clear();
  with_.reset();
  return command.all ? "DISCARD ALL" : "DISCARD TEMP";
}

Backend::Tag Backend::set_transaction(const SetTransactionCommand& command) {
  const auto& [read_only, isolation, deferrable] = command.modes;
  if (!command.session) {
    if (!block_) return notice(Severity::warning, "25P01", "SET TRANSACTION can only be used in transaction blocks"), "SET";
    if (auto applied = apply(command.modes); !applied) return std::unexpected(applied.error());
    return "SET";
  }
  if (read_only) (void)settings_.set("default_transaction_read_only", *read_only ? "on" : "off");
  if (!isolation.empty()) (void)settings_.set("default_transaction_isolation", isolation);
  return "SET";
}

Backend::Tag Backend::show(const ShowCommand& command, Rows& rows) {
  if (sql::equal_nocase(command.name, "ddb.seen")) {
    if (auto learnt = learn_seen(); !learnt) return std::unexpected(learnt.error());
  }
  if (sql::equal_nocase(command.name, "all")) {
    std::vector<std::vector<std::string>> all;
    for (const auto& [name, value] : settings_.all()) all.push_back({name, value, ""});
    const auto given = give(rows, {"name", "setting", "description"}, all);
    return given ? Tag{"SHOW"} : std::unexpected(given.error());
  }
  const auto value = settings_.get(command.name);
  if (!value) return refuse("42704", "unrecognized configuration parameter \"" + command.name + "\"");
  const auto given = give(rows, {shown_setting(settings_, command.name)}, {{*value}});
  return given ? Tag{"SHOW"} : std::unexpected(given.error());
}

}  // namespace ddb::pg
