#include "sql/execute/routine_calls.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "sql/access/scopes.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/sqlite_error.hpp"

namespace ddb::sql {

namespace {

/// RT5: the catalogs have no snapshot, so the second start of a query may take another way than the first.
std::unexpected<SqlError> changed_own_query() {
  return refuse_nested("a function has changed the catalog rows that decide its own call", "call it from a block of PL/pgSQL");
}

bool has_ahead(const Plan& plan) { return plan.calls && plan.calls->ahead; }

void raise_in_trigger(sqlite3_context* context, int count, sqlite3_value** values) {
  Workspace::owner_of<StackFrame>(context).raise = static_cast<Raise>(sqlite3_value_int(values[0]));
  const auto* const message = count > 1 ? reinterpret_cast<const char*>(sqlite3_value_text(values[1])) : nullptr;
  set_error(context, {SqlState::integrity_constraint_violation, message != nullptr ? message : ""});
  sqlite3_result_error_code(context, SQLITE_CONSTRAINT_TRIGGER);
}

}  // namespace

void RoutineCalls::use(Routines* routines) {
  work_.use_routines(routines);
  if (routines == nullptr) return;
  const auto call_volatile = [](sqlite3_context* context, int count, sqlite3_value** values) {
    Workspace::owner_of<RoutineCalls>(context).call_from_sql(context, {values, values + count}, false);
  };
  const auto call_stable = [](sqlite3_context* context, int count, sqlite3_value** values) {
    Workspace::owner_of<RoutineCalls>(context).call_from_sql(context, {values, values + count}, true);
  };
  work_.add_function(call_function, -1, this, call_volatile);
  work_.add_function(stable_call_function, -1, this, call_stable, SQLITE_DETERMINISTIC);
  work_.add_function(internal::raise_function, -1, &stack_.frame(), raise_in_trigger);
  work_.add_function("pg_fires", -1, this, [](sqlite3_context* context, int count, sqlite3_value** values) {
    sqlite3_result_int(context, Workspace::owner_of<RoutineCalls>(context).skips_triggers({values, values + count}) ? 1 : 0);
  });
}

/// The stored text of a trigger on a temporary table asks whether it has to fail (RT4). Without arguments: see temporary_trigger_guard.
bool RoutineCalls::skips_triggers(std::span<sqlite3_value*> values) const {
  const TriggerSet* const fired = stack_.frame().fired;
  if (values.empty()) return fired != nullptr && !fired->bodies.empty();
  const auto* const relation = values.size() > 1 ? reinterpret_cast<const char*>(sqlite3_value_text(values[1])) : nullptr;
  const auto triggers = relation == nullptr ? nullptr : work_.triggers().of(relation, true);
  return triggers != nullptr && triggers.get() != fired;
}

void RoutineCalls::call_from_sql(sqlite3_context* context, std::span<sqlite3_value*> values, bool is_stable) {
  if (!stack_.is_running())
    return set_error(context, {SqlState::feature_not_supported, "a stored function cannot be called here"});
  std::vector<ValueView> arguments;
  arguments.reserve(values.size());
  for (sqlite3_value* const value : values) arguments.push_back(view_of(value));
  auto result = checked_call(arguments, is_stable);
  if (result) return set_result(context, codec::to_view(*result));
  set_error(context, from_sql_error(result.error()));
  stack_.frame().raised = std::move(result.error());
}

SqlResult<Value> RoutineCalls::checked_call(std::vector<ValueView>& arguments, bool is_stable) {
  if (const auto* const name = arguments.empty() ? nullptr : std::get_if<std::string_view>(arguments.data()))
    if (auto may = may_call(privileges_.known_rights(), *work_.schema(), *name); !may)
      return std::unexpected(std::move(may.error()));
  if (auto known = marked_call(arguments)) return *std::move(known);
  return call(arguments, is_stable);
}

SqlResult<Value> RoutineCalls::call(std::span<const ValueView> arguments, bool is_stable) {
  const auto outside = progress_.outside_step();
  const Restore stable{stack_.frame().is_stable, is_stable};
  const WriteBuffer::Past* const past = txn_->buffer().seen();
  if (is_stable) txn_->buffer().see(stack_.stable_writes());
  auto result = work_.routines()->call(arguments);
  txn_->buffer().see(past);  // a definition has read the present
  return result;
}

/// RT5. Takes the mark off the arguments. nullopt: the call is to be made now.
std::optional<SqlResult<Value>> RoutineCalls::marked_call(std::vector<ValueView>& arguments) {
  auto* const kinds = arguments.size() < 2 ? nullptr : std::get_if<std::string_view>(&arguments[1]);
  if (kinds == nullptr || !kinds->starts_with(once_mark)) return std::nullopt;
  int64_t number = 0;
  std::from_chars(kinds->data() + once_mark.size(), kinds->data() + kinds->size(), number);
  kinds->remove_prefix(kinds->find(' ') + 1);
  MarkedCalls* const marked = stack_.frame().marked;
  if (marked == nullptr) return std::nullopt;
  std::vector<Value> owned;
  for (const ValueView& value : arguments) owned.push_back(codec::to_owned(value));
  if (const auto made = marked->made.find(number); made != marked->made.end()) {
    if (!std::exchange(made->second.is_due, false)) return std::nullopt;
    if (number < 0 && made->second.arguments != owned) return changed_own_query();
    return made->second.result;
  }
  if (!marked->may_stop || marked->nested_writes != stack_.nested_writes()) return std::nullopt;
  marked->made[number].arguments = std::move(owned);
  marked->wanted = number;
  return refuse(SqlState::general_error, "the query stops for a call");
}

/// Computes each pg_ahead() by itself, so that no cursor is open when a function changes the schema.
SqlResult<BoundPlan> RoutineCalls::call_ahead(BoundPlan bound) {
  if (!has_ahead(*bound.plan)) return bound;
  const size_t given = bound.plan->parameters.size();
  for (auto held = bound.plan; has_ahead(*held); held = bound.plan) {
    const RoutineUse& calls = *held->calls;
    {
      const CallStack::Reading reading{stack_, *held};
      const Restore is_running{held->is_running, true};
      const ResetGuard guard{calls.ahead};
      stepper_.bind(calls.ahead, bound);
      if (progress_.step(calls.ahead) != SQLITE_ROW) return errors_.of_step();
      bound.owned.push_back(codec::to_owned(calls.ahead.column(0)));
    }
    auto rest = work_.internal_plans().of(calls.behind);  // the privileges were checked for the whole query
    if (!rest) return std::unexpected(rest.error());
    bound.plan = *std::move(rest);
    bound.values.resize(given);
    for (const Value& value : bound.owned) bound.values.push_back(codec::to_view(value));
  }
  work_.optimizer().choose(*bound.plan, {bound.values});
  return bound;
}

SqlResult<void> RoutineCalls::step_with_calls(BoundPlan bound, const Step& step) {
  std::optional<CallStack::Started> started;  // a query of relations remembers its start by Reading
  if (const auto& use = bound.plan->calls; use && use->calls_stable && !use->reads_relations) started.emplace(stack_);
  const CallStack::Reading before{stack_, *bound.plan, CallStack::Reading::Cursors::closed};
  auto rest = call_ahead(std::move(bound));
  if (!rest) return std::unexpected(rest.error());
  MarkedCalls marked;
  const Restore current{stack_.frame().marked, &marked};
  for (;;) {
    const std::optional<RoutineUse>& calls = rest->plan->calls;
    marked.may_stop = !stack_.frame().pins_schema && calls && calls->has_cursors && !calls->behind.empty();
    marked.nested_writes = stack_.nested_writes();
    for (auto& [number, made] : marked.made) made.is_due = true;
    auto stepped = [&] {
      const Restore is_running{rest->plan->is_running, true};
      const CallStack::Reading reading{stack_, *rest->plan};
      return step(*rest);
    }();
    if (stepped && std::ranges::any_of(marked.made, [](const auto& made) { return made.second.is_due; }))
      return changed_own_query();
    if (stepped || !marked.wanted) return stepped;
    MarkedCalls::Call& wanted = marked.made.at(*std::exchange(marked.wanted, std::nullopt));
    std::vector<ValueView> arguments;
    for (const Value& value : wanted.arguments) arguments.push_back(codec::to_view(value));
    auto result = call(arguments, false);
    auto again = result ? work_.internal_plans().of(calls->behind) : std::unexpected(result.error());
    if (!again) return std::unexpected(again.error());
    wanted.result = *std::move(result);
    rest->plan = *std::move(again);
    work_.optimizer().choose(*rest->plan, {rest->values});
  }
}

SqlResult<void> RoutineCalls::run_with_calls(BoundPlan bound, OwnedRows* rows) {
  return step_with_calls(std::move(bound), [&](const BoundPlan& rest) { return stepper_.run(rest.plan->main, rest, rows); });
}

}  // namespace ddb::sql
