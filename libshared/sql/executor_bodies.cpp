#include "sql/executor_bodies.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>

#include "sql/executor_frame.hpp"
#include "sql/parse/sql_error.hpp"

namespace ddb::sql {

namespace {

std::unexpected<SqlError> body_error(std::string message) {
  return std::unexpected(to_sql_error({Code::failed, std::move(message), {}, {}}));
}

bool allows_recursion(sqlite3* db) {
  const auto query = Query::prepare(db, "PRAGMA recursive_triggers");
  return query && query->step() == SQLITE_ROW && query->integer(0) != 0;
}

StatementKind kind_of_event(Event event) {
  return event == Event::insert ? StatementKind::insert : event == Event::update ? StatementKind::update : StatementKind::erase;
}

}  // namespace

SqlResult<bool> Executor::Bodies::fire(Timing timing) {
  constexpr size_t depth_max = 100;  // each level takes some of the stack
  bool goes_on = true;
  for (const TriggerSet::One& one : change_.triggers->bodies) {
    if (!one.is_for(timing, change_.event, change_.assigned) || (!goes_on && !one.body->is_rule)) continue;
    if (std::ranges::count(e_.now_.bodies, one.trigger.id) > 0 && !allows_recursion(e_.db_.get())) continue;
    if (e_.now_.bodies.size() == depth_max) return body_error("too many levels of trigger recursion");
    const Restore now{e_.now_,
                      {.check_unique = e_.now_.check_unique,
                       .is_nested = true,
                       .within_change = true,
                       .pins_schema = e_.now_.pins_schema,
                       .rests = false,
                       .defers_actions = true,
                       .bodies = e_.now_.bodies}};
    e_.now_.bodies.push_back(one.trigger.id);
    const auto done = run(one);
    if (done) continue;
    if (e_.now_.raise == Raise::fail) e_.kept_changes_ = true;
    if (e_.now_.raise == Raise::rollback) e_.transaction_lost_ = true;
    if (e_.now_.raise != Raise::ignore) return std::unexpected(done.error());
    goes_on = false;
  }
  return goes_on;
}

SqlResult<void> Executor::Bodies::run(const TriggerSet::One& one) {
  const Restore counted{e_.counters, e_.counters};
  const int64_t last_rowid = sqlite3_last_insert_rowid(e_.db_.get());
  auto rows = one.body->condition ? run(*one.body->condition, one.body->is_temporary) : 1;
  if (rows == 0) return {};
  for (auto step = one.body->steps.begin(); rows && step != one.body->steps.end(); ++step) {
    rows = run(*step, one.body->is_temporary);
    if (rows && step->kind != StatementKind::select) e_.counters.changes = *rows;
    if (rows && one.body->replaces && step->kind == kind_of_event(change_.event)) changed_instead_ = *rows;
  }
  sqlite3_set_last_insert_rowid(e_.db_.get(), last_rowid);
  return rows ? SqlResult<void>{} : std::unexpected(rows.error());
}

SqlResult<int64_t> Executor::Bodies::run(const TriggerBody::Step& step, bool is_judged) {
  if (auto goes_on = e_.unless_interrupted({}); !goes_on) return std::unexpected(goes_on.error());
  const Aside aside{e_};
  if (auto may = step.kind == StatementKind::select ? SqlResult<void>{} : e_.may_write_within(); !may)
    return std::unexpected(may.error());
  if (auto acted = act_on_children(); !acted) return std::unexpected(acted.error());
  const std::string_view own = step.kind == StatementKind::insert ? "INSERT" : "UPDATE";
  const std::string verb = step.verb.empty() || policy_.empty() ? step.verb : fmt::format("{}{}", own, policy_);
  const auto schema = e_.schema_;  // a program may replace it
  const std::string text = fmt::format("{} {}", verb, step.rest);
  if (auto may = is_judged ? e_.permits(parse_statement(text)) : SqlResult<void>{}; !may) return std::unexpected(may.error());
  auto plan = e_.plan_own(text, true);
  if (!plan) return std::unexpected(plan.error());
  Bound bound{.plan = *std::move(plan), .values = {}, .runs = 1, .owned = {}};
  for (const TriggerBody::Field& field : step.fields) {
    const auto value = value_of(field);
    if (!value) return std::unexpected(value.error());
    bound.values.push_back(*value);
  }
  e_.read_tables_->expect_outer_joins(true);
  e_.read_tables_->expect_other_values(true);
  std::vector<std::vector<Value>> rows;
  if (step.kind == StatementKind::select) {
    const auto stepped = e_.step_with_calls(std::move(bound), [&](const Bound& rest) {
      e_.bind_run(rest.plan->main, rest, 0);
      return e_.step_to_end(rest.plan->main, &rows);
    });
    return stepped ? SqlResult<int64_t>{std::ssize(rows)} : std::unexpected(stepped.error());
  }
  const Restore is_running{bound.plan->is_running, true};
  const Restore fired{e_.triggers_.statement(), {}};
  if (bound.plan->temporary) {
    const auto outcome = e_.change_temporary(bound);
    return outcome ? SqlResult<int64_t>{outcome->result.changes} : std::unexpected(outcome.error());
  }
  const PassTold told{e_.options_.triggers_run};
  auto done = e_.begin_triggers(*bound.plan);
  auto changed = done ? e_.change_rows(bound, rows) : std::unexpected(done.error());
  if (changed) done = act_on_children();
  if (changed && done) done = e_.end_triggers();
  return done ? changed : std::unexpected(done.error());
}

/// A statement sees what the actions of foreign keys have made of all earlier changes.
SqlResult<void> Executor::Bodies::act_on_children() {
  const auto act = [&](const ForeignKeyChecks::Change& change) { return e_.leave_stage(), e_.run_action(change); };
  const bool defer = e_.defer_foreign_keys || e_.options_.unique_check == UniqueCheck::at_commit;
  const auto acted = e_.while_validating([&] { return e_.checks_.act_now(act, defer); });
  if (acted) return {};
  if (e_.now_.raised) return std::unexpected(*std::exchange(e_.now_.raised, std::nullopt));
  return std::unexpected(e_.in_words(e_.read_tables_->take_error().value_or(acted.error())));
}

SqlResult<ValueView> Executor::Bodies::value_of(const TriggerBody::Field& field) const {
  const std::vector<Value>& row = field.is_new ? change_.new_row : change_.old_row;
  const auto column = std::ranges::find_if(columns_, [&](const Column& one) { return same_name(one.name, field.column); });
  if (const auto place = static_cast<size_t>(column - columns_.begin()); place < row.size()) return codec::to_view(row[place]);
  for (const char* const name : {"rowid", "oid", "_rowid_"})
    if (!row.empty() && same_name(field.column, name)) return ValueView{field.is_new ? change_.new_rowid : change_.old_rowid};
  return body_error(fmt::format("no such column: {}.{}", field.is_new ? "new" : "old", field.column));
}

}  // namespace ddb::sql
