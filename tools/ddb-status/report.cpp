#include "report.hpp"

#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <deque>
#include <tuple>

#include "base/brief.hpp"
#include "cli/page.hpp"
#include "cli/text.hpp"
#include "status/facts.hpp"

namespace ddb::status {

namespace {

using keeper::ClusterHealth;
using keeper::NodeHealth;
using keeper::Problem;
using keeper::Severity;

constexpr int exit_unknown = 3;

int exit_status(const ClusterHealth& health, const std::vector<Problem>& problems) {
  return is_unknown(health) ? exit_unknown : problems.empty() ? 0 : static_cast<int>(problems.front().severity);
}

std::string level_of(const ClusterHealth& health, const NodeHealth& node) {
  if (!health.levels) return "-";
  const auto& members = health.levels->members;
  const auto member = std::ranges::find(members, fmt::format("node {}", node.info.node.value), &proto::LevelReply::Member::name);
  return member != members.end() && member->level ? std::to_string(*member->level) : "-";
}

/// Those in trouble first. `crowded`: not all will be shown, so the fullest come next.
void add_nodes(cli::Page& page, const ClusterHealth& health, bool crowded) {
  auto held = count_ranges_by_node(health);
  std::vector<NodeHealth> nodes = health.nodes;
  std::ranges::stable_sort(nodes, std::greater{}, [&](const NodeHealth& node) {
    const bool is_sick = health.fault_at(node.info.address) != nullptr;
    return std::tuple{!node.retired, node.silence.has_value(),         is_sick, node.full,
                      node.drained,  crowded ? node.disk_percent() : 0};
  });
  page.rows = {{"node", "address", "version", "level", "ranges", "leads", "requests/s", "disk", "free", "reusable", "state"}};
  page.alignment = "rllrrrrrrrl";
  page.all_rows = "ddb-oracle stores";
  for (const NodeHealth& node : nodes) {
    const RangeCounts& ranges = held[node.info.node];
    const bool measured = node.disk_size != 0;
    page.rows.push_back({std::to_string(node.info.node.value), node.info.address,
                         node.silence ? "-" : shown_version(node.version), level_of(health, node), std::to_string(ranges.all()),
                         std::to_string(ranges.led), node.requests ? std::to_string(*node.requests) : "-",
                         measured ? fmt::format("{}%", node.disk_percent()) : "-", measured ? brief_size(node.disk_free) : "-",
                         node.disk_reusable ? brief_size(*node.disk_reusable) : "-", state_of(health, node)});
  }
}

}  // namespace

void print_summary(cli::Context& context, const ClusterHealth& health, const std::vector<Problem>& problems) {
  context.exit_with(exit_status(health, problems));
  if (cli::Output& out = context.out(); out.format_chosen()) {
    out.columns({"name", "text", "remedy"});
    out.row("state", title_of(health, problems), std::optional<std::string>{});
    for (const Problem& problem : as_told(health, problems))
      out.row(problem.severity == Severity::critical ? "critical" : "warning", problem.text, problem.remedy);
    for (const auto& [name, text] : facts_of(health)) out.row(name, text, std::optional<std::string>{});
    return;
  }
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
  page.facts = facts_of(health);
  context.out().text(cli::fit(page, size.ws_row - 1U, size.ws_col));  // one line is the prompt's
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

void print_resources(cli::Context& context, const ClusterHealth& health) {
  cli::Output& out = context.out();
  out.columns(
      {"node", "address", "memory", "limit", "processor", "disk_waits", "read", "written", "unflushed", "flush_lag", "window"});
  for (const NodeHealth& node : health.nodes) {
    if (node.retired) continue;
    std::deque<std::string> texts;  // that cells refer to
    const auto cell = [&](uint64_t number, std::string for_people) -> cli::Cell {
      if (!node.resources) return {};
      return cli::for_people(out.format()) ? cli::Digits{texts.emplace_back(std::move(for_people))} : cli::Cell{number};
    };
    const auto size = [&](uint64_t bytes, const char* per = "") { return cell(bytes, brief_size(bytes) + per); };
    const auto percent = [&](uint64_t ms) { return cell(ms / 10, fmt::format("{}%", ms / 10)); };
    const auto time = [&](uint64_t ms) { return cell(ms, brief_time(std::chrono::milliseconds{ms})); };
    const proto::Resources used = node.resources.value_or(proto::Resources{});
    out.row(node.info.node, node.info.address, size(used.memory_bytes),
            used.memory_limit == 0 ? cli::Cell{} : size(used.memory_limit), percent(used.processor_ms),
            percent(used.disk_wait_ms), size(used.read_bytes, "/s"), size(used.written_bytes, "/s"), size(used.unflushed_bytes),
            time(used.flush_lag_ms), time(used.window_ms));
  }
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
