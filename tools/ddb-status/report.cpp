#include "report.hpp"

#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <tuple>

#include "base/brief.hpp"
#include "cli/page.hpp"
#include "cli/text.hpp"

namespace ddb::status {

namespace {

using keeper::ClusterHealth;
using keeper::NodeHealth;
using keeper::Problem;
using keeper::Severity;

constexpr int exit_unknown = 3;

/// The cluster does not let this program in, and may be well.
bool is_unknown(const ClusterHealth& health) { return health.no_metadata && health.no_metadata->code == Code::refused; }

int exit_status(const ClusterHealth& health, const std::vector<Problem>& problems) {
  return is_unknown(health) ? exit_unknown : problems.empty() ? 0 : static_cast<int>(problems.front().severity);
}

std::vector<Problem> as_told(const ClusterHealth& health, std::vector<Problem> problems) {
  if (is_unknown(health))
    problems.front() = {Severity::critical, "access", to_string(*health.no_metadata),
                        "check DDB_CERTS and DDB_ORACLE: ddb-keys(1)"};
  return problems;
}

std::string counted(size_t count, const char* noun) { return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s"); }

std::string title_of(const ClusterHealth& health, const std::vector<Problem>& problems) {
  if (problems.empty()) return "WORKS, and nothing needs you";
  const std::string needs = counted(problems.size(), "thing") + (problems.size() == 1 ? " needs you" : " need you");
  return (is_unknown(health) ? "UNKNOWN: " : problems.front().severity == Severity::critical ? "FAILS: " : "WORKS, but ") + needs;
}

std::string state_of(const NodeHealth& node) {
  if (node.retired) return "drained";
  if (node.silence) return node.silent_for ? "silent " + brief_time(*node.silent_for) : "silent";
  return node.full ? "disk nearly full" : node.drained ? "draining" : "ok";
}

std::string shown_version(const std::string& version) { return version.empty() ? "earlier" : version; }

std::string level_of(const ClusterHealth& health, const NodeHealth& node) {
  if (!health.levels) return "-";
  const auto& members = health.levels->members;
  const auto member = std::ranges::find(members, fmt::format("node {}", node.info.node.value), &proto::LevelReply::Member::name);
  return member != members.end() && member->level ? std::to_string(*member->level) : "-";
}

/// Those in trouble first. `crowded`: not all will be shown, so the fullest come next.
void add_nodes(cli::Page& page, const ClusterHealth& health, bool crowded) {
  std::map<NodeId, std::pair<size_t, size_t>> held;  // replicas, and leaders
  for (const auto& [id, range] : health.ranges) {
    for (const auto& replica : range.descriptor.replicas) held[replica.node].first += range.is_alive() ? 1 : 0;
    ++held[range.leader].second;
  }
  std::vector<NodeHealth> nodes = health.nodes;
  std::ranges::stable_sort(nodes, std::greater{}, [&](const NodeHealth& node) {
    return std::tuple{!node.retired, node.silence.has_value(), node.full, node.drained, crowded ? node.disk_percent() : 0};
  });
  page.rows = {{"node", "address", "version", "level", "ranges", "leads", "requests/s", "disk", "free", "reusable", "state"}};
  page.alignment = "rllrrrrrrrl";
  page.all_rows = "ddb-oracle stores";
  for (const NodeHealth& node : nodes) {
    const auto [replicas, leads] = held[node.info.node];
    const bool measured = node.disk_size != 0;
    page.rows.push_back({std::to_string(node.info.node.value), node.info.address,
                         node.silence ? "-" : shown_version(node.version), level_of(health, node), std::to_string(replicas),
                         std::to_string(leads), node.requests ? std::to_string(*node.requests) : "-",
                         measured ? fmt::format("{}%", node.disk_percent()) : "-", measured ? brief_size(node.disk_free) : "-",
                         node.disk_reusable ? brief_size(*node.disk_reusable) : "-", state_of(node)});
  }
}

std::string oracle_fact(const ClusterHealth& health) {
  const auto up = std::ranges::count_if(health.oracles, [](const auto& oracle) { return !oracle.silence; });
  const auto leader = std::ranges::find_if(health.oracles, &keeper::OracleHealth::leads);
  return fmt::format("{} of {} up, {}", up, health.oracles.size(),
                     leader == health.oracles.end() ? "without a leader" : "led by " + leader->address);
}

std::string ranges_fact(const ClusterHealth& health) {
  size_t whole = 0, weak = 0, lost = 0;
  for (const auto& [id, range] : health.ranges)
    if (range.is_alive()) ++(!range.leader || !range.has_quorum() ? lost : range.voters_up() < range.voters() ? weak : whole);
  return fmt::format("{}: {} whole, {} short of a replica, {} without a leader", whole + weak + lost, whole, weak, lost);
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

std::string backup_fact(const ClusterHealth& health) {
  if (!health.backup) return "none is recorded: see ddb-oncall(7)";
  const auto& [at, kind, bytes] = *health.backup;
  if (kind == "none") return "none can be restored: a file is missing";
  return fmt::format("{} ago ({}), restores up to {}Z", brief_time(std::chrono::seconds{health.now - at}),
                     kind == "broken" ? "a later file is missing" : kind + ", " + brief_size(bytes),
                     cli::utc(static_cast<uint64_t>(at) * 1000).substr(0, sizeof "2026-01-31T12:00:00" - 1));
}

std::string keys_fact(const ClusterHealth& health) {
  if (health.keys.empty()) return "this program has none";
  const keeper::KeyEnd& first = *std::ranges::min_element(health.keys, {}, &keeper::KeyEnd::at);
  if (first.at <= health.now) return "that of " + first.whose + " has ended";
  return fmt::format("the first ends in {}: {}", brief_time(std::chrono::seconds{first.at - health.now}), first.whose);
}

void add_facts(cli::Page& page, const ClusterHealth& health) {
  page.facts.emplace_back("oracle", oracle_fact(health));
  if (!health.no_metadata) {
    const auto& gateways = health.gateways;
    page.facts.emplace_back("ranges", ranges_fact(health));
    page.facts.emplace_back("gateways", gateways.empty() ? "none serves clients"
                                                         : fmt::format("{}: {}", gateways.size(), brief_list(gateways, ", ")));
    page.facts.emplace_back("upkeep", health.keeper.empty() ? "by nobody" : "by " + health.keeper);
    page.facts.emplace_back("versions", versions_fact(health));
    page.facts.emplace_back("release", release_fact(health));
    page.facts.emplace_back("backup", backup_fact(health));
  }
  page.facts.emplace_back("keys", keys_fact(health));
}

}  // namespace

void print_summary(cli::Context& context, const ClusterHealth& health, const std::vector<Problem>& problems) {
  winsize size{};
  if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_row == 0)
    size = {.ws_row = 24, .ws_col = 110, .ws_xpixel = 0, .ws_ypixel = 0};
  const std::string time = cli::utc(static_cast<uint64_t>(health.now) * 1000).substr(std::string_view{"2026-01-31T"}.size(), 8);
  cli::Page page{
      .title = title_of(health, problems),
      .corner = fmt::format("{}ddb {}, {} UTC", health.cluster == 0 ? "" : fmt::format("cluster {:016x}, ", health.cluster),
                            cli::version, time),
      .all_items = "ddb-status check"};
  for (const Problem& problem : as_told(health, problems))
    page.items.push_back({problem.severity == Severity::critical ? "!!" : "!", problem.text, problem.remedy});
  add_nodes(page, health, health.nodes.size() > size.ws_row / 3U);
  add_facts(page, health);
  context.out().text(cli::fit(page, size.ws_row - 1U, size.ws_col));  // one line is the prompt's
  context.exit_with(exit_status(health, problems));
}

void print_versions(cli::Context& context, const ClusterHealth& health) {
  cli::Output& out = context.out();
  const auto said = [](bool silent, const std::string& version) {
    return silent ? std::nullopt : std::optional{shown_version(version)};
  };
  out.columns({"program", "id", "address", "version"});
  for (const auto& oracle : health.oracles)
    out.row("oracle", oracle.id, oracle.address, said(oracle.silence || oracle.id == 0, oracle.version));
  for (const NodeHealth& node : health.nodes)
    if (!node.retired) out.row("node", node.info.node, node.info.address, said(node.silence.has_value(), node.version));
  for (const auto& [address, version] : health.gateway_versions)
    out.row("gateway", std::optional<uint64_t>{}, address, shown_version(version));
}

void print_check(cli::Context& context, const ClusterHealth& health, const std::vector<Problem>& problems, bool quiet) {
  cli::Output& out = context.out();
  context.exit_with(exit_status(health, problems));
  if (problems.empty() && quiet) return;
  if (out.format_chosen()) out.columns({"severity", "topic", "problem", "remedy"});
  for (const Problem& problem : as_told(health, problems)) {
    const char* severity = problem.topic == "access"                ? "UNKNOWN"
                           : problem.severity == Severity::critical ? "CRITICAL"
                                                                    : "WARNING";
    if (out.format_chosen()) out.row(severity, problem.topic, problem.text, problem.remedy);
    else out.text(cli::one_line(fmt::format("{}: {} -- {}", severity, problem.text, problem.remedy)) + "\n");
  }
  if (!problems.empty() || out.format_chosen()) return;
  const auto up = std::ranges::count_if(health.nodes, [](const NodeHealth& node) { return !node.silence; });
  out.text(fmt::format("OK: {}, {}, {}, {}\n", counted(health.oracles.size(), "oracle"), counted(static_cast<size_t>(up), "node"),
                       counted(health.ranges.size(), "range"), counted(health.gateways.size(), "gateway")));
}

}  // namespace ddb::status
