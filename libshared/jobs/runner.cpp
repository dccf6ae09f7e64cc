#include "jobs/runner.hpp"

#include <fmt/format.h>

#include "sql/catalog/job_claims.hpp"
#include "sql/catalog/regrouper.hpp"

namespace ddb::jobs {

std::optional<Error> trouble_of(const RunResult& result) {
  if (!result.done) return result.done.error();
  std::optional<Error> error = result.counts.first_failure;
  if (error) error->message.insert(0, fmt::format("{} expired rows stay: ", result.counts.failed));
  return error;
}

RunResult Runner::run(const sql::Job& job) {
  const auto other = job.database.empty() ? nullptr : gateway_.others().find_listed(job.database);
  if (!other) return {std::unexpected(other.error())};
  gateway::OpenDatabase& database = *other ? **other : gateway_.main();
  if (options_.dry_run) return expirer_.run(database, job);
  sql::JobClaims& claims = database.catalog().job_claims();
  const sql::JobClaims::Scope scope{claims};
  // Claims and outcomes only inform: rows must expire even if the oracle has no room for them.
  (void)claims.claim(job.key);
  claims.stop_when(options_.is_stopping);
  RunResult result = work(database, job);
  claims.stop_when({});
  if (options_.is_stopping()) return result;
  std::optional<Error> trouble = trouble_of(result);
  if (trouble && result.done && sql::is_contention(*trouble)) trouble.reset();  // the next run takes these rows
  if (trouble || job.kind == sql::JobKind::expiry) (void)claims.end(job.key, {job.kind, job.what, unix_millis(), trouble});
  return result;
}

RunResult Runner::work(gateway::OpenDatabase& database, const sql::Job& job) {
  if (job.kind == sql::JobKind::expiry) return expirer_.run(database, job);
  sql::Catalog& catalog = database.catalog();
  return {job.record.group ? catalog.regrouper().rejoin(job.table_id, *job.record.group) : catalog.finish_change(job.table_id)};
}

}  // namespace ddb::jobs
