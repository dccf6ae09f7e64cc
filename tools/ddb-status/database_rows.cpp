#include "database_rows.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/brief.hpp"
#include "server/cluster.hpp"
#include "status/databases.hpp"

namespace ddb::status {

namespace {

constexpr Duration databases_timeout = std::chrono::seconds{10};

void print_database(cli::Output& out, const DatabaseUse& one) {
  const bool is_brief = cli::for_people(out.format());
  const auto bytes = [&](uint64_t size) { return is_brief ? brief_size(size) : std::to_string(size); };
  const auto rate = [](double value) { return fmt::format("{:.2f}", value); };
  const auto number = [](const std::string& text) { return text.empty() ? cli::Cell{} : cli::Cell{cli::Digits{text}}; };
  out.row(one.name, number(one.size ? bytes(*one.size) : ""), number(one.limit != 0 ? bytes(one.limit) : ""),
          one.is_full() ? "yes" : "no", number(rate(one.rate.statements)), number(rate(one.rate.rows)),
          number(rate(one.rate.errors)), number(rate(one.rate.seconds)));
}

Result<void> print_databases_of(server::Cluster& cluster, cli::Context& context) {
  client::ClusterClient client{cluster.loop(), cluster.options()};
  client::LoopScheduler scheduler{cluster.loop()};
  const auto report = gather_databases(client, scheduler);
  if (!report) return std::unexpected(report.error());
  context.out().columns({"database", "size", "limit", "full", "statements", "rows", "errors", "busy"});
  for (const DatabaseUse& one : report->databases) print_database(context.out(), one);
  context.out().end();
  if (!report->silent.empty())
    context.note("the load lacks gateways that did not tell theirs: " + brief_list(report->silent, ", "));
  const auto unknown = std::ranges::count_if(report->databases, [](const DatabaseUse& one) { return !one.size; });
  if (unknown == 0) return {};
  return fail(Code::unavailable, fmt::format("{} of the databases have ranges on no node that answered", unknown),
              "see ddb-status");
}

}  // namespace

Result<void> print_databases(cli::Context& context, const std::string& data,
                             std::function<Result<std::vector<net::Address>>()> oracles) {
  const auto cluster = server::Cluster::open_existing(
      {.directory = data, .oracles = std::move(oracles), .timeout = databases_timeout, .warning = [&](const std::string& line) {
         context.note(line);
       }});
  if (!cluster) return std::unexpected(cluster.error());
  return (*cluster)->close(print_databases_of(**cluster, context));
}

}  // namespace ddb::status
