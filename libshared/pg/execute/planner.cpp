#include "pg/execute/planner.hpp"

#include <algorithm>

#include "pg/catalog/catalog.hpp"
#include "pg/define/checked_change.hpp"
#include "pg/define/exact_names.hpp"
#include "pg/define/partition.hpp"
#include "pg/execute/dump_load.hpp"
#include "pg/execute/modifying_ctes.hpp"
#include "pg/execute/read_statement.hpp"
#include "pg/execute/setting_commands.hpp"
#include "pg/execute/shown_plan.hpp"
#include "pg/execute/statement_traits.hpp"
#include "pg/execute/temporary_views.hpp"
#include "pg/execute/unpopulated.hpp"
#include "pg/parse/parameters.hpp"
#include "pg/parse/scan.hpp"
#include "sql/bind/effects.hpp"
#include "sql/parse/possible_clauses.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/read/as_of.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/session/outdated_statement.hpp"

namespace ddb::pg {

using sql::StatementKind;

namespace {

/// Such a query may never come to a sequence, so a read-only transaction refuses it only then.
bool writes_only_by_views(const Statement& statement) {
  if (!statement.is_sql() || statement.kind != StatementKind::select || statement.has_modifying_ctes()) return false;
  const sql::ParsedStatement s = sql::parse_statement(statement.sql());
  return !sql::effects_of(s, s.all()).writes;
}

/// An expression has no declared type, so has_same_columns() does not see that it has changed.
bool has_same_result_types(const Statement& before, const Statement& now) {
  const auto same = [](const NamedKind& a, const NamedKind& b) {
    const uint32_t one = a.kind.type, other = b.kind.type;
    // The numbers of these types follow their names, and their values are labels in any case.
    const bool are_labels =
        (is_enumeration(one) && is_enumeration(other)) || (is_enumeration_array(one) && is_enumeration_array(other));
    return one == other || one == oid::unknown || other == oid::unknown || are_labels;
  };
  return std::ranges::equal(before.written.columns, now.written.columns, same);
}

/// Both are described. The portal compares their columns too, but a change that is alone has committed by then.
bool has_same_columns(const Statement& before, const Statement& now) {
  if (!before.columns || before.columns->empty() || !now.columns) return true;
  if (before.columns->size() != now.columns->size()) return false;
  const auto &was_typed = before.written.columns, &is_typed = now.written.columns;
  const bool are_typed = was_typed.size() == now.columns->size() && is_typed.size() == now.columns->size();
  for (size_t i = 0; i < now.columns->size(); ++i) {
    const sql::ColumnInfo &was = (*before.columns)[i], &is = (*now.columns)[i];
    // The column of a function has a declared type only while its query is inlined and selects a stored one.
    const bool is_told_alike = are_typed && was_typed[i].kind.type != oid::unknown && was_typed[i].name == is_typed[i].name &&
                               was_typed[i].kind.type == is_typed[i].kind.type &&
                               was_typed[i].kind.modifier == is_typed[i].kind.modifier;
    if (!is_told_alike && (was.name != is.name || was.declared_type != is.declared_type)) return false;
  }
  return true;
}

bool takes_unsealed_marks(sql::Session& session) {
  struct Answer final : sql::RowSink {
    Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
    Result<void> row(std::span<const sql::ValueView> values) override {
      is_on = std::get<int64_t>(values[0]) != 0;
      return {};
    }
    bool is_on = false;
  } answer;
  return session.execute("PRAGMA unsealed_marks", {}, answer) && answer.is_on;
}

}  // namespace

Reading Planner::reading_of(const sql::Schema& schema, std::string_view text, std::span<const uint32_t> parameter_types) {
  return {.text = text,
          .schema = schema,
          .zone = state_.settings.zone(),
          .path = schemas_.search_path(schema),
          .parameters = parameter_types,
          .unix_microseconds = state_.surroundings.unix_microseconds(),
          .escapes = !state_.settings.parsed().standard_strings,
          .strictness = state_.settings.strictness(),
          .rights = rights_in(state_.environment, schema, state_.environment.role),
          .database = state_.environment.database,
          .check_body = state_.settings.parsed().inlines_tables ? check_exact_names : nullptr};
}

SqlResult<std::shared_ptr<Statement>> Planner::read_own(std::string_view text) {
  if (auto known = look_for(text); !known) return std::unexpected(known.error());
  const auto schema = schema_for(text);
  Reading reading = reading_of(*schema, text);
  reading.strictness = {};
  return read(std::move(reading));
}

SqlResult<std::shared_ptr<Statement>> Planner::read_filling(std::string_view text, std::span<const uint32_t> parameter_types) {
  if (auto known = look_for(text); !known) return std::unexpected(known.error());
  const auto schema = schema_for(text);
  Reading reading = reading_of(*schema, text, parameter_types);
  reading.rights = {};
  auto made = read(std::move(reading));
  if (made && (*made)->written.minds_locks && !state_.settings.strictness().allows(sql::Leniency::awaited_lock))
    return refuse("0A000", "SKIP LOCKED and NOWAIT are not supported here", "create the table, and fill it by INSERT");
  return made;
}

SqlResult<void> Planner::look_for(std::string_view text) {
  // ddb.migration chooses the schema, so the session must know it by now. Runner::run() reports what fails here.
  if (!connection_.is_open() && state_.settings.get("ddb.migration") != "") (void)connection_.open();
  if (!connection_.is_open() || transaction_.has_failed()) return {};
  if (!transaction_.is_open() && !connection_->is_running()) (void)connection_.follow_settings();
  if (const auto known = connection_->look_for(text); !known) return std::unexpected(sql::to_sql_error(known.error()));
  return schemas_.may_have_lagging_views() ? follow_renames(text) : SqlResult<void>{};
}

SqlResult<void> Planner::follow_renames(std::string_view text) {
  if (connection_->is_running()) return {};
  return follow_renamed_columns(schemas_, connection_.session(), state_.settings.zone(), text);
}

SqlResult<std::shared_ptr<Statement>> Planner::read(std::string_view text, std::span<const uint32_t> parameter_types) {
  if (auto known = look_for(text); !known) return std::unexpected(known.error());
  if (loads_dump(state_.settings) && connection_.is_open() && !connection_->is_running())
    if (auto dumped = statement_of_dump(text, *schemas_.with_temporaries())) return dumped;
  if (const size_t at = explained_execute(text); at > 0) return read_explained_execute(text, at);
  const auto schema = schema_for(text);
  auto made = read(reading_of(*schema, text, parameter_types));
  if (made) (*made)->origin.schema = schema, (*made)->is_translation = true;
  return made;
}

SqlResult<std::shared_ptr<Statement>> Planner::read_again(const Statement& statement) {
  auto made = read(statement.text, statement.parameter_types);
  if (!made) return made;
  Statement& again = **made;
  if (!again.is_sql()) return std::unexpected(sql::outdated_statement());
  if (auto runs = may_run(again); !runs) return std::unexpected(runs.error());
  if (!statement.columns) return made;
  if (auto described = describe(again); !described) return std::unexpected(described.error());
  if (!has_same_result_types(statement, again) || !has_same_columns(statement, again))
    return std::unexpected(sql::outdated_statement());
  return made;
}

/// The present one, or that of the text's AS OF SYSTEM TIME.
std::shared_ptr<const sql::Schema> Planner::schema_for(std::string_view text) {
  if (!connection_.is_open() && !transaction_.has_failed() && sql::may_have_as_of(text) &&
      sql::find_as_of(sql::parse_statement(text)))
    (void)transaction_.ready_session();  // which knows dropped tables
  auto schema = schemas_.with_temporaries();
  if (auto past = connection_.is_open() && !transaction_.has_failed() ? schemas_.past(text) : nullptr) schema = std::move(past);
  return schema;
}

SqlResult<std::shared_ptr<Statement>> Planner::read(Reading reading) {
  if (nests_too_deeply(reading.text))
    return refuse("54001", "stack depth limit exceeded", "the statement has too many parentheses within each other");
  std::optional<SqlError> broken;  // what went wrong with the session, and not with a statement
  reading.describe = [&](const std::string& sql) -> SqlResult<std::vector<sql::ColumnInfo>> {
    auto ready = transaction_.has_failed() ? aborted() : transaction_.ready_session();
    if (ready) ready = add_functions_for(sql);
    auto described = ready ? describe_sql(sql) : std::unexpected(ready.error());
    if (described) return std::move(described->columns);
    if (!transaction_.has_failed() && !broken && described.error().error.code != Code::failed &&
        !described.error().sqlstate.starts_with("42"))
      broken = described.error();
    return std::unexpected(described.error());
  };
  sql::StatedIdentities stated;
  reading.identities = &stated;
  sql::LeniencyUses leniencies;
  reading.strictness = reading.strictness.collecting(leniencies);
  const auto takes_marks = [&] {
    return connection_.is_open() && !transaction_.has_failed() && !connection_->is_running() &&
           takes_unsealed_marks(connection_.session());
  };
  const auto is_dropped = [&](std::string_view name) {
    const sql::Table* const table = reading.schema.find_table(name);
    return table != nullptr && table->id < sql::temporary_ids && !state_.surroundings.schema()->has_relation(table->id);
  };
  auto made = read_statement(reading, takes_marks, is_dropped);
  if (made) (*made)->leniencies = std::move(leniencies);
  if (made && !stated.empty()) (*made)->identities = std::move(stated);
  if (broken) return std::unexpected(*std::move(broken));
  if (!made && transaction_.has_failed() && made.error().sqlstate != "42601") return aborted();
  return made;
}

SqlResult<std::shared_ptr<Statement>> Planner::read_explained_execute(std::string_view text, size_t at) {
  auto execute = read(text.substr(at));
  if (!execute && execute.error().position) execute.error().position->offset += at;
  const auto* const command = execute ? std::get_if<ExecuteCommand>(&(*execute)->command) : nullptr;
  if (command == nullptr) return execute;
  const auto prepared = prepared_.find(command->name);
  if (!prepared) return std::unexpected(prepared.error());
  if (!(**prepared)->is_sql()) return refuse("0A000", "EXPLAIN is not supported for this prepared statement");
  auto shown = planned(std::string{text.substr(0, at)} + (**prepared)->text, (**prepared)->parameter_types);
  if (!shown) return shown.error().position.reset(), shown;
  auto statement = Statement::of_command(text, *command);
  statement->shown = *std::move(shown);
  return statement;
}

SqlResult<std::shared_ptr<Statement>> Planner::inner_query(const std::string& query, size_t offset,
                                                           std::span<const uint32_t> parameter_types) {
  auto made = read(query, parameter_types);
  if (!made && made.error().position) made.error().position->offset += offset;
  if (!made) return made;
  if ((*made)->written.minds_locks)
    return refuse("0A000", "SKIP LOCKED and NOWAIT are not supported here", "send the statement by itself");
  if (!(*made)->is_sql()) return refuse("42601", "a SELECT is expected here");
  if (auto runs = may_run(**made); !runs) return std::unexpected(runs.error());
  return made;
}

SqlResult<void> Planner::describe(Statement& statement) {
  if (const auto* show = std::get_if<ShowCommand>(&statement.command); show != nullptr) {
    if (sql::equal_nocase(show->name, "all"))
      statement.columns = {{"name", "text"}, {"setting", "text"}, {"description", "text"}};
    else statement.columns = {{shown_setting(state_.settings, show->name), "text"}};
  }
  if (const auto* declare = std::get_if<DeclareCommand>(&statement.command); declare != nullptr && declare->query.contains('$')) {
    const auto query = inner_query(declare->query, statement.text.size() - declare->query.size(), statement.parameter_types);
    if (!query) return std::unexpected(query.error());
    (*query)->parameter_types = statement.parameter_types;
    if (auto described = describe(**query); !described) return described;
    statement.parameter_types = (*query)->parameter_types;
    statement.unused_parameters = (*query)->unused_parameters;
  }
  const bool has_plan = (statement.kind >= StatementKind::select && statement.kind <= StatementKind::erase) ||
                        statement.kind == StatementKind::explain || statement.kind == StatementKind::pragma;
  const std::string_view word = std::string_view{statement.text}.substr(0, statement.text.find_first_of(" \t\r\n;"));
  if (statement.kind == StatementKind::other && statement.is_sql() && !sql::equal_nocase(word, "ATTACH") &&
      !sql::equal_nocase(word, "DETACH")) {
    SqlError error{{SqlState::syntax_error, "syntax error at or near \"" + std::string{word} + "\""},
                   SqlState::syntax_error,
                   sql::Position{}};
    return std::unexpected(std::move(error));
  }
  if (!has_plan || !statement.is_sql()) return {};
  if (auto readied = transaction_.ready_session(); !readied) return readied;
  if (auto added = add_functions_for(statement); !added) return added;
  // MERGE and checked changes need the tree again when they run.
  const bool keeps_tree = statement.written.merge || (changes_rows(statement) && needs_checks(statement));
  sql::StatementPtr parsed = keeps_tree ? statement.kept_parsed() : statement.take_parsed();
  std::string sql = statement.sql();
  if (statement.has_modifying_ctes()) {
    const auto describe_part = [&](const sql::StatementPtr& part, sql::NextPart) -> SqlResult<ChangedRows> {
      auto described = describe_sql(std::string{part->text}, statement.written.view_paths.get(), part.get());
      if (!described) return std::unexpected(described.error());
      ChangedRows none;
      for (const auto& column : described->columns) none.columns.push_back(column.name);
      return none;
    };
    auto rest = after_changes(statement.written, *schemas_.with_temporaries(), describe_part);
    if (!rest) return std::unexpected(rest.error());
    parsed = *std::move(rest), sql = parsed->text;
  }
  const bool may_reorder = statement.has_modifying_ctes() || !statement.written.parameters_ascend;
  if (auto ordered = may_reorder ? ParametersInOrder::of(sql) : std::nullopt) sql = std::move(ordered->sql), parsed = nullptr;
  auto description = describe_sql(sql, statement.written.view_paths.get(), parsed.get());
  if (!description) return std::unexpected(statement.placed(description.error()));
  statement.columns = std::move(description->columns);
  if (is_silent_call(statement) || statement.written.merge) statement.columns->clear();
  statement.described.reset();
  if (const auto format = statement.written.plan_format; format != queries::PlanFormat::none)
    statement.columns = std::vector{plan_column(format)};
  // Parts of WITH that change rows were left out, with their parameters, or these have other numbers.
  statement.parameter_types.resize(sql == statement.sql()           ? description->parameters.size()
                                   : statement.has_modifying_ctes() ? statement.written.parameter_count
                                                                    : sql::parameter_names(*statement.parsed()).size());
  // The translation drops what it does not need, such as an argument that a function ignores.
  const auto& typed = statement.written.parameters;
  const size_t used = statement.parameter_types.size();
  statement.parameter_types.resize(std::max(used, typed.empty() ? 0 : typed.rbegin()->first));
  statement.unused_parameters = statement.parameter_types.size() - used;
  for (const auto& [number, type] : typed)
    if (statement.parameter_types[number - 1] == oid::unknown) statement.parameter_types[number - 1] = type;
  return {};
}

SqlResult<void> Planner::may_run(const Statement& statement) const {
  const bool ends = std::holds_alternative<EndCommand>(statement.command) || statement.kind == StatementKind::rollback_to;
  if (transaction_.has_failed() && !ends && !statement.text.empty()) return aborted();
  const bool plans = statement.is_sql() || std::holds_alternative<ExecuteCommand>(statement.command) ||
                     std::holds_alternative<PrepareCommand>(statement.command);
  if (statement.written.minds_locks && !plans)
    return refuse("0A000", "SKIP LOCKED and NOWAIT are not supported here", "send the statement by itself");
  if (state_.settings.parsed().read_only && writes(statement) && !writes_only_by_views(statement)) {
    return refuse("25006", "cannot execute this statement in a read-only transaction");
  }
  if (!statement.written.effects.locks_rows) return {};
  const bool locks_only_views = statement.written.locked.empty();
  if (locks_only_views && state_.settings.parsed().read_only &&
      state_.settings.strictness().allows(sql::Leniency::read_only_locks))
    return {};
  if (state_.settings.parsed().read_only && statement.kind != StatementKind::explain)
    return refuse("25006", "cannot lock rows in a read-only transaction");
  if (auto opened = connection_.open(); !opened) return opened;
  return statement.may_lock(connection_.session());
}

SqlResult<std::shared_ptr<Statement>> Planner::planned(std::string_view text, std::vector<uint32_t> types) {
  const auto present = schemas_.with_temporaries();
  auto made = read(text, types);
  if (!made) return made;
  Statement& statement = **made;
  statement.origin = {.schema = present, .path = {}, .types = types, .role = state_.environment.role};
  if (!statement.is_sql() || schemas_.search_path(*present)) statement.origin.path = state_.settings.get("search_path");
  statement.origin.styles = state_.settings.zone().styles();
  statement.origin.strictness = state_.settings.strictness();
  statement.origin.inlines_tables = state_.settings.parsed().inlines_tables;
  statement.parameter_types = std::move(types);
  if (auto runs = may_run(statement); !runs) return std::unexpected(runs.error());
  if (auto described = describe(statement); !described) return std::unexpected(described.error());
  return made;
}

/// Its SQL has the types of columns in it, the bodies of functions, and the conditions of views.
SqlResult<std::shared_ptr<Statement>> Planner::statement_to_run(const std::string& name) {
  const auto found = prepared_.find(name);
  if (!found) return std::unexpected(found.error());
  std::shared_ptr<Statement> kept = **found;
  const Statement::Origin& origin = kept->origin;
  if (transaction_.has_failed() || std::holds_alternative<BeginCommand>(kept->command) ||
      std::holds_alternative<EndCommand>(kept->command))
    return kept;
  if (auto known = look_for(kept->text); !known) return std::unexpected(known.error());
  if (origin.schema.lock() == schemas_.with_temporaries() && origin.styles == state_.settings.zone().styles() &&
      origin.strictness == state_.settings.strictness() && origin.inlines_tables == state_.settings.parsed().inlines_tables &&
      (!origin.path || (origin.role == state_.environment.role && origin.path == state_.settings.get("search_path"))))
    return kept;
  auto again = planned(kept->text, origin.types);
  // The client goes on sending and expecting the types that it was told.
  if (again && (*again)->parameter_types != kept->parameter_types) again = planned(kept->text, kept->parameter_types);
  if (!again) return again;
  if ((!kept->types.empty() && !has_same_result_types(*kept, **again)) || !has_same_columns(*kept, **again))
    return sql::refuse(Error{SqlState::feature_not_supported, "cached plan must not change result type"}.with(Cause::stale_plan));
  if (!(*again)->columns || !kept->columns || kept->columns->empty()) (*again)->columns = kept->columns;
  (*again)->types = kept->types;
  return **found = *std::move(again);
}

SqlResult<void> Planner::prepare(const std::string& name, std::vector<uint32_t> types, std::string_view sql) {
  if (auto is_free = prepared_.check_free(name); !is_free) return is_free;
  const auto parts = split(sql);
  if (parts.size() > 1) return refuse("42601", "cannot insert multiple commands into a prepared statement");
  auto statement = planned(parts.empty() ? std::string_view{} : parts.front(), std::move(types));
  if (!statement) return std::unexpected(statement.error());
  return prepared_.keep(name, *std::move(statement));
}

SqlResult<void> Planner::add_functions_for(const Statement& statement) { return add_functions(statement.table_functions); }

SqlResult<void> Planner::add_functions_for(std::string_view sql) { return add_functions(TableFunctions::called_by(sql)); }

SqlResult<void> Planner::add_functions(std::span<const std::string> names) {
  bool added = names.empty() || connection_.add_table_functions(names);
  if (auto schema = schemas_.schema(); schema != known_views_) {
    materialized_ = false;
    for (const auto& [id, view] : schema->objects()) {
      added = connection_.add_table_functions(TableFunctions::called_by(view)) && added;
      materialized_ = materialized_ || !materialized_by(view).empty();
    }
    known_views_ = std::move(schema);
  }
  if (added) return {};
  return refuse("54001", "this connection has used unnest() and LATERAL with too many different names for their columns",
                "connect again");
}

SqlResult<void> Planner::check_target(const Statement& change) const {
  if (!materialized_) return {};
  const std::string& table = change.head.changed;
  if (find_query(*known_views_, table) == nullptr) return {};
  return refuse("42809", "cannot change materialized view \"" + table + "\"", "REFRESH MATERIALIZED VIEW does");
}

SqlResult<void> Planner::check_sources(const Statement& statement) {
  const sql::Strictness strictness = state_.settings.strictness();
  // The role may read one that is hidden from it, through a view.
  if (!materialized_ && !strictness.forbids(sql::Leniency::unpopulated_view)) return {};
  return check_populated(statement.sql(), *connection_->present_schema(), strictness);
}

bool Planner::needs_checks(const Statement& change) {
  if (change.head.upserts) return true;
  const auto schema = schemas_.with_temporaries();
  return schemas_.has_partitions() && Partition::find(*schema, change.head.changed).has_value();
}

std::optional<CheckedChange> Planner::with_checks(const std::string& sql, const sql::ParsedStatement* parsed, bool may_upsert,
                                                  const sql::ViewPaths* paths) {
  const auto schema = schemas_.with_temporaries();
  if (!schemas_.has_partitions() && !may_upsert) return std::nullopt;
  return parsed != nullptr ? checked_change(*parsed, *schema, paths) : checked_change(sql::parse_statement(sql), *schema, paths);
}

SqlResult<sql::Session::Description> Planner::describe_sql(const std::string& sql, const sql::ViewPaths* paths,
                                                           const sql::ParsedStatement* parsed) {
  const auto checked = schemas_.has_partitions() ? with_checks(sql, parsed, false, paths) : std::nullopt;
  if (!checked) return connection_->describe_through(sql, paths, parsed);
  auto described = connection_->describe_through(checked->statement->text, checked->view_paths.get(), checked->statement.get());
  if (!described) described.error().position.reset();
  else if (!checked->is_explained) described->columns.pop_back();
  return described;
}

}  // namespace ddb::pg
