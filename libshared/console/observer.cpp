#include "console/observer.hpp"

#include <functional>

#include "client/fiber.hpp"
#include "client/row_locks.hpp"
#include "console/blocking.hpp"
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

bool is_due(Instant& due, Duration interval) {
  if (net::Loop::now() < due) return false;
  due = net::Loop::now() + interval;
  return true;
}

}  // namespace

Snapshot Observer::take() {
  Snapshot snapshot{.health = status::look_closely(options_.oracles, options_.limits), .backups = options_.backups};
  snapshot.problems = status::as_told(snapshot.health, keeper::diagnose(snapshot.health, options_.limits));
  const bool renews_slow = is_due(slow_due_, slow_interval);
  ask_cluster(snapshot, is_due(load_due_, load_interval), renews_slow || !space_);
  if (renews_slow && !options_.backups.empty()) history_ = backup::read_history(options_.backups);
  if (auto blocked = snapshot.sessions ? blocking_problem(snapshot.sessions->sessions) : std::nullopt)
    snapshot.problems.push_back(*std::move(blocked));
  snapshot.traffic = recent_.traffic();
  snapshot.heat = recent_.heat();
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
  if (measured) recent_.add_load(measured->ranges, now, std::bind_front(&status::Schemas::name_of, &schemas));
}

}  // namespace ddb::console
