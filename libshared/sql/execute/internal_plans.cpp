#include "sql/execute/internal_plans.hpp"

#include <fmt/format.h>

namespace ddb::sql {

SqlResult<std::shared_ptr<Plan>> InternalPlans::of(const std::string& sql, bool whole) {
  const auto known = statements_.find(sql);
  std::shared_ptr<Plan>* last = known == statements_.end() ? nullptr : &known->second;
  for (; last != nullptr && *last != nullptr; last = &(*last)->next)
    if (!(*last)->is_busy()) return *last;
  tables_.expect_any();
  auto plan = planner_.make_own(parse_statement(sql), whole);
  if (!plan) return plan.error().position.reset(), plan;
  (*plan)->source = {};  // its rows would be inserted by a statement whose privileges are checked
  if (last != nullptr) return *last = *plan;
  if (statements_.size() > plans_max) statements_.clear();
  return statements_[sql] = *plan;
}

Result<std::shared_ptr<Plan>> InternalPlans::of_action(const ForeignKeyChecks::Change& change, bool within) {
  const std::string where = " WHERE " + change.where;
  const std::string text = fmt::format("{} {} {}{}", within ? change.depth : 0, change.child.id, change.set, where);
  if (const auto known = actions_.find(text); known != actions_.end()) return known->second;
  // The column's own ON CONFLICT IGNORE would leave a row as it is, without its parent.
  const std::string stage = quote_name(stage_name(change.child.name));
  const std::string verb = change.set.empty() ? "DELETE FROM " + stage : "UPDATE OR ABORT " + stage + " SET " + change.set;
  auto load = Query::prepare(db_, load_rows(change.child, change.where), true);
  auto main = Query::prepare(db_, within ? verb + where : verb, true);
  if (!load || !main) return std::unexpected((load ? main : load).error());
  auto plan = std::make_shared<Plan>();
  plan->kind = change.set.empty() ? StatementKind::erase : StatementKind::update;
  plan->main = *std::move(main);
  plan->load = *std::move(load);
  plan->table = change.child.id;
  plan->in_pieces = change.set.empty() && !planner_.schema().has_triggers(change.child.name);
  if (!within && actions_.size() > plans_max) actions_.clear();
  actions_.emplace(text, plan);
  return plan;
}

}  // namespace ddb::sql
