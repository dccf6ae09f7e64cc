// Statements that run within another one, for the functions and triggers that it calls (write/routines.hpp).
#include <sqlite3.h>

#include <algorithm>

#include "sql/access/statement.hpp"
#include "sql/catalog/schema_part.hpp"
#include "sql/executor.hpp"
#include "sql/executor_frame.hpp"
#include "sql/optimizer.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/session_impl.hpp"

namespace ddb::sql {

namespace {

std::unexpected<SqlError> not_within(std::string message, std::string hint) {
  return std::unexpected(SqlError{{Code::refused, std::move(message), std::move(hint), {}}, "0A000", std::nullopt});
}

SqlResult<void> check_is_query(const Executor& executor, std::string_view sql) {
  const ParsedStatement s = parse_statement(sql);
  if (executor.is_running() && (s.head.kind == StatementKind::select || executor.changes_shadow_table(s))) return {};
  return refuse("a function can only run queries on the connection that calls it", Code::refused);
}

}  // namespace

SqlResult<Session::Description> Session::describe_within(std::string_view sql) {
  auto may = check_is_query(impl_->executor, sql);
  if (!may) may.error().error.hint = "run other statements after the call, or on another connection";
  return may ? describe(sql) : std::unexpected(may.error());
}

SqlResult<StatementResult> Session::query_within(std::string_view sql, std::span<const Parameter> parameters, RowSink& sink) {
  const auto may = describe_within(sql);
  if (!may) return std::unexpected(may.error());
  return may->kind == StatementKind::select ? execute(sql, parameters, sink)
                                            : impl_->executor.change_shadow_table(sql, parameters);
}

bool Session::is_running() const { return impl_ && impl_->executor.is_running(); }

SqlResult<void> Session::as_owner(uint64_t view, const std::function<void(uint64_t)>& body) {
  return impl_->executor.as_owner(view, body);
}

/// BEGIN keeps the transaction of the running statement open behind it.
SqlResult<StatementResult> Session::Impl::control_within(const ParsedStatement& s) {
  if (s.head.kind == StatementKind::commit || s.head.kind == StatementKind::rollback)
    return std::unexpected(SqlError{{Code::refused, "invalid transaction termination", {}, {}}, "2D000", std::nullopt});
  if (s.head.kind != StatementKind::begin) {
    if (auto changed = change_savepoints(s.head.kind, s.head.transaction.savepoint); !changed)
      return std::unexpected(changed.error());
  } else if (!std::exchange(open, true)) {
    opened_within = true;
    replayable = false;
    executor.stay_open();
  }
  return result_of(s);
}

/// At read committed it is repeated by itself if it has a snapshot of its own.
SqlResult<StatementResult> Session::Impl::run_within(const Request& request, Delivery& delivery) {
  const env::LockMode locks = executor.next_locks();
  for (int tries = 1;;) {
    const size_t locked = executor.transaction().locked_keys();
    delivery.restart();
    auto outcome = executor.run(request, delivery, true);
    const bool again = !outcome && worth_restarting(outcome.error().error) && outcome.error().error.code != Code::deadlock &&
                       executor.renews_snapshot() && executor.may_repeat_alone() && !delivery.started() &&
                       tries < options.attempts_max;
    if (!again) return deliver(std::move(outcome), delivery);
    if (executor.transaction().locked_keys() == locked) ++tries;
    executor.repeat_statement();
    if (locks != env::LockMode::none) executor.lock_reads(locks);
  }
}

Executor::Reading::Reading(Executor& executor, const Plan& plan, Cursors cursors)
    : buffer_{executor.txn_->buffer()},
      pins_{executor.now_.pins_schema, executor.now_.pins_schema || (plan.has_cursors && cursors == Cursors::open)},
      rests_{executor.now_.rests, executor.now_.rests && !plan.reads_relations} {
  if (plan.calls && plan.reads_relations && buffer_.seen() == nullptr) buffer_.see(&past_.emplace(buffer_));
}

Executor::Reading::~Reading() {
  if (past_) buffer_.see(nullptr);
}

Executor::Aside::Aside(Executor& executor, bool sees_past)
    : buffer_{executor.txn_->buffer()}, past_{buffer_.seen()}, reads_{*executor.read_tables_} {
  if (!sees_past) buffer_.see(nullptr);
}

Executor::Aside::~Aside() { buffer_.see(past_); }

bool Executor::renews_snapshot() const { return isolation == env::Isolation::read_committed && now_.rests && !now_.is_stable; }

SqlResult<void> Executor::may_write_within() {
  if (is_writing_)
    return not_within("a function cannot change rows while a row is being written",
                      "a CHECK or a trigger of SQLite's has called it: use an AFTER trigger");
  leave_stage();
  txn_->buffer().see(nullptr);
  return {};
}

/// As a statement of that trigger runs: its foreign keys are checked, and its AFTER triggers run, with those of the outer statement.
SqlResult<Outcome> Executor::change_in_run(const Bound& bound) {
  const Plan& plan = *bound.plan;
  if (plan.source) return insert_in_run(bound);
  const auto is_for_statement = [](const TriggerSet::One& one) { return one.timing == Timing::before && !one.traits.each_row; };
  // The stage has other rows too, so a condition has to choose the same ones twice.
  const bool may_differ = plan.load && (plan.calls || may_name(running_, "random"));
  if (!plan.main || may_differ || (plan.triggers && std::ranges::any_of(plan.triggers->all, is_for_statement)))
    return std::unexpected(may_write_within().error());
  const Restore is_running{bound.plan->is_running, true};
  const Restore staged{staged_trigger_, std::nullopt};
  const PassTold told{options_.triggers_run};
  if (options_.triggers_run) options_.triggers_run(TriggerPass::changes);
  read_tables_->expect_outer_joins(true);
  read_tables_->expect_other_values(true);
  Outcome outcome;
  int64_t changed = 0;
  const Stages::Pass pass = stages_.set_pass(Stages::Pass::paging);
  auto done = plan.load ? load(bound) : SqlResult<void>{};
  stages_.set_pass(Stages::Pass::real);
  for (size_t run = 0; done && run < bound.runs; ++run) {
    bind_run(plan.main, bound, run);
    done = step_to_end(plan.main, plan.columns.empty() ? nullptr : &outcome.rows);
    changed += sqlite3_changes64(db_.get());
  }
  stages_.set_pass(pass);
  if (!done) return std::unexpected(done.error());
  outcome.result = {plan.kind, plan.tag, outcome.rows.size(), changed, stages_.last_insert_rowid()};
  outcome.columns = plan.columns;
  for (std::vector<Value>& row : outcome.rows) row.resize(plan.columns.size());
  return outcome;
}

/// INSERT from a query, which is read to its end first.
SqlResult<Outcome> Executor::insert_in_run(const Bound& bound) {
  const Restore is_running{bound.plan->is_running, true};
  auto into = plan(bound.plan->row_text);
  if (!into) return std::unexpected(into.error());
  std::vector<std::vector<Value>> rows;
  read_tables_->expect_outer_joins(true);
  bind_run(bound.plan->source, bound, 0);
  if (auto read = step_to_end(bound.plan->source, &rows); !read) return std::unexpected(read.error());
  Bound all{.plan = *std::move(into), .values = {}, .runs = rows.size(), .owned = {}};
  for (const std::vector<Value>& row : rows)
    for (const Value& value : row) all.values.push_back(codec::to_view(value));
  return change_in_run(all);
}

SqlResult<void> Executor::may_define_within() {
  if (now_.pins_schema || is_writing_)
    return not_within("a function cannot change the schema while the calling statement reads rows",
                      "call it from a loop of PL/pgSQL: FOR r IN SELECT ... LOOP");
  ++lasting_changes_;
  return may_write_within();
}

SqlResult<Outcome> Executor::run_nested(const Request& request, RowSink& sink) {
  if (auto goes_on = unless_interrupted({}); !goes_on) return std::unexpected(goes_on.error());
  if (transaction_lost_) return std::unexpected(to_sql_error({Code::conflict, "the transaction has ended", {}, {}}));
  const Aside aside{*this, now_.is_stable};
  const bool renews = renews_snapshot();
  if (renews) txn_->next_statement(std::exchange(repeats_, false));
  if (renews) stages_.forget_absent();
  const bool check_unique = now_.check_unique || txn_->has_savepoints();
  const Restore now{now_,
                    {.check_unique = check_unique,
                     .is_nested = true,
                     .within_change = now_.within_change || total_before_.has_value(),
                     .is_stable = now_.is_stable,
                     .pins_schema = now_.pins_schema,
                     .rests = now_.rests}};
  const Restore running{running_, request.sql};
  const Restore judged{judged_, {}};
  const Restore has_policies{has_policies_, false};
  const Restore truncating{truncates, false};
  const Restore filling{fills_new_table, false};
  const Restore locks_found{locks_found_, locks_found_ || !one_statement_};
  const Restore kept{kept_changes_, false};
  const Restore kept_rows{kept_rows_, 0};
  const Restore waiting{waiting_, std::nullopt};
  std::optional<Restore<ProgramTriggers::Statement>> fired;  // the AFTER triggers of a change in the run are the run's
  if (!staged_trigger_) fired.emplace(triggers_.statement(), ProgramTriggers::Statement{});
  const Restore counted{counters, counters};
  const int64_t last_rowid = sqlite3_last_insert_rowid(db_.get());
  const Restore total{total_before_, std::nullopt};
  read_tables_->lock_several(locks_found_);
  auto outcome = run_planned(request, sink, check_unique);
  sqlite3_set_last_insert_rowid(db_.get(), last_rowid);
  return outcome;
}

SqlResult<Session::Description> Executor::describe_within(std::string_view sql, Session::Description description) {
  const Aside aside{*this};
  const Restore nested{now_.is_nested, true};
  const auto made = plan(sql);
  if (!made) return std::unexpected(made.error());
  description.columns = (*made)->columns;
  return description;
}

/// Computes each pg_ahead() by itself, so that no cursor is open when a function changes the schema. The whole query has been judged.
SqlResult<Executor::Bound> Executor::call_ahead(Bound bound) {
  if (!bound.plan->ahead) return bound;
  const size_t given = bound.plan->parameters.size();
  for (auto held = bound.plan; held->ahead; held = bound.plan) {
    {
      const Reading reading{*this, *held};
      const Restore is_running{held->is_running, true};
      const ResetGuard guard{held->ahead};
      bind_run(held->ahead, bound, 0);
      if (held->ahead.step() != SQLITE_ROW) return std::unexpected(failure());
      bound.owned.push_back(codec::to_owned(held->ahead.column(0)));
    }
    auto rest = plan_own(held->behind);
    if (!rest) return std::unexpected(rest.error());
    bound.plan = *std::move(rest);
    bound.values.resize(given);
    for (const Value& value : bound.owned) bound.values.push_back(codec::to_view(value));
  }
  optimizer_->choose(*bound.plan, {bound.values, false, nullptr});
  return bound;
}

SqlResult<void> Executor::as_owner(uint64_t view, const std::function<void(uint64_t)>& body) {
  const auto grants = catalog_.access();
  if (!grants) return std::unexpected(to_sql_error(grants.error()));
  // One that is not committed has no owner yet, which would mean all rights.
  const uint64_t role = catalog_.schema(migration)->views.contains(view) ? (*grants)->owner_of(view) : role_;
  if (role == role_) return body(role), SqlResult<void>{};
  const auto become = [this](uint64_t next) {
    role_ = next;
    rights_in_.reset();
    hidden_.reset();
    if (next == everybody) rights_ = {};
    planner_.plan_for(next);
    return rights();
  };
  const uint64_t caller = role_;
  const Restore judged{judged_, {}};
  const auto known = become(role);
  if (known) body(role);
  const auto back = become(caller);
  return known && back ? SqlResult<void>{} : std::unexpected(to_sql_error((known ? back : known).error()));
}

void Executor::use_routines(Routines* routines) {
  routines_ = routines;
  triggers_.run_by(routines);
  if (routines == nullptr) return;
  using Body = void (*)(sqlite3_context*, int, sqlite3_value**);
  const auto add = [&](std::string_view name, int flags, Body body) {
    sqlite3_create_function_v2(db_.get(), unquote(name).c_str(), -1, SQLITE_UTF8 | flags, this, body, nullptr, nullptr, nullptr);
  };
  static constexpr auto self = [](sqlite3_context* context) -> Executor& {
    return *static_cast<Executor*>(sqlite3_user_data(context));
  };
  add(call_function, 0, [](sqlite3_context* context, int count, sqlite3_value** values) {
    self(context).call(context, {values, static_cast<size_t>(count)}, false);
  });
  add(stable_call_function, SQLITE_DETERMINISTIC, [](sqlite3_context* context, int count, sqlite3_value** values) {
    self(context).call(context, {values, static_cast<size_t>(count)}, true);
  });
  add(internal::keep_function, 0, [](sqlite3_context* context, int count, sqlite3_value** values) {
    for (int i = 0; i < count; ++i) self(context).now_.kept.push_back(codec::to_owned(view_of(values[i])));
    sqlite3_result_int(context, 0);
  });
  add(internal::before_function, 0, [](sqlite3_context* context, int, sqlite3_value** values) {
    const auto goes_on = self(context).before_staged_row(static_cast<uint64_t>(sqlite3_value_int64(values[0])),
                                                         static_cast<Event>(sqlite3_value_int(values[1])));
    self(context).give(context, goes_on ? SqlResult<Value>{int64_t{*goes_on}} : std::unexpected(goes_on.error()));
  });
  // The stored text of a trigger on a temporary table asks whether it has to fail (RT4).
  add("pg_fires", 0, [](sqlite3_context* context, int count, sqlite3_value** values) {
    const Executor& executor = self(context);
    const auto* const relation = count > 1 ? reinterpret_cast<const char*>(sqlite3_value_text(values[1])) : nullptr;
    const auto triggers = relation == nullptr ? nullptr : executor.triggers_.of(relation, true);
    sqlite3_result_int(context, triggers != nullptr && triggers.get() != executor.now_.fired ? 1 : 0);
  });
}

void Executor::call(sqlite3_context* context, std::span<sqlite3_value*> values, bool is_stable) {
  if (!is_running()) return sqlite3_result_error(context, "a stored function cannot be called here", -1);
  std::vector<ValueView> arguments;
  arguments.reserve(values.size());
  for (sqlite3_value* const value : values) arguments.push_back(view_of(value));
  const auto* const name = arguments.empty() ? nullptr : std::get_if<std::string_view>(arguments.data());
  if (name != nullptr && judges)
    if (auto may = may_call(rights_, *schema_, *name); !may) return give(context, std::unexpected(std::move(may.error())));
  const Restore stable{now_.is_stable, is_stable};
  const WriteBuffer::Past* const past = txn_->buffer().seen();
  give(context, routines_->call(arguments));
  txn_->buffer().see(past);  // a definition has read the present
}

void Executor::give(sqlite3_context* context, SqlResult<Value> result) {
  if (result) return set_result(context, codec::to_view(*result));
  sqlite3_result_error(context, result.error().error.message.c_str(), -1);
  now_.raised = std::move(result.error());
}

}  // namespace ddb::sql
