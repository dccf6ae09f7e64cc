#include "job_rows.hpp"

#include "cli/text.hpp"
#include "client/admin_client.hpp"
#include "server/cluster.hpp"
#include "sql/catalog/job_list.hpp"

namespace ddb::status {

namespace {

constexpr Duration jobs_timeout = std::chrono::seconds{10};

Result<void> print_jobs_of(server::Cluster& cluster, cli::Output& out) {
  client::ClusterClient client{cluster.loop(), cluster.options()};
  client::LoopScheduler scheduler{cluster.loop()};
  client::AdminClient admin{client, scheduler};
  const auto now = admin.time();
  const auto list = now ? sql::list_jobs(admin.meta(), sql::JobSearch::all, now->millis()) : std::unexpected(now.error());
  if (!list) return std::unexpected(list.error());
  out.columns({"database", "table", "kind", "job", "state", "last run", "error"});
  for (const sql::Job& job : list->jobs) {
    out.row(job.database, job.table, sql::job_kind_name(job.kind), job.what, sql::job_state_name(job.state),
            job.record.last ? std::optional{cli::utc(job.record.last->unix_millis)} : std::nullopt,
            job.error() != nullptr ? std::optional{to_string(*job.error())} : std::nullopt);
  }
  return {};
}

}  // namespace

Result<void> print_jobs(cli::Context& context, const std::string& data,
                        std::function<Result<std::vector<net::Address>>()> oracles) {
  const auto cluster = server::Cluster::open_existing(
      {.directory = data, .oracles = std::move(oracles), .timeout = jobs_timeout, .warning = [&](const std::string& line) {
         context.note(line);
       }});
  if (!cluster) return std::unexpected(cluster.error());
  return (*cluster)->close(print_jobs_of(**cluster, context.out()));
}

}  // namespace ddb::status
