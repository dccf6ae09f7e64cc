#include "sql/execute/batch_runner.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <utility>

#include "sql/execute/batch_plan.hpp"
#include "sql/read/route.hpp"
#include "sql/report/explain.hpp"
#include "sql/report/pipeline.hpp"
#include "sql/report/table_scan.hpp"
#include "sql/row/spans.hpp"

namespace ddb::sql {

namespace {

/// A run by rows would meet the same error, after the same wait.
bool is_of_transaction(const Error& error) {
  constexpr Code codes[] = {Code::conflict, Code::unavailable, Code::try_again, Code::too_old, Code::busy, Code::deadlock};
  return std::ranges::count(codes, error.code) > 0;
}

}  // namespace

SqlResult<std::optional<BoundPlan>> BatchRunner::run(const std::shared_ptr<PreparedReport>& prepared) {
  auto remainder = run_or_decline(prepared);
  // SQLite forgets an interrupt that came during a wait.
  if (auto goes_on = progress_.check_interrupt(); !goes_on) return std::unexpected(goes_on.error());
  return remainder;
}

void BatchRunner::explain(const PreparedReport& prepared, RouteLog& log) {
  report::explain(prepared.planned(), {}, log);
  for (const Table* const table : prepared.scanned_tables()) report::note_scan(*table, span_of_prefix(row_prefix(*table)), log);
}

SqlResult<std::optional<BoundPlan>> BatchRunner::run_or_decline(const std::shared_ptr<PreparedReport>& prepared) {
  work_.tables().expect_other_values(true);
  work_.tables().reads_for_one_query(false);
  auto outputs = run_steps(prepared);
  auto remainder = outputs ? bind_query(prepared, prepared->planned().remainder) : std::unexpected(outputs.error());
  if (!remainder && (is_of_transaction(remainder.error()) || txn_.is_lost() || settings_.lock_limits.interrupted))
    return errors_.of_store(remainder.error());
  if (BatchCounts* const counts = catalog_.batch_counts()) ++(remainder ? counts->finished : counts->declined);
  if (!remainder) {  // RN2
    const Error& error = remainder.error();
    const std::string why = error.code == Code::refused ? error.message : "error " + to_sql_error(error).sqlstate;
    prepared->note_decline(why);
    if (log_ != nullptr) log_->unbatched = {"declined: " + why};
    return std::nullopt;
  }
  prepared->note_success();
  const auto kept = std::make_shared<std::pair<std::shared_ptr<PreparedReport>, Outputs>>(prepared, *std::move(outputs));
  return BoundPlan{std::shared_ptr<Plan>{kept, remainder->plan.get()}, bound_.values};
}

Result<BatchRunner::Outputs> BatchRunner::run_steps(const std::shared_ptr<PreparedReport>& prepared) {
  const auto query = [&](const std::string& sql, const report::Pipeline::TakeRow& take) {
    const auto part = bind_query(prepared, sql);
    return part ? run_query(*part, take) : std::unexpected(part.error());
  };
  report::Pipeline pipeline{{work_.db(), bound_.values, txn_->reader(), settings_.lock_limits.interrupted, query, log_}};
  Outputs outputs;
  for (const report::Step& step : prepared->planned().steps) {
    auto output = std::make_shared<FragmentOutput>(1);
    if (auto done = pipeline.run_step(step, *output); !done) return std::unexpected(done.error());
    prepared->output(outputs.size()).show(output);
    outputs.push_back(std::move(output));
  }
  if (log_ != nullptr) report::explain(prepared->planned(), pipeline.row_counts(), *log_);
  return outputs;
}

Result<BoundPlan> BatchRunner::bind_query(const std::shared_ptr<PreparedReport>& prepared, const std::string& sql) {
  const auto part = prepared->query(sql);
  if (!part) return std::unexpected(part.error());
  work_.optimizer().choose(**part, {bound_.values});
  return BoundPlan{std::shared_ptr<Plan>{prepared, *part}, bound_.values};
}

Result<void> BatchRunner::run_query(const BoundPlan& part, const std::function<Result<void>(const Query&)>& take) {
  if (settings_.lock_limits.interrupted) return interruption();
  const Query& query = part.plan->main;
  const ResetGuard guard{query};
  stepper_.bind(query, part);
  int rc = progress_.step(query);
  for (; rc == SQLITE_ROW; rc = progress_.step(query))
    if (auto taken = take(query); !taken) return taken;
  if (rc == SQLITE_DONE) return {};
  auto of_read = work_.tables().take_error();  // as the store has worded it: run_or_decline() names its keys
  return std::unexpected(std::move(of_read).value_or(errors_.of_step().error().error));
}

}  // namespace ddb::sql
