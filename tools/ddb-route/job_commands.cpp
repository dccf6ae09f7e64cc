#include "job_commands.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>

#include "jobs/runner.hpp"
#include "sql/catalog/find_database.hpp"

namespace ddb::route {

namespace {

Result<std::vector<sql::Job>> chosen_rules(env::Meta& meta, const ExpireOptions& options) {
  auto list = sql::list_jobs(meta, sql::JobSearch::all, jobs::unix_millis());
  if (!list) return std::unexpected(list.error());
  std::vector<sql::Job> rules = std::move(list->jobs);
  std::erase_if(rules, [](const sql::Job& one) { return one.kind != sql::JobKind::expiry; });
  if (options.tables.empty() && options.database.empty()) return rules;
  const auto number = options.database.empty() ? 0 : sql::find_database_number(meta, options.database);
  if (!number) return std::unexpected(number.error());
  std::erase_if(rules, [&](const sql::Job& one) { return one.database != (*number == 0 ? "" : options.database); });
  for (const std::string& table : options.tables) {
    if (std::ranges::none_of(rules, [&](const sql::Job& one) { return sql::same_name(one.table, table); }))
      return fail(Code::not_found, "there is no table " + table + " with a rule of expiry",
                  "set one by ALTER TABLE name ALTER COLUMN name EXPIRE AFTER '30 days'");
  }
  std::erase_if(rules, [&](const sql::Job& one) {
    return !options.tables.empty() && std::ranges::none_of(options.tables, std::bind_front(sql::same_name, one.table));
  });
  return rules;
}

Result<void> expire_all(cli::Context& context, gateway::Gateway& own, const ExpireOptions& options, const int& signal) {
  const auto rules = chosen_rules(own.meta(), options);
  if (!rules) return std::unexpected(rules.error());
  const auto settings = jobs::read_expiry_settings(own.meta());
  if (!settings) return std::unexpected(settings.error());
  jobs::Runner runner{own,
                      {.dry_run = options.dry_run,
                       .rows_per_second = options.rate.value_or(settings->rows_per_second),
                       .batch_rows = options.batch,
                       .is_stopping = [&] { return signal != 0; }}};
  cli::Output& out = context.out();
  if (!options.quiet)
    out.columns({"database", "table", "column", "after", options.dry_run ? "expired" : "deleted",
                 options.dry_run ? "no time" : "failed"});
  Result<void> result;
  for (const sql::Job& one : *rules) {
    if (signal != 0) break;
    const auto [done, counts, awaits_load, search_time] = runner.run(one);
    if (!options.quiet) {
      out.row(one.database, one.table, one.rule.column, one.rule.text(), options.dry_run ? counts.expired : counts.deleted,
              options.dry_run ? counts.no_time : counts.failed);
    }
    const std::string name = one.place();
    if (counts.first_failure)
      context.note(fmt::format("{}: {} expired rows stay: {}", name, counts.failed, to_string(*counts.first_failure)));
    if (!done && signal == 0) context.note(fmt::format("{}: {}", name, to_string(done.error())));
    if (result && !awaits_load && (!done || counts.failed > 0)) result = fail(done ? Code::failed : done.error().code, "");
  }
  return result;
}

Result<void> finish_all(cli::Context& context, gateway::Gateway& own, const int& signal) {
  const auto list = sql::list_jobs(own.meta(), sql::JobSearch::all, jobs::unix_millis());
  if (!list) return std::unexpected(list.error());
  jobs::Runner runner{own, {.is_stopping = [&] { return signal != 0; }}};
  Result<void> result;
  for (const sql::Job& job : list->jobs) {
    if (job.kind != sql::JobKind::expiry && job.state == sql::JobState::running)
      context.note(job.title() + ": left to the gateway that runs it");
    if (job.state != sql::JobState::waiting || signal != 0) continue;
    const auto done = runner.run(job).done;
    if (done || signal != 0) continue;
    context.note(job.title() + ": " + to_string(done.error()));
    result = fail(done.error().code, "");
  }
  return result;
}

/// Runs `body` in a fiber of an open gateway. Its `signal` becomes that which asks it to stop.
Result<void> with_own_gateway(cli::Context& context, server::Cluster& cluster,
                              const std::function<Result<void>(gateway::Gateway&, const int& signal)>& body) {
  gateway::Gateway own{cluster.loop(), cluster.options()};
  own.list_sessions();
  int signal = 0;
  cluster.loop().on_signal({SIGTERM, SIGINT}, [&](int number) {
    if (std::exchange(signal, number) != 0) context.die_of(number);
  });
  auto done = own.run([&] {
    auto result = own.open();
    if (result) result = body(own, signal);
    own.close();
    return result;
  });
  own.fibers().stop();
  cluster.loop().run_until([&] { return own.fibers().count() == 0; });
  if (signal != 0) context.die_of(signal);
  return done;
}

}  // namespace

Result<void> expire(cli::Context& context, server::Cluster& cluster, const ExpireOptions& options) {
  return with_own_gateway(context, cluster,
                          [&](gateway::Gateway& own, const int& signal) { return expire_all(context, own, options, signal); });
}

Result<void> finish(cli::Context& context, server::Cluster& cluster) {
  return with_own_gateway(context, cluster,
                          [&](gateway::Gateway& own, const int& signal) { return finish_all(context, own, signal); });
}

}  // namespace ddb::route
