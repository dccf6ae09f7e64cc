#include "console/load_sections.hpp"

#include <algorithm>
#include <string>

#include "base/brief.hpp"
#include "cli/short_number.hpp"
#include "console/charts.hpp"
#include "status/blocking.hpp"
#include "status/facts.hpp"

namespace ddb::console {

namespace {

constexpr size_t sessions_shown = 25;
constexpr size_t statements_shown = 8;
constexpr size_t tree_depth_shown = 6;

void add_session(Table& table, const status::TreeRow& row) {
  const auto& [one, waits_for, waits_at] = *row.session;
  const Html id{R"(<span style="padding-left:{}em">{}{}</span>)", std::min(row.depth, tree_depth_shown) - (row.depth > 0 ? 1 : 0),
                row.depth > 0 ? "└ " : "", one.process};
  const bool in_transaction = one.state != "active" && one.transaction_at != 0;
  const std::string age = brief_time(in_transaction ? Duration{one.seen_at - one.transaction_at} : status::statement_age(one));
  const std::string state =
      waits_for.empty() ? fmt::format("{} for {}", one.state, age) : fmt::format("waits {} for {}", age, waits_for);
  Html doing{"<b>{}</b> {}", state, statement(one.statement)};
  if (row.depth == 0 && row.waiters > 0)
    doing.add("<p>blocks {}: {}</p>", status::counted(row.waiters, "other"),
              command(fmt::format("ddb-route end {}", one.process)));
  table.row(row.depth > 0 || !waits_for.empty() ? "waiter"
            : row.waiters > 0                   ? "warn"
                                                : "",
            id, one.user, one.database, status::application_of(one), doing);
}

}  // namespace

Html traffic_sections(const Snapshot& snapshot) {
  constexpr std::string_view metric = "/metrics: ddb_statement_duration_seconds";
  if (snapshot.traffic.empty())
    return section("throughput", "Throughput and latency", metric, note("no gateway has reported any yet"));
  const int64_t now = snapshot.health.now;
  return Html{"{}{}", section("throughput", "Throughput", metric, throughput_chart(snapshot.traffic, now), "half"),
              section("latency", "Latency", metric, latency_chart(snapshot.traffic, now), "half")};
}

Html sessions_section(const Snapshot& snapshot) {
  const auto framed = [](const Html& body) { return section("sessions", "Sessions", "ddb-route sessions", body); };
  if (!snapshot.sessions) return framed(note(snapshot.sessions.error().message));
  const status::SessionList& list = *snapshot.sessions;
  Table table{{"session"}, {"user", "o"}, {"database", "o"}, {"application", "o"}, {"state and statement", "w"}};
  size_t idle = 0, busy = 0;
  for (const status::TreeRow& row : status::blocking_tree(list.sessions)) {
    if (row.session->activity.state == "idle" && row.waiters == 0) ++idle;
    else if (++busy <= sessions_shown) add_session(table, row);
  }
  std::string counts = fmt::format("{} at work or in a transaction, {} idle", busy, idle);
  if (busy > sessions_shown) counts += fmt::format("; the first {} are shown", sessions_shown);
  Html body{"{}{}", table.html(), note(counts)};
  if (!list.row_locks) body.add("{}", note(list.row_locks.error().message));
  if (!list.silent.empty()) {
    body.add("{}", note("sessions, statements and throughput lack the gateways at " + brief_list(list.silent, ", ") +
                        ": they are down, of an earlier release, or their --activity-port cannot be reached"));
  }
  return framed(body);
}

Html statements_section(const Snapshot& snapshot) {
  const auto framed = [](const Html& body) { return section("statements", "Top statements", "ddb-route top", body); };
  if (!snapshot.statements) return framed(note(snapshot.statements.error().message));
  const auto& all = *snapshot.statements;
  if (all.empty()) return framed(note("the gateways have run none"));
  Table table{{"total time", "n"}, {"", "o"},     {"calls", "n"},    {"mean", "n o"},   {"max", "n o"},
              {"errors", "n o"},   {"user", "o"}, {"database", "o"}, {"statement", "w"}};
  for (size_t i = 0; i < std::min(all.size(), statements_shown); ++i) {
    const gateway::StatementTotals& one = all[i];
    const Duration total{one.total};
    table.row("", total < std::chrono::minutes{1} ? latency(total) : brief_time(total),
              bar({{"fill", static_cast<double>(one.total)}}, static_cast<double>(all.front().total)),
              cli::short_number(static_cast<double>(one.calls)), latency(Duration{static_cast<int64_t>(one.mean())}),
              latency(Duration{one.most}), cli::short_number(static_cast<double>(one.errors)), one.user, one.database,
              statement(one.text));
  }
  return framed(table.html());
}

Html heat_section(const Snapshot& snapshot) {
  const Html body =
      snapshot.heat.bands.empty() ? note("no node has reported any load yet") : heat_chart(snapshot.heat, snapshot.health.now);
  return section("heat", "Heat map of keys", "ddb-split hot --all --every 10s", body);
}

}  // namespace ddb::console
