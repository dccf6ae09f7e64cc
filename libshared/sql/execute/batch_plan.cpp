#include "sql/execute/batch_plan.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <atomic>
#include <utility>

#include "sql/parse/hidden_names.hpp"

namespace ddb::sql {

namespace {

void add_scanned_tables(const report::Operator& from, std::vector<const Table*>& tables) {
  if (const auto* const scan = std::get_if<report::Scan>(&from.action)) tables.push_back(scan->table);
  for (const report::Operator& input : from.inputs) add_scanned_tables(input, tables);
}

}  // namespace

PreparedReport::PreparedReport(sqlite3* db, report::Report planned) : db_{db}, planned_{std::move(planned)} {
  for (const report::Step& step : planned_.steps) outputs_.emplace_back(db, step.output, step.columns, step.root.rows);
}

std::vector<const Table*> PreparedReport::scanned_tables() const {
  std::vector<const Table*> tables;
  for (const report::Step& step : planned_.steps) add_scanned_tables(step.root, tables);
  return tables;
}

Result<Plan*> PreparedReport::query(const std::string& sql) {
  if (const auto known = queries_.find(sql); known != queries_.end()) return &known->second;
  const bool has_tree = planned_.remainder_tree && sql == planned_.remainder;
  auto prepared = Query::prepare(db_, has_tree ? planned_.remainder_tree : parse_owned(sql));
  if (!prepared) return std::unexpected(prepared.error());
  return &queries_.emplace(sql, Plan{.main = *std::move(prepared), .body = PartPlan{}}).first->second;
}

void PreparedReport::note_decline(std::string reason) {
  constexpr size_t backoff_max = 32;
  decline_ = std::move(reason);
  backoff_ = std::clamp<size_t>(2 * backoff_, 1, backoff_max);
  skipped_ = 0;
}

const std::string* PreparedReport::skip_run() { return skipped_++ < backoff_ ? &decline_ : nullptr; }

BatchPlan& BatchPlan::of(Plan& plan, const optimize::Connection& connection, optimize::StatisticsByTable statistics,
                         bool is_forced) {
  const Query& query = *plan.report_query();
  std::pair variant{std::string{sqlite3_sql(query.get())}, plan.variants->hints(query)};
  std::shared_ptr<BatchPlan>& known =
      plan.insertion() != nullptr ? plan.insertion()->source->batches : plan.as<SelectPlan>()->batches;
  const bool fits = known != nullptr && known->choices_.statistics() == statistics && known->is_forced_ == is_forced;
  if (fits && known->variant_ == variant) return *known;
  connection.tables.use_hints(variant.second);
  report::Loops loops = report::loops_of(query, connection.tables);
  connection.tables.use_hints(nullptr);
  if (!fits || known->loops_ != loops)
    known = std::make_shared<BatchPlan>(connection.db, std::move(statistics), is_forced, std::move(loops));
  known->variant_ = std::move(variant);
  return *known;
}

BatchPlan::Choice BatchPlan::choose(const optimize::Connection& connection, const Plan& plan,
                                    std::span<const ValueView> parameters, const FragmentContext* context) {
  static std::atomic<uint64_t> outputs = 0;
  return choices_.find_or_make(connection, parameters, [&](const optimize::Knowledge& knowledge) {
    return make(connection.db, knowledge, plan,
                {.output = hidden_name(fmt::format("$batches{}", ++outputs)),
                 .context = context,
                 .weighs_costs = !is_forced_,
                 .has_policies = plan.clearance.has_policies(),
                 .pairs_outer_joins = connection.tables.mechanisms().has(Mechanism::join_indexes),
                 .loops = loops_});
  });
}

BatchPlan::Choice BatchPlan::make(sqlite3* db, const optimize::Knowledge& knowledge, const Plan& plan,
                                  const report::PlannerOptions& options) {
  auto planned = report::plan_report(plan.variants->editable_tree(), knowledge, options);
  if (!planned) return std::unexpected(planned.error());
  auto prepared = std::make_shared<PreparedReport>(db, *std::move(planned));
  const auto remainder = prepared->query(prepared->planned().remainder);
  if (!remainder) return std::unexpected("SQLite refuses their text: " + without_drawn(remainder.error().message));
  if ((*remainder)->main.columns() != plan.report_query()->columns()) return std::unexpected("its text cannot be rewritten");
  (*remainder)->tag = plan.tag;
  (*remainder)->columns = plan.columns;
  return prepared;
}

}  // namespace ddb::sql
