#include "sql/execute/batch_plan.hpp"

#include <algorithm>
#include <utility>

namespace ddb::sql {

PreparedReport::PreparedReport(sqlite3* db, report::Report planned) : db_{db}, planned_{std::move(planned)} {
  for (const report::Step& step : planned_.steps) outputs_.emplace_back(db, step.output, step.columns, step.root.rows);
}

Result<Plan*> PreparedReport::query(const std::string& sql) {
  Plan& plan = queries_[sql];
  if (plan.main) return &plan;
  auto prepared = Query::prepare(db_, sql, true);
  if (!prepared) return std::unexpected(prepared.error());
  plan.main = *std::move(prepared);
  plan.is_part = true;
  return &plan;
}

void PreparedReport::note_decline(std::string reason) {
  constexpr size_t backoff_max = 32;
  decline_ = std::move(reason);
  backoff_ = std::clamp<size_t>(2 * backoff_, 1, backoff_max);
  skipped_ = 0;
}

const std::string* PreparedReport::skip_run() { return skipped_++ < backoff_ ? &decline_ : nullptr; }

}  // namespace ddb::sql
