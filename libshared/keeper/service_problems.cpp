#include "keeper/service_problems.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "base/brief.hpp"

namespace ddb::keeper {

namespace {

// An election leaves a few commits with an unknown outcome, which is no reason to call anybody.
constexpr uint64_t denied_statements_min = 3;
constexpr uint64_t denied_percent_min = 5;

/// The gateways at which something is too frequent, and their sums.
struct Denials {
  std::vector<std::string> addresses;
  uint64_t count = 0;
  uint64_t statements = 0;

  std::string where() const { return (addresses.size() == 1 ? "gateway " : "gateways ") + brief_list(addresses, ", "); }
};

Denials find_denials(const ClusterHealth& health, uint64_t GatewayService::* denied, uint64_t least, uint64_t percent) {
  Denials found;
  for (const auto& [address, service] : health.service) {
    const uint64_t count = service.*denied;
    if (count < least || count * 100 < service.statements * percent) continue;
    found.addresses.push_back(address);
    found.count += count;
    found.statements += std::max(service.statements, count);  // an error may come before its statement is counted
  }
  return found;
}

void add_missing_gateways(const ClusterHealth& health, const HealthLimits& limits, std::vector<Problem>& problems) {
  if (const auto& lost = health.lost_gateways; health.gateways.empty() && !lost.empty()) {
    problems.push_back(
        {Severity::critical, "gateway",
         fmt::format("no gateway serves clients: {} ended without being stopped", brief_list(lost, ", ")),
         "on their machines: systemctl start ddb-route@1; if none is wanted: ddb-oracle del --prefix activity/serving/"});
  } else if (health.gateways.size() < limits.gateways) {
    problems.push_back({Severity::warning, "gateway",
                        fmt::format("{} of {} gateways serve clients", health.gateways.size(), limits.gateways),
                        "on their machines: systemctl start ddb-route@1"});
  }
}

void add_failed_statements(const ClusterHealth& health, std::vector<Problem>& problems) {
  const Denials failed = find_denials(health, &GatewayService::failed, denied_statements_min, denied_percent_min);
  if (failed.addresses.empty()) return;
  uint64_t all = 0;
  for (const auto& [address, service] : health.service) all += service.statements;
  problems.push_back(
      {2 * failed.count > all ? Severity::critical : Severity::warning, "clients",
       fmt::format("{} of {} statements at {} failed in the last half minute: a range or the oracle did not answer", failed.count,
                   failed.statements, failed.where()),
       "see which: ddb-route top --by errors; and why: ddb-status events"});
}

}  // namespace

std::vector<Problem> service_problems(const ClusterHealth& health, const HealthLimits& limits, bool is_explained) {
  std::vector<Problem> problems;
  add_missing_gateways(health, limits, problems);
  if (!is_explained) add_failed_statements(health, problems);
  if (const Denials full = find_denials(health, &GatewayService::refused_logins, 1, 0); !full.addresses.empty()) {
    problems.push_back({Severity::warning, "clients",
                        fmt::format("{} refused {} {} in the last half minute, for lack of room", full.where(), full.count,
                                    full.count == 1 ? "login" : "logins"),
                        "see who has the sessions: ddb-route sessions; give that role a CONNECTION LIMIT, or add a gateway"});
  }
  const Denials busy = find_denials(health, &GatewayService::overloaded, denied_statements_min, denied_percent_min);
  if (!busy.addresses.empty()) {
    problems.push_back({Severity::warning, "clients",
                        fmt::format("{} of {} statements at {} were refused in the last half minute, for overload", busy.count,
                                    busy.statements, busy.where()),
                        "see what takes the time: ddb-route top; or add gateways and nodes"});
  }
  return problems;
}

}  // namespace ddb::keeper
