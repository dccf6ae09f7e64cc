#include "console/observer.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <map>

#include "client/fiber.hpp"
#include "client/row_locks.hpp"
#include "gateway/statement_shape.hpp"
#include "status/blocking.hpp"
#include "status/facts.hpp"
#include "status/look.hpp"

namespace ddb::console {

namespace {

constexpr Duration load_interval = std::chrono::seconds{10};
constexpr Duration slow_interval = std::chrono::seconds{30};
constexpr Duration request_patience = std::chrono::seconds{3};
constexpr Duration row_wait_min = std::chrono::seconds{1};  // a busy cluster always has shorter ones
constexpr Duration events_age = std::chrono::hours{24};
constexpr size_t observer_stack_bytes = 1 << 20;
constexpr size_t tables_named_max = 3;   // of a band of the heat map
constexpr size_t named_percent_min = 5;  // of its requests

bool is_due(Instant& due, Duration interval) {
  if (net::Loop::now() < due) return false;
  due = net::Loop::now() + interval;
  return true;
}

/// The tables of a range's latest requests, the busiest first; or all that it holds, if its node has no sample.
sql::KeyName name_of_load(const proto::RangeFigures& range, status::Schemas& schemas) {
  std::map<std::string, size_t> requests;
  for (const proto::TouchedRows& rows : range.sample) ++requests[schemas.name_of(rows.drawn).table];
  std::vector<std::string> tables;
  for (const auto& [table, count] : requests)
    if (!table.empty() && count * 100 >= range.sample.size() * named_percent_min) tables.push_back(table);
  std::ranges::stable_sort(tables, std::greater{}, [&](const std::string& table) { return requests.at(table); });
  if (tables.empty()) tables = schemas.tables_in(range.descriptor.span, tables_named_max + 1);
  sql::KeyName start = schemas.name_of(range.descriptor.span.start);
  if (tables.empty() || tables == std::vector{start.table}) return start;
  tables.resize(std::min(tables.size(), tables_named_max + 1));
  if (tables.size() > tables_named_max) tables.back() = "…";
  return {fmt::format("{}", fmt::join(tables, ", ")), {}};
}

void remove_values(Snapshot& snapshot) {
  for (status::HeatGrid::Band& band : snapshot.heat.bands) band.start.clear();
  if (!snapshot.sessions) return;
  for (auto& [activity, waits_for, waits_at] : snapshot.sessions->sessions) {
    activity.statement = gateway::shape_of(activity.statement, activity.protocol).text;
    waits_for = waits_at;
  }
}

}  // namespace

Snapshot Observer::take() {
  keeper::HealthLimits limits = options_.limits;
  limits.lock_wait = {};  // the page has its own list of sessions, which must agree with the warning
  Snapshot snapshot{.health = status::look_closely(options_.oracles, limits), .backups = options_.backups};
  snapshot.problems = status::as_told(snapshot.health, keeper::diagnose(snapshot.health, options_.limits));
  const bool renews_slow = is_due(slow_due_, slow_interval);
  ask_cluster(snapshot, is_due(load_due_, load_interval), renews_slow || !space_);
  if (renews_slow && !options_.backups.empty()) history_ = backup::read_history(options_.backups);
  snapshot.heat = recent_.heat();
  if (!options_.has_values) remove_values(snapshot);
  const bool judges_waits = snapshot.sessions && options_.limits.lock_wait != Duration{};
  if (auto blocked =
          judges_waits ? status::blocking_problem(snapshot.sessions->sessions, options_.limits.lock_wait) : std::nullopt)
    snapshot.problems.push_back(*std::move(blocked));
  snapshot.traffic = recent_.traffic();
  snapshot.space = space_;
  snapshot.history = history_;
  snapshot.access = access_;
  return snapshot;
}

/// Each part has a fiber, so that all wait for a silent member at the same time.
void Observer::ask_cluster(Snapshot& snapshot, bool with_load, bool with_space) {
  net::Loop loop;
  client::ClusterClient client{loop, {.oracles = options_.oracles, .timeout = request_patience}};
  client::Fibers fibers{loop, observer_stack_bytes};
  client::AdminClient cluster{client, fibers};
  gateway::AllGateways gateways{{.meta = cluster.meta(), .loop = loop, .scheduler = fibers}};
  const keeper::ClusterHealth& health = snapshot.health;
  fibers.spawn([&] { snapshot.chronicle = status::read_chronicle(cluster, health, events_age); });
  if (health.no_metadata) {
    const auto unknown = fail(Code::unavailable, "unknown while the oracle does not serve");
    snapshot.sessions = unknown, snapshot.statements = unknown, space_ = unknown;
  } else {
    fibers.spawn([&] {
      const auto locks = [&](uint32_t most) { return client::row_locks(client, fibers, {}, most, true); };
      snapshot.sessions = status::list_sessions(gateways, cluster.meta(), locks, row_wait_min);
    });
    fibers.spawn([&] {
      auto heard = gateways.statements();
      if (heard.asked) snapshot.statements = std::move(heard.rows);
      else snapshot.statements = std::unexpected(heard.asked.error());
    });
    fibers.spawn([&] { recent_.add_traffic(gateways.traffic().rows, health.now); });
    fibers.spawn([&] {
      status::Schemas schemas{cluster.meta()};
      if (const auto main = schemas.of(0)) access_ = (*main)->access;
      if (with_load) measure_load(cluster, schemas, health.now);
    });
    if (with_space) fibers.spawn([&] { space_ = status::gather_space(cluster); });
  }
  loop.run_until([&] { return fibers.count() == 0; });
}

/// A failure leaves a gap, which the next look fills.
void Observer::measure_load(client::AdminClient& cluster, status::Schemas& schemas, int64_t now) {
  std::vector<std::string> complaints;  // upkeep tells these
  const auto limits = status::read_limits(cluster.meta(), complaints);
  const auto measured = limits ? status::measure(cluster, *limits, true) : std::unexpected(limits.error());
  if (measured)
    recent_.add_load(measured->ranges, now, [&](const proto::RangeFigures& range) { return name_of_load(range, schemas); });
}

}  // namespace ddb::console
