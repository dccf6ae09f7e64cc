#include "sql/execute/optimizer.hpp"

#include <algorithm>

#include "sql/optimize/key_queries.hpp"
#include "sql/optimize/plan_variants.hpp"
#include "sql/report/host_functions.hpp"

namespace ddb::sql {

namespace {

/// The queries that read tables, in the order that PlanVariants expects.
std::vector<Query*> queries_of(Plan& plan) {
  if (Search* const search = plan.search()) return {&search->load, &plan.main};
  if (Insertion* const rows = plan.insertion(); rows != nullptr && rows->source) return {&rows->source->query};
  if (const auto* const select = plan.as<SelectPlan>(); select != nullptr && select->totals)
    return {&plan.main, &select->totals->probe()};
  return {&plan.main};
}

}  // namespace

Optimizer::Optimizer(sqlite3* db, ReadTables& tables, const Temporary& temporary, Statistics& statistics)
    : db_{db}, tables_{tables}, temporary_{temporary}, statistics_{statistics}, functions_{db} {
  optimize::add_prefix_function(db);
  report::add_input_function(db);
  tables.key_queries().derive_by(
      [this](sqlite3_stmt* statement) { return optimize::derive_key_queries(statement, names(), functions_); });
}

VisibleRelations Optimizer::names() const {
  return {*tables_.schema(), [this](std::string_view name) { return temporary_.owns({}, name); }};
}

void Optimizer::choose(Plan& plan, const Run& run) {
  const bool defines = plan.kind > StatementKind::erase && plan.kind != StatementKind::explain;
  if (defines || (plan.variants && plan.variants->tables().empty())) return;
  const VisibleRelations known = names();
  const optimize::Connection connection{db_, tables_, functions_, known};
  if (!plan.variants) {
    plan.variants = std::make_shared<optimize::PlanVariants>(connection, queries_of(plan), plan.changes(), plan.report_query());
    plan.drop_statements();
  }
  update_statistics(*plan.variants, run);
  plan.variants->choose(connection, run.parameters);
}

void Optimizer::update_statistics(optimize::PlanVariants& variants, const Run& run) {
  if (!tables_.mechanisms().has(Mechanism::statistics) || !(variants.needs_statistics() || run.explains)) return;
  optimize::StatisticsByTable current;
  bool any_large = false;
  const bool are_small = !run.explains && statistics_.presumes_small(variants.tables());
  for (const Table* table : variants.tables()) {
    if (are_small) break;
    auto sampled = statistics_.of(*table, run.interrupted);
    const auto own = std::ranges::find(changed_, table->id, &Changed::table);
    // A sample knows nothing of a table that the open transaction has filled.
    if (!sampled || (own != changed_.end() && own->rows > std::max(2 * sampled->rows, TableStatistics::large_rows))) continue;
    any_large |= sampled->rows >= TableStatistics::large_rows;
    current.emplace(table->id, std::move(sampled));
  }
  if (!any_large) current.clear();
  if (current != variants.statistics()) variants.use_statistics(std::move(current));
}

void Optimizer::before_step(const Plan& plan, const Query& query) { tables_.use_hints(plan.variants->hints(query)); }

void Optimizer::note_changes(uint64_t table, uint64_t rows) {
  const auto own = std::ranges::find(changed_, table, &Changed::table);
  if (own == changed_.end()) changed_.push_back({table, rows});
  else own->rows += rows;
}

void Optimizer::end_transaction(bool committed) {
  for (size_t i = 0; committed && i < changed_.size(); ++i) statistics_.note_changes(changed_[i].table, changed_[i].rows);
  changed_.clear();
}

}  // namespace ddb::sql
