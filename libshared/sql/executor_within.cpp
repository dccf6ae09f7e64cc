// Statements that run within another one, for the functions and triggers that it calls (write/routines.hpp).
#include <sqlite3.h>

#include <algorithm>
#include <charconv>

#include "sql/access/statement.hpp"
#include "sql/executor.hpp"
#include "sql/executor_frame.hpp"
#include "sql/optimizer.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/schema/schema_part.hpp"
#include "sql/session_impl.hpp"

namespace ddb::sql {

namespace {

std::unexpected<SqlError> not_within(std::string message, std::string hint) {
  return std::unexpected(SqlError{{Code::refused, std::move(message), std::move(hint), {}}, "0A000", std::nullopt});
}

/// RT5: the catalogs have no snapshot, so the second start of a query may take another way than the first.
std::unexpected<SqlError> changed_own_query() {
  return not_within("a function has changed the catalog rows that decide its own call", "call it from a block of PL/pgSQL");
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

SqlResult<void> Session::as_owner(uint64_t object, const std::function<void(uint64_t)>& body) {
  if (auto settled = impl_->settle(); !settled) return settled;
  return impl_->executor.as_owner(object, body);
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
  const AttemptScope scope{attempt_watcher};
  for (int tries = 1;;) {
    const size_t locked = executor.transaction().locked_keys();
    delivery.restart();
    auto outcome = executor.run(request, delivery, true);
    const bool again = !outcome && worth_restarting(outcome.error().error) && outcome.error().error.code != Code::deadlock &&
                       executor.renews_snapshot() && executor.may_repeat_alone() && !delivery.started() &&
                       tries < options.attempts_max && scope.undo();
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
    return not_within("a function cannot change rows while a row is being written", "a CHECK has called it: use a trigger");
  ++writes_within_;
  leave_stage();
  txn_->buffer().see(nullptr);
  return {};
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
  const Restore fired{triggers_.statement(), {.parts = triggers_.parts(true)}};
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

SqlResult<void> Executor::step_with_calls(Bound bound, const std::function<SqlResult<void>(const Bound&)>& step) {
  const Reading before{*this, *bound.plan, Reading::Cursors::closed};
  auto rest = call_ahead(std::move(bound));
  if (!rest) return std::unexpected(rest.error());
  MarkedCalls marked;
  const Restore current{now_.marked, &marked};
  for (;;) {
    marked.may_stop = !now_.pins_schema && rest->plan->has_cursors && !rest->plan->behind.empty();
    marked.writes = writes_within_;
    for (auto& [number, call] : marked.made) call.is_due = true;
    auto stepped = [&] {
      const Restore is_running{rest->plan->is_running, true};
      const Reading reading{*this, *rest->plan};
      return step(*rest);
    }();
    const auto is_left = [](const auto& call) { return call.second.is_due; };
    if (stepped && std::ranges::any_of(marked.made, is_left)) return changed_own_query();
    if (stepped || !marked.wanted) return stepped;
    MarkedCalls::Call& call = marked.made.at(*std::exchange(marked.wanted, std::nullopt));
    std::vector<ValueView> arguments;
    for (const Value& value : call.arguments) arguments.push_back(codec::to_view(value));
    const Restore stable{now_.is_stable, false};
    const WriteBuffer::Past* const past = txn_->buffer().seen();
    auto result = routines_->call(arguments);
    txn_->buffer().see(past);
    auto again = result ? plan_own(rest->plan->behind) : std::unexpected(result.error());
    if (!again) return std::unexpected(again.error());
    call.result = *std::move(result);
    rest->plan = *std::move(again);
    optimizer_->choose(*rest->plan, {rest->values, false, nullptr});
  }
}

/// RT5. Takes the mark off the arguments. nullopt: the call is to be made here.
std::optional<SqlResult<Value>> Executor::marked_call(std::vector<ValueView>& arguments) {
  auto* const kinds = arguments.size() < 2 ? nullptr : std::get_if<std::string_view>(&arguments[1]);
  if (kinds == nullptr || !kinds->starts_with(once_mark)) return std::nullopt;
  int64_t number = 0;
  std::from_chars(kinds->data() + once_mark.size(), kinds->data() + kinds->size(), number);
  kinds->remove_prefix(kinds->find(' ') + 1);
  if (now_.marked == nullptr) return std::nullopt;
  std::vector<Value> owned;
  for (const ValueView& value : arguments) owned.push_back(codec::to_owned(value));
  if (const auto made = now_.marked->made.find(number); made != now_.marked->made.end()) {
    if (!std::exchange(made->second.is_due, false)) return std::nullopt;
    if (number < 0 && made->second.arguments != owned) return changed_own_query();
    return made->second.result;
  }
  if (!now_.marked->may_stop || now_.marked->writes != writes_within_) return std::nullopt;
  now_.marked->made[number].arguments = std::move(owned);
  now_.marked->wanted = number;
  return refuse("the query stops for a call");
}

SqlResult<void> Executor::as_owner(uint64_t object, const std::function<void(uint64_t)>& body) {
  const auto grants = catalog_.access();
  if (!grants) return std::unexpected(to_sql_error(grants.error()));
  // One that is not committed has no owner yet, which would mean all rights.
  const auto shared = catalog_.schema(migration);
  const uint64_t role = shared->views.contains(object) || shared->tables.contains(object) ? (*grants)->owner_of(object) : role_;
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
  add(internal::raise_function, 0, [](sqlite3_context* context, int count, sqlite3_value** values) {
    self(context).now_.raise = static_cast<Raise>(sqlite3_value_int(values[0]));
    const auto* const message = count > 1 ? reinterpret_cast<const char*>(sqlite3_value_text(values[1])) : nullptr;
    sqlite3_result_error(context, message != nullptr ? message : "", -1);
    sqlite3_result_error_code(context, SQLITE_CONSTRAINT_TRIGGER);
  });
  // The stored text of a trigger on a temporary table asks whether it has to fail (RT4). Without arguments: see temporary_trigger_guard.
  add("pg_fires", 0, [](sqlite3_context* context, int count, sqlite3_value** values) {
    const Executor& executor = self(context);
    if (count == 0) return sqlite3_result_int(context, executor.now_.fired != nullptr && !executor.now_.fired->bodies.empty());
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
  if (auto known = marked_call(arguments)) return give(context, *std::move(known));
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
