#include "status/service.hpp"

#include <optional>
#include <string>
#include <vector>

#include "client/row_locks.hpp"
#include "codec/archive.hpp"
#include "gateway/all_gateways.hpp"
#include "gateway/serving_record.hpp"
#include "status/blocking.hpp"

namespace ddb::status {

namespace {

constexpr Duration port_patience = std::chrono::seconds{1};

/// Each thread of a gateway has a port, and all have its address in their names.
void read_denials(net::Loop& loop, client::Scheduler& scheduler, env::Meta& meta, keeper::ClusterHealth& health) {
  const auto known = meta.range(gateway::ports_prefix, prefix_end(gateway::ports_prefix));
  if (!known) return;
  std::vector<gateway::GatewayPort> ports;
  for (const env::MetaEntry& entry : known->entries)
    ports.push_back({entry.key.substr(gateway::ports_prefix.size()), entry.value});
  const auto answers = gateway::ask_ports(loop, scheduler, ports, gateway::Topic::service, port_patience);
  for (size_t i = 0; i < ports.size(); ++i) {
    const auto recent = codec::decode<gateway::TrafficStep>(answers[i].value_or(Bytes{}));
    if (!recent) continue;  // UP4: an earlier release does not know the question
    keeper::GatewayService& sum = health.service[ports[i].gateway.substr(0, ports[i].gateway.rfind('/'))];
    sum.statements += recent->statements();
    sum.failed += recent->failed;
    sum.overloaded += recent->overloaded;
    sum.refused_logins += recent->refused_logins;
  }
}

std::optional<keeper::Problem> find_long_wait(client::ClusterClient& cluster, client::Scheduler& scheduler, env::Meta& meta,
                                              Duration lock_wait) {
  gateway::AllGateways gateways{{.meta = meta, .loop = cluster.loop(), .scheduler = scheduler}};
  const auto locks = [&](uint32_t most) { return client::row_locks(cluster, scheduler, {}, most, true); };
  auto list = list_sessions(gateways, meta, locks, lock_wait);
  if (!list) return std::nullopt;
  // Keys are values of rows, which do not belong in cron's mail. A standby worker waits for an advisory lock for days, on purpose.
  for (Session& one : list->sessions) one.waits_for = one.activity.awaits == gateway::Awaits::advisory ? "" : one.waits_at;
  return blocking_problem(list->sessions, lock_wait);
}

}  // namespace

void read_service(client::ClusterClient& cluster, client::Scheduler& scheduler, env::Meta& meta, Duration lock_wait,
                  keeper::ClusterHealth& health) {
  if (health.gateways.empty()) health.lost_gateways = gateway::find_lost_gateways(meta).value_or(std::vector<std::string>{});
  read_denials(cluster.loop(), scheduler, meta, health);
  if (lock_wait != Duration{}) health.long_wait = find_long_wait(cluster, scheduler, meta, lock_wait);
}

}  // namespace ddb::status
