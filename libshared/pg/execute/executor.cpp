#include "pg/execute/executor.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "base/cause.hpp"
#include "pg/define/refusals.hpp"
#include "pg/execute/modifying_ctes.hpp"
#include "pg/execute/row_calls.hpp"
#include "pg/execute/shown_plan.hpp"
#include "pg/execute/statement_traits.hpp"
#include "pg/parse/parameters.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/session/outdated_statement.hpp"

namespace ddb::pg {

namespace {

using sql::StatementKind;

std::string tag_of(const sql::StatementResult& result) {
  const auto counted = [](std::string_view verb, auto rows) {
    const fmt::format_int digits{rows};
    std::string tag{verb};
    tag.append(digits.data(), digits.size());
    return tag;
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

class WithoutLastColumn final : public sql::RowSink {
 public:
  explicit WithoutLastColumn(sql::RowSink& to) : to_{to} {}
  Result<void> columns(std::span<const sql::ColumnInfo> columns) override {
    return columns.size() > 1 ? to_.columns(columns.first(columns.size() - 1)) : Result<void>{};
  }
  Result<void> row(std::span<const sql::ValueView> values) override {
    return values.size() > 1 ? to_.row(values.first(values.size() - 1)) : Result<void>{};
  }

 private:
  sql::RowSink& to_;
};

}  // namespace

Executor::Executor(const ExecutorUses& uses) : ExecutorUses{uses} {
  connection_.extend(
      {[this](sqlite3* db) { return affected_.add_to(db); }, [this](sql::TriggerPass pass) { affected_.begin(pass); }});
}

Tag Executor::run_sql(const Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone) {
  if (statement.has_steps()) return run_steps(statement, parameters, rows, alone);
  const bool savepoints = is_savepoint(statement);
  if (savepoints && !transaction_.in_block()) return refuse("25P01", "savepoints are for transaction blocks");
  if (savepoints && !connection_->in_transaction())
    return refuse("25P02", "the transaction was rolled back as a whole", "end the block, and run it again");
  if (!alone && !savepoints) {
    if (auto begun = transaction_.begin_implicit(); !begun) return std::unexpected(begun.error());
  }
  const bool own = !transaction_.is_open() && !connection_->is_running();
  return own ? run_alone(statement, parameters, rows) : run_in_transaction(statement, parameters, rows);
}

/// A function may turn the statement's transaction into the implicit one (routine/client_host.hpp), which the session does not repeat.
Tag Executor::run_alone(const Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows) {
  const Effects::Mark before = transaction_.effects().mark();
  DDB_ASSERT(!transaction_.is_open());
  state_.settings.begin();
  const auto written_for = connection_->present_schema();
  Tag tag = run_in_transaction(statement, parameters, rows);
  if (!transaction_.is_open()) {
    // A change commits before its rows go out. A client that took their failure for that of the change would repeat it.
    const auto refusal = !tag && changes_rows(statement) ? rows.take_refusal() : std::nullopt;
    transaction_.effects().end_transaction(tag || refusal);
    if (!refusal) return tag;
    return refuse(SqlState::statement_completion_unknown,
                  "the change has committed, but its result cannot be sent: " + refusal->error.message, "do not repeat it");
  }
  if (!rows.weak_from_this().expired()) return tag;  // it may have paused, and Sync commits
  if (const auto ended = tag ? transaction_.end_implicit() : SqlResult<void>{}; !ended) tag = std::unexpected(ended.error());
  if (tag || tag.error().sqlstate != "40001" || rows.sent() > 0) return tag;
  transaction_.fail();
  if (!transaction_.effects().repeat_from(before)) return tag;
  if (connection_->present_schema() != written_for) return std::unexpected(sql::outdated_statement());
  return atomically(true, [&] { return run_in_transaction(statement, parameters, rows); }, &rows);
}

Tag Executor::run_in_transaction(const Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows) {
  NoRows none;
  auto result = execute_sql(statement, parameters, is_silent_call(statement) ? none : rows);
  if (!result) return std::unexpected(result.error());
  if (statement.written.is_call) return "CALL";
  if (is_savepoint(statement)) transaction_.follow_savepoint(statement);
  if (statement.kind == StatementKind::create || statement.kind == StatementKind::drop ||
      statement.kind == StatementKind::alter || statement.kind == StatementKind::explain) {
    schemas_.note_definition(statement.sql());
    transaction_.effects().follow_definition(statement.sql());
  }
  return tag_of(*result);
}

Tag Executor::run_steps(const Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone) {
  using define::must;
  const queries::Written& written = statement.written;
  const RunStep run = [&](const Statement& step, std::span<const sql::Parameter> given, Receiver& to, sql::NextPart next) {
    return define::unplaced(execute_sql(step, given, to, {.next_part = next, .view_paths = written.view_paths}));
  };
  const auto taken_by = [&](const sql::StatementPtr& step) {
    return parameters.first(std::min(sql::parameter_names(*step).size(), parameters.size()));
  };
  const auto step_of = [&](const sql::StatementPtr& step) {
    return Statement::of_step(step, {.locks_rows = written.effects.locks_rows}, written.lock_mode);
  };
  const auto run_part = [&](const sql::StatementPtr& part, sql::NextPart next) -> SqlResult<ChangedRows> {
    ReturnedRows returned;
    const auto done = run(*step_of(part), taken_by(part), returned, next);
    if (!done) return std::unexpected(done.error());
    returned.kept.changes = done->changes;
    return std::move(returned.kept);
  };
  const auto once = [&] {
    if (written.calls) return fmt::format("SELECT {}", run_row_calls(written, parameters, rows, run));
    const auto schema = connection_->is_running() ? schemas_.present() : schemas_.with_temporaries();
    const auto rest = statement.has_modifying_ctes() ? must(after_changes(written, *schema, run_part)) : statement.parsed();
    if (written.merge)
      return fmt::format("MERGE {}", merges_.run(written, rest, taken_by(rest), state_.settings.isolation(), run));
    return tag_of(must(run(*step_of(rest), taken_by(rest), rows, sql::NextPart::none)));
  };
  // The session cannot repeat it by itself, because later steps depend on the rows of earlier ones.
  return atomically(alone && !connection_->is_running(), [&] { return define::caught(once); }, &rows);
}

SqlResult<sql::StatementResult> Executor::execute_sql(const Statement& statement, std::span<const sql::Parameter> parameters,
                                                      Receiver& rows, sql::StatementOptions options) {
  if (statement.written.view_paths) options.view_paths = statement.written.view_paths;
  const bool may_reorder = parameters.size() > 100 && !statement.written.parameters_ascend;
  if (const auto ordered = may_reorder ? ParametersInOrder::of(statement.sql()) : std::nullopt;
      ordered && std::ranges::max(ordered->numbers) <= parameters.size()) {
    std::vector<sql::Parameter> values;
    for (const size_t number : ordered->numbers) values.push_back(parameters[number - 1]);
    const queries::Written& written = statement.written;
    return execute_sql(
        *Statement::of(statement.text, {.sql = ordered->sql, .effects = written.effects, .lock_mode = written.lock_mode}), values,
        rows, options);
  }
  const bool changes = changes_rows(statement);
  const bool explains = statement.kind == StatementKind::explain;
  const auto of_caller = (changes || explains) && connection_->is_running() ? std::optional{switches_.told()} : std::nullopt;
  auto ready = planner_.add_functions_for(statement);
  const bool locks = statement.locks() && (statement.written.view_locks.empty() || !state_.settings.parsed().read_only);
  if (ready && locks) ready = statement.may_lock(connection_.session());  // it may be a part of another
  if (ready && changes) ready = planner_.check_target(statement);
  if (ready && (changes || statement.kind == StatementKind::select)) ready = planner_.check_sources(statement);
  if (ready && !connection_->is_running()) ready = connection_.isolate();
  if (ready && changes && switches_.any()) ready = switches_.mind(statement.head.changed);
  if (!ready) return std::unexpected(ready.error());
  options.locks = locks ? statement.written.lock_mode : env::LockMode::none;
  options.effects = statement.written.effects;
  options.gives_keys = statement.written.gives_keys;
  connection_->only_under(state_.locks.lease());
  transaction_.note_statement();
  const sql::StatementPtr parsed = statement.take_parsed();
  auto result = [&]() -> SqlResult<sql::StatementResult> {
    if (changes && planner_.needs_checks(statement))
      return execute_change(statement.sql(), parameters, rows, options, statement.head.upserts, parsed.get());
    const bool may_pause = statement.kind == StatementKind::select && !statement.locks();
    if (const auto owned = may_pause ? rows.weak_from_this().lock() : nullptr) {
      if (!connection_->in_transaction()) owned->take_all();  // a portal ends with its transaction
      if (auto started = connection_->start_query(statement.sql(), parameters, owned, options, parsed.get()); !started)
        return std::unexpected(started.error());
      return sql::StatementResult{.kind = statement.kind, .tag = "SELECT", .rows = rows.sent()};
    }
    if (!explains) return connection_->execute(statement.sql(), parameters, rows, options, parsed.get());
    const queries::PlanFormat format = statement.written.plan_format;
    if (format == queries::PlanFormat::none) return execute_change(statement.sql(), parameters, rows, options);
    ShownPlan plan{format};
    auto explained = execute_change(statement.sql(), parameters, plan, options);
    if (auto sent = explained ? plan.send(rows) : Result<void>{}; !sent) return std::unexpected(sql::to_sql_error(sent.error()));
    return explained;
  }();
  if (!result) result.error() = told(statement, std::move(result.error()));
  if (auto restored = of_caller ? switches_.tell_session(*of_caller) : SqlResult<void>{}; !restored && result)
    return std::unexpected(restored.error());
  return result;
}

/// The session's error as the client is to get it.
SqlError Executor::told(const Statement& statement, SqlError error) {
  if (error.sqlstate == "40001" && !transaction_.is_open())
    (void)state_.locks.has_lost();  // reported once: the next statement runs without them
  errors_.blame(statement.head.changed);
  error = statement.placed(std::move(error));
  reword(error, state_.timed_out);
  if (error.error.cause == Cause::failed_check && sql::own_constraint_name(error.error.about().name) == sql::own_not_null)
    error.sqlstate = "23502";
  if (statement.kind == StatementKind::create && error.error.cause == Cause::no_such_function &&
      error.error.about().name.starts_with("pg_"))
    return refuse("0A000", "a cast or an operator of this definition is not supported there: " + error.error.message,
                  "it cannot depend on the session, or on a type that CREATE TYPE has made")
        .error();
  return error;
}

SqlResult<sql::StatementResult> Executor::execute_change(const std::string& sql, std::span<const sql::Parameter> parameters,
                                                         sql::RowSink& rows, sql::StatementOptions options, bool may_upsert,
                                                         const sql::ParsedStatement* parsed) {
  const auto checked = planner_.with_checks(sql, parsed, may_upsert, options.view_paths.get());
  if (!checked) return connection_->execute(sql, parameters, rows, options, parsed);
  WithoutLastColumn shown{rows};
  options.partition = checked->partition;
  options.skips_rules |= options.partition != 0;  // it runs on the root, whose rules are not the partition's
  options.view_paths = checked->view_paths;
  if (checked->ignores_keys && !switches_.told().of_keys) {
    const auto grants = schemas_.with_temporaries()->access;
    const auto waived =
        switches_.tell_session({.of_keys = true, .by = grants ? grants->owner_of(options.partition) : sql::everybody});
    if (!waived) return std::unexpected(waived.error());
  }
  auto done = connection_->execute(checked->statement->text, parameters, checked->is_explained ? rows : shown, options,
                                   checked->statement.get());
  if (!done) done.error().position.reset();
  return done;
}

SqlResult<void> Executor::execute_own(const std::string& sql, sql::StatementOptions options) {
  if (auto added = planner_.add_functions_for(sql); !added) return added;
  NoRows none;
  auto done = connection_->execute(sql, {}, none, options);
  if (done && (done->kind == StatementKind::create || done->kind == StatementKind::drop || done->kind == StatementKind::alter)) {
    schemas_.note_definition(sql);
    transaction_.effects().follow_definition(sql);
  }
  if (done) return {};
  done.error().position.reset();
  reword(done.error(), state_.timed_out);
  return std::unexpected(done.error());
}

Tag Executor::atomically(bool alone, const std::function<Tag()>& run, const Receiver* rows) {
  const bool own = alone && !transaction_.is_open();
  const Effects::Mark before = transaction_.effects().mark();
  const uint64_t commits = transaction_.partial_commits();
  const auto written_for = own && rows != nullptr ? connection_->present_schema() : nullptr;
  for (sql::RetryBudget budget;; budget.count_failure()) {
    if (auto begun = transaction_.begin_implicit(); !begun) return std::unexpected(begun.error());
    if (auto isolated = connection_.isolate(); !isolated) return std::unexpected(isolated.error());
    if (written_for && budget.attempt() > 1 && connection_->schema().value_or(written_for) != written_for)
      return std::unexpected(sql::outdated_statement());
    auto tag = run();
    const auto ended = tag && own ? transaction_.end_implicit() : SqlResult<void>{};
    if (tag && ended) return tag;
    const SqlError error = tag ? ended.error() : tag.error();
    const bool has_shown = (rows != nullptr && rows->sent() > 0) || transaction_.partial_commits() != commits;
    if (!own || error.sqlstate != "40001" || !budget.allows_retry() || has_shown) return std::unexpected(error);
    transaction_.fail();
    if (!transaction_.effects().repeat_from(before)) return std::unexpected(error);
  }
}

}  // namespace ddb::pg
