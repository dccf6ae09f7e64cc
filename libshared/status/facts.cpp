#include "status/facts.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/brief.hpp"
#include "cli/text.hpp"
#include "keeper/clocks.hpp"

namespace ddb::status {

using keeper::ClusterHealth;
using keeper::NodeHealth;
using keeper::Problem;
using keeper::Severity;

namespace {

std::string oracle_fact(const ClusterHealth& health) {
  const auto up = std::ranges::count_if(health.oracles, [](const auto& oracle) { return !oracle.silence; });
  const auto leader = std::ranges::find_if(health.oracles, &keeper::OracleHealth::leads);
  return fmt::format("{} of {} up, {}", up, health.oracles.size(),
                     leader == health.oracles.end() ? "without a leader" : "led by " + leader->address);
}

std::string ranges_fact(const ClusterHealth& health) {
  const RangeCounts ranges = count_ranges(health);
  return fmt::format("{}: {} whole, {} short of a replica, {} without a leader", ranges.all(), ranges.whole, ranges.weak,
                     ranges.lost);
}

std::string copies_fact(const policy::Backlog& backlog) {
  return fmt::format(
      "{} to make, {}; {} under way; {}", backlog.copies, brief_size(backlog.bytes), backlog.running,
      backlog.seconds ? "about " + brief_time(std::chrono::seconds{*backlog.seconds}) + " left" : "no estimate yet");
}

/// The highest figures of all nodes; empty if none tells them.
std::string peaks_fact(const ClusterHealth& health) {
  if (std::ranges::none_of(health.nodes, [](const NodeHealth& node) { return node.resources.has_value(); })) return {};
  using proto::Resources;
  const auto peak = [&](uint64_t Resources::* field) {
    uint64_t most = 0;
    for (const NodeHealth& node : health.nodes) most = std::max(most, node.resources.value_or(Resources{}).*field);
    return most;
  };
  return fmt::format("memory {}, processor {}%, disk waits {}%, flush lag {}", brief_size(peak(&Resources::memory_bytes)),
                     peak(&Resources::processor_ms) / 10, peak(&Resources::disk_wait_ms) / 10,
                     brief_time(std::chrono::milliseconds{peak(&Resources::flush_lag_ms)}));
}

/// The processes that run and were not probed; empty: none.
std::string unprobed_fact(const ClusterHealth& health) {
  std::vector<std::string> names;
  for (const keeper::OracleHealth& oracle : health.oracles)
    if (!oracle.silence && !oracle.probe) names.push_back("oracle " + oracle.address);
  for (const NodeHealth& node : health.nodes)
    if (!node.silence && !node.probe) names.push_back(fmt::format("node {}", node.info.node.value));
  for (const std::string& gateway : health.gateways)
    if (!health.gateway_probes.contains(gateway)) names.push_back("gateway " + gateway);
  return brief_list(names, ", ");
}

void add_range(RangeCounts& counts, RangeState state) {
  ++(state == RangeState::lost ? counts.lost : state == RangeState::weak ? counts.weak : counts.whole);
}

/// Who runs the commonest one is not named.
std::string versions_fact(const ClusterHealth& health) {
  const auto releases = keeper::releases_of(health);
  if (releases.empty()) return "nobody answers";
  std::string fact;
  for (size_t i = 0; i + 1 < releases.size(); ++i)
    fact += fmt::format("{}: {}; ", shown_version(releases[i].version), brief_list(releases[i].programs, ", "));
  const std::string common = shown_version(releases.back().version);
  return fact.empty() ? common + " on all that answer" : fact + common + ": the others";
}

std::string release_fact(const ClusterHealth& health) {
  if (!health.levels) return "the oracle is of an earlier release, which does not tell";
  const proto::LevelReply& levels = *health.levels;
  std::vector<std::string> older;
  for (const auto& member : levels.members)
    if (member.level.value_or(0) < levels.highest) older.push_back(member.name);
  if (!older.empty()) return fmt::format("mixed; below level {}: {}", levels.highest, brief_list(older, ", "));
  return fmt::format("all programs know level {}{}", levels.highest,
                     levels.level < levels.highest ? "; to use it: ddb-oracle upgrade" : "");
}

std::string keys_fact(const ClusterHealth& health) {
  if (health.keys.empty()) return "this program has none";
  const keeper::KeyEnd& first = *std::ranges::min_element(health.keys, {}, &keeper::KeyEnd::at);
  if (first.at <= health.now) return "that of " + first.whose + " has ended";
  return fmt::format("the first ends in {}: {}", brief_time(std::chrono::seconds{first.at - health.now}), first.whose);
}

/// Of the destination that has the latest backup.
std::string backup_steps_fact(const ClusterHealth& health) {
  if (health.backup_reports.empty()) return {};
  const proto::BackupReport& report = health.backup_reports.front();
  std::string steps;
  for (const auto& [name, step] :
       {std::pair{"full backup", &report.full}, std::pair{"checked", &report.check}, std::pair{"pruned", &report.prune}}) {
    const std::chrono::seconds age{health.now - static_cast<int64_t>(step->succeeded.millis() / 1000)};
    if (step->succeeded) steps += fmt::format("{}{} {} ago", steps.empty() ? "" : ", ", name, brief_time(age));
  }
  return steps;
}

}  // namespace

bool is_unknown(const ClusterHealth& health) { return health.no_metadata && health.no_metadata->code == Code::refused; }

std::vector<Problem> as_told(const ClusterHealth& health, std::vector<Problem> problems) {
  if (is_unknown(health))
    problems.front() = {Severity::critical, "access", to_string(*health.no_metadata),
                        "check DDB_CERTS and DDB_ORACLE: ddb-keys(1)"};
  return problems;
}

std::string title_of(const ClusterHealth& health, const std::vector<Problem>& problems) {
  if (problems.empty()) return "WORKS, and nothing needs you";
  const std::string needs = counted(problems.size(), "thing") + (problems.size() == 1 ? " needs you" : " need you");
  return (is_unknown(health) ? "UNKNOWN: " : problems.front().severity == Severity::critical ? "FAILS: " : "WORKS, but ") + needs;
}

std::string counted(size_t count, const char* noun) { return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s"); }

std::string state_of(const keeper::Fault& fault) {
  std::string words = keeper::cause_name(fault.cause);
  std::ranges::replace(words, '_', ' ');
  return words;
}

std::string state_of(const ClusterHealth& health, const NodeHealth& node) {
  if (node.retired) return "drained";
  if (node.silence) return node.silent_for ? "silent " + brief_time(*node.silent_for) : "silent";
  if (const keeper::Fault* fault = health.fault_at(node.info.address)) return state_of(*fault);
  return node.full ? "disk nearly full" : node.drained ? "draining" : "ok";
}

std::string shown_version(const std::string& version) { return version.empty() ? "earlier" : version; }

RangeState state_of(const keeper::RangeHealth& range) {
  if (!range.leader || !range.has_quorum()) return RangeState::lost;
  return range.voters_up() < range.voters() ? RangeState::weak : RangeState::whole;
}

RangeCounts count_ranges(const ClusterHealth& health) {
  RangeCounts counts;
  for (const auto& [id, range] : health.ranges) {
    if (range.is_alive()) add_range(counts, state_of(range));
    if (range.leader) ++counts.led;
  }
  return counts;
}

std::map<NodeId, RangeCounts> count_ranges_by_node(const ClusterHealth& health) {
  std::map<NodeId, RangeCounts> counts;
  for (const auto& [id, range] : health.ranges) {
    if (!range.is_alive()) continue;
    const RangeState state = state_of(range);
    for (const auto& replica : range.descriptor.replicas) add_range(counts[replica.node], state);
    if (range.leader) ++counts[range.leader].led;
  }
  return counts;
}

std::vector<std::pair<std::string, std::string>> facts_of(const ClusterHealth& health) {
  std::vector<std::pair<std::string, std::string>> facts;
  facts.emplace_back("oracle", oracle_fact(health));
  if (!health.no_metadata) {
    const auto& gateways = health.gateways;
    facts.emplace_back("ranges", ranges_fact(health));
    if (health.backlog.copies > 0) facts.emplace_back("copies", copies_fact(health.backlog));
    if (std::string peaks = peaks_fact(health); !peaks.empty()) facts.emplace_back("peaks", std::move(peaks));
    facts.emplace_back("gateways", gateways.empty() ? "none serves clients"
                                                    : fmt::format("{}: {}", gateways.size(), brief_list(gateways, ", ")));
    if (std::string names = unprobed_fact(health); !names.empty()) facts.emplace_back("unprobed", std::move(names));
    facts.emplace_back("upkeep", health.keeper.empty() ? "by nobody" : "by " + health.keeper);
    std::vector<std::string> running;
    for (const keeper::JobHealth& job : health.jobs)
      if (job.is_running) running.push_back(job.title);
    if (!running.empty()) facts.emplace_back("jobs", brief_list(running, "; "));
    facts.emplace_back("versions", versions_fact(health));
    facts.emplace_back("release", release_fact(health));
    facts.emplace_back("backup", backup_fact(health));
    if (const std::string steps = backup_steps_fact(health); !steps.empty()) facts.emplace_back("chain", steps);
    if (health.clocks && keeper::matter_here(*health.clocks)) facts.emplace_back("clocks", keeper::clocks_fact(*health.clocks));
  }
  facts.emplace_back("keys", keys_fact(health));
  return facts;
}

std::string backup_fact(const ClusterHealth& health) {
  if (!health.backup) return "none is recorded: see ddb-cron(7)";
  const auto& [at, kind, bytes, is_suspect] = *health.backup;
  if (kind == "none") return "none can be restored: a file is missing";
  return fmt::format(
      "{} ago ({}), restores up to {}Z", brief_time(std::chrono::seconds{health.now - at}),
      kind == "broken" ? "a later file is missing" : kind + ", " + brief_size(bytes) + (is_suspect ? ", suspect" : ""),
      cli::utc(static_cast<uint64_t>(at) * 1000).substr(0, sizeof "2026-01-31T12:00:00" - 1));
}

}  // namespace ddb::status
