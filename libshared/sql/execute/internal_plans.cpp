#include "sql/execute/internal_plans.hpp"

#include <fmt/format.h>

#include "sql/rewrite/stage_change.hpp"

namespace ddb::sql {

SqlResult<std::shared_ptr<Plan>> InternalPlans::of(const std::string& sql, bool whole) {
  if (auto known = find_idle(sql)) return known;
  return make(parse_statement(sql), whole);
}

SqlResult<std::shared_ptr<Plan>> InternalPlans::of(const PrintedStatement& statement, bool whole) {
  SqlResult<std::shared_ptr<Plan>> plan = find_idle(statement.text());
  if (*plan == nullptr) plan = make(*statement.parsed(), whole);
  statement.drop_tree();
  return plan;
}

std::shared_ptr<Plan> InternalPlans::find_idle(const std::string& sql) const {
  if (const auto known = statements_.find(sql); known != statements_.end())
    for (const std::shared_ptr<Plan>& plan : known->second)
      if (!plan->is_busy()) return plan;
  return nullptr;
}

SqlResult<std::shared_ptr<Plan>> InternalPlans::make(const ParsedStatement& s, bool whole) {
  const std::string sql{s.text};
  tables_.expect_any();
  auto plan = planner_.make(s, whole ? Author::executor : Author::row_change);
  if (!plan) return plan.error().position.reset(), std::unexpected(std::move(plan.error()));
  if (statements_.size() > plans_max && !statements_.contains(sql)) statements_.clear();
  return statements_[sql].emplace_back(std::make_shared<Plan>(*std::move(plan)));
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
  const bool in_pieces = change.set.empty() && !planner_.schema().has_triggers_or_rules(change.child.name);
  Search search{.load = *std::move(load), .pieces = in_pieces ? Search::Pieces::staged : Search::Pieces::none};
  auto plan = std::make_shared<Plan>(Plan{.kind = change.set.empty() ? StatementKind::erase : StatementKind::update,
                                          .main = *std::move(main),
                                          .body = TableChangePlan{.table = change.child.id, .rows = std::move(search)}});
  if (!within && actions_.size() > plans_max) actions_.clear();
  actions_.emplace(text, plan);
  return plan;
}

}  // namespace ddb::sql
