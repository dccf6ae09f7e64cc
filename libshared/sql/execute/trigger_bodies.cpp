#include "sql/execute/trigger_bodies.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>

#include "sql/parse/sql_error.hpp"

namespace ddb::sql {

namespace {

bool allows_recursion(sqlite3* db) {
  const auto query = Query::prepare(db, "PRAGMA recursive_triggers");
  return query && query->step() == SQLITE_ROW && query->integer(0) != 0;
}

StatementKind kind_of_event(Event event) {
  return event == Event::insert ? StatementKind::insert : event == Event::update ? StatementKind::update : StatementKind::erase;
}

}  // namespace

SqlResult<bool> TriggerBodies::fire(Timing timing) {
  constexpr size_t depth_max = 100;  // each level takes some of the stack
  bool goes_on = !is_replaced_;
  for (const TriggerSet::One& one : change_.triggers->bodies) {
    if (!one.is_for(timing, change_.event, change_.assigned) || (!goes_on && !one.body->is_rule)) continue;
    if (one.body->is_rule && same_name(one.trigger.table, stack_.statement().without_rules)) continue;
    if (std::ranges::count(stack_.frame().bodies, one.trigger.id) > 0 && !allows_recursion(work_.db())) continue;
    if (stack_.frame().bodies.size() == depth_max)
      return refuse(SqlState::statement_too_complex, "too many levels of trigger recursion");
    const Restore now{stack_.frame(),
                      {.check_unique = stack_.frame().check_unique,
                       .is_nested = true,
                       .within_change = true,
                       .pins_schema = stack_.frame().pins_schema,
                       .needs_snapshot = true,
                       .defers_actions = true,
                       .bodies = stack_.frame().bodies}};
    stack_.frame().bodies.push_back(one.trigger.id);
    const auto done = run(one);
    if (done) continue;
    if (stack_.frame().raise == Raise::fail) stack_.statement().keeps_changes = true;
    if (stack_.frame().raise == Raise::rollback) txn_.set_lost();
    if (stack_.frame().raise != Raise::ignore) return std::unexpected(done.error());
    goes_on = false;
    is_replaced_ |= one.body->is_rule;
  }
  return is_replaced_ && timing == Timing::before ? fire(Timing::after) : goes_on;
}

const TriggerBody::Step* TriggerBodies::counted_step() const {
  const TriggerBody::Step* last = nullptr;
  bool is_replaced = false;
  for (const TriggerSet::One& one : change_.triggers->bodies) {
    if (!one.body->is_rule || !one.is_for(Timing::before, change_.event, change_.assigned)) continue;
    is_replaced |= one.body->replaces;
    for (const TriggerBody::Step& step : one.body->steps)
      if (step.kind == kind_of_event(change_.event)) last = &step;
  }
  return is_replaced ? last : nullptr;
}

SqlResult<void> TriggerBodies::run(const TriggerSet::One& one) {
  const ChangeCounters::Saved counted{counters_};
  auto rows = one.body->condition ? run(*one.body->condition, one.body->is_temporary) : 1;
  if (rows == 0) return {};
  for (auto step = one.body->steps.begin(); rows && step != one.body->steps.end(); ++step) {
    rows = run(*step, one.body->is_temporary);
    if (rows && step->kind != StatementKind::select) counters_.values().changes = *rows;
    if (rows && one.body->is_rule && &*step == counted_step()) changed_instead_ = *rows;
  }
  return rows ? SqlResult<void>{} : std::unexpected(rows.error());
}

SqlResult<int64_t> TriggerBodies::run(const TriggerBody::Step& step, bool check_privileges) {
  if (auto goes_on = progress_.check_interrupt(); !goes_on) return std::unexpected(goes_on.error());
  const CallStack::BetweenSteps between{stack_};
  if (auto may = step.kind == StatementKind::select ? SqlResult<void>{} : stack_.begin_nested_write(); !may)
    return std::unexpected(may.error());
  if (auto acted = act_on_children(); !acted) return std::unexpected(acted.error());
  const std::string_view own = step.kind == StatementKind::insert ? "INSERT" : "UPDATE";
  const std::string verb = step.verb.empty() || policy_.empty() ? step.verb : fmt::format("{}{}", own, policy_);
  const auto schema = txn_.present_schema();  // a program may replace it
  const std::string text = fmt::format("{} {}", verb, step.rest);
  if (auto may = check_privileges ? preparer_.authorize(parse_statement(text)) : SqlResult<void>{}; !may)
    return std::unexpected(may.error());
  auto plan = work_.internal_plans().of(text, true);
  if (!plan) return std::unexpected(plan.error());
  BoundPlan bound{.plan = *std::move(plan)};
  for (const TriggerBody::Field& field : step.fields) {
    const auto value = value_of(field);
    if (!value) return std::unexpected(value.error());
    bound.values.push_back(*value);
  }
  work_.tables().expect(work_.planner().forms_of_triggers());
  work_.tables().expect_other_values(true);
  OwnedRows rows;
  if (step.kind == StatementKind::select) {
    const auto stepped = calls_.run_with_calls(std::move(bound), &rows);
    return stepped ? SqlResult<int64_t>{std::ssize(rows)} : std::unexpected(stepped.error());
  }
  const Restore is_running{bound.plan->is_running, true};
  const Restore fired{work_.triggers().statement(), {}};
  if (bound.plan->is_temporary()) {
    const auto outcome = inner_.change_temporary(bound);
    if (outcome && step.returns) returned_ = outcome->rows;
    return outcome ? SqlResult<int64_t>{outcome->result.changes} : std::unexpected(outcome.error());
  }
  const TriggerPassScope pass{settings_};
  auto done = timing_.begin_triggers(*bound.plan);
  auto changed = done ? inner_.change_rows(bound, rows) : std::unexpected(done.error());
  if (step.returns) returned_ = std::move(rows);
  if (changed) done = act_on_children();
  if (changed && done) done = timing_.end_triggers();
  return done ? changed : std::unexpected(done.error());
}

/// A statement sees what the actions of foreign keys have made of all earlier changes.
SqlResult<void> TriggerBodies::act_on_children() {
  const auto act = [&](const ForeignKeyChecks::Change& change) { return stack_.leave_stage(), inner_.run_action(change); };
  const auto acted = txn_.validating([&] { return work_.foreign_keys().act_now(act, settings_.defers_all_foreign_keys()); });
  return acted ? SqlResult<void>{} : errors_.of_action(acted.error());
}

SqlResult<ValueView> TriggerBodies::value_of(const TriggerBody::Field& field) const {
  const std::vector<Value>& row = field.is_new ? change_.new_row : change_.old_row;
  const auto column = std::ranges::find_if(columns_, [&](const Column& one) { return same_name(one.name, field.column); });
  if (const auto place = static_cast<size_t>(column - columns_.begin()); place < row.size()) return codec::to_view(row[place]);
  for (const char* const name : {"rowid", "oid", "_rowid_"})
    if (!row.empty() && same_name(field.column, name)) return ValueView{field.is_new ? change_.new_rowid : change_.old_rowid};
  return refuse(no_such_column((field.is_new ? "new." : "old.") + field.column));
}

}  // namespace ddb::sql
