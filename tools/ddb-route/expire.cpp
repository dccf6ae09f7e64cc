#include "expire.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>

#include "gateway/expiry.hpp"
#include "sql/catalog/find_database.hpp"

namespace ddb::route {

namespace {

using gateway::ExpiringColumn;

Result<std::vector<ExpiringColumn>> chosen_rules(env::Meta& meta, const ExpireOptions& options) {
  auto rules = gateway::find_expiry_rules(meta);
  if (!rules || (options.tables.empty() && options.database.empty())) return rules;
  const auto number = options.database.empty() ? 0 : sql::find_database_number(meta, options.database);
  if (!number) return std::unexpected(number.error());
  std::erase_if(*rules, [&](const ExpiringColumn& one) { return one.database != (*number == 0 ? "" : options.database); });
  for (const std::string& table : options.tables) {
    if (std::ranges::none_of(*rules, [&](const ExpiringColumn& one) { return sql::same_name(one.table, table); }))
      return fail(Code::not_found, "there is no table " + table + " with a rule of expiry",
                  "set one by ALTER TABLE name ALTER COLUMN name EXPIRE AFTER '30 days'");
  }
  std::erase_if(*rules, [&](const ExpiringColumn& one) {
    return !options.tables.empty() && std::ranges::none_of(options.tables, std::bind_front(sql::same_name, one.table));
  });
  return rules;
}

Result<void> expire_all(cli::Context& context, gateway::Gateway& own, const ExpireOptions& options, const int& signal) {
  const auto rules = chosen_rules(own.meta(), options);
  if (!rules) return std::unexpected(rules.error());
  const auto settings = gateway::read_expiry_settings(own.meta());
  if (!settings) return std::unexpected(settings.error());
  gateway::Expirer expirer{own,
                           {.dry_run = options.dry_run,
                            .rows_per_second = options.rate.value_or(settings->rows_per_second),
                            .batch_rows = options.batch,
                            .is_stopping = [&] { return signal != 0; }}};
  cli::Output& out = context.out();
  if (!options.quiet)
    out.columns({"database", "table", "column", "after", options.dry_run ? "expired" : "deleted",
                 options.dry_run ? "no time" : "failed"});
  Result<void> result;
  for (const ExpiringColumn& one : *rules) {
    if (signal != 0) break;
    const auto [counts, done, search_time] = expirer.run(one);
    if (!options.quiet) {
      out.row(one.database, one.table, one.rule.column, one.rule.text(), options.dry_run ? counts.expired : counts.deleted,
              options.dry_run ? counts.no_time : counts.failed);
    }
    const std::string name = one.database.empty() ? one.table : one.database + ":" + one.table;
    if (counts.first_failure)
      context.note(fmt::format("{}: {} expired rows stay: {}", name, counts.failed, to_string(*counts.first_failure)));
    if (!done && signal == 0) context.note(fmt::format("{}: {}", name, to_string(done.error())));
    if (result && (!done || counts.failed > 0)) result = fail(done ? Code::failed : done.error().code, "");
  }
  return result;
}

}  // namespace

Result<void> expire(cli::Context& context, server::Cluster& cluster, const ExpireOptions& options) {
  gateway::Gateway own{cluster.loop(), cluster.options()};
  int signal = 0;
  cluster.loop().on_signal({SIGTERM, SIGINT}, [&](int number) {
    if (std::exchange(signal, number) != 0) context.die_of(number);
  });
  auto done = own.run([&] {
    auto expired = own.open();
    if (expired) expired = expire_all(context, own, options, signal);
    own.close();
    return expired;
  });
  own.fibers().stop();
  cluster.loop().run_until([&] { return own.fibers().count() == 0; });
  if (signal != 0) context.die_of(signal);
  return done;
}

}  // namespace ddb::route
