// Queries of a function that the running statement has called.
#include <sqlite3.h>

#include "sql/executor.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/session_impl.hpp"

namespace ddb::sql {

SqlResult<Session::Description> Session::describe_within(std::string_view sql) {
  const auto plan = impl_->executor.plan_within(sql);
  if (!plan) return std::unexpected(plan.error());
  return Description{StatementKind::select, (*plan)->columns, (*plan)->parameters};
}

SqlResult<StatementResult> Session::query_within(std::string_view sql, std::span<const Parameter> parameters, RowSink& sink) {
  return impl_->executor.query_within(sql, parameters, sink);
}

SqlResult<std::shared_ptr<Plan>> Executor::plan_within(std::string_view sql) {
  const ParsedStatement s = parse_statement(sql);
  // A change would need the stages, which hold the rows of the running statement.
  if (s.head.kind != StatementKind::select || running_.empty() || txn_ == nullptr)
    return std::unexpected(to_sql_error({Code::refused,
                                         "a function can only run queries on the connection that calls it",
                                         "run other statements after the call, or on another connection",
                                         {}}));
  const auto known = planner_.find(sql);
  auto plan = known != nullptr && sqlite3_stmt_busy(known->main.get()) == 0 ? known : make_plan(s);
  // The read tables serve both statements from now on, so they assume the least about each.
  read_tables_->expect_outer_joins(true);
  read_tables_->expect_other_values(true);
  read_tables_->reads_for_one_query(false);
  return plan;
}

SqlResult<StatementResult> Executor::query_within(std::string_view sql, std::span<const Parameter> parameters, RowSink& sink) {
  auto plan = plan_within(sql);
  if (!plan) return std::unexpected(plan.error());
  const auto bound = bind_plan(*std::move(plan), parameters);
  if (!bound) return std::unexpected(bound.error());
  const Query& query = bound->plan->main;
  const ResetGuard guard{query};
  bind_run(query, *bound, 0);
  if (auto taken = sink.columns(bound->plan->columns); !taken) return std::unexpected(to_sql_error(taken.error()));
  StatementResult result{.kind = StatementKind::select, .tag = bound->plan->tag};
  TotalsRead* const totals = read_tables_->read_totals(nullptr);
  const auto given = give_rows(query, sink, result.rows, nullptr);
  read_tables_->read_totals(totals);
  if (!given) return std::unexpected(given.error());
  return result;
}

}  // namespace ddb::sql
