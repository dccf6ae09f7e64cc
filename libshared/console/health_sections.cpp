#include "console/health_sections.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/brief.hpp"
#include "cli/short_number.hpp"
#include "console/charts.hpp"
#include "policy/locality.hpp"
#include "status/facts.hpp"

namespace ddb::console {

namespace {

using keeper::ClusterHealth;
using keeper::NodeHealth;

constexpr size_t events_shown = 12;
constexpr size_t events_shown_max = 2000;

std::string_view colour_of(keeper::Severity severity) { return severity == keeper::Severity::critical ? "bad" : "warn"; }

/// That of the worst problem with one of these topics; empty: there is none.
std::string_view colour_of(const Snapshot& snapshot, std::initializer_list<std::string_view> topics) {
  for (const keeper::Problem& problem : snapshot.problems)
    if (std::ranges::count(topics, problem.topic) > 0) return colour_of(problem.severity);
  return {};
}

Html figure(std::string_view colour, std::string_view value, std::string_view name) {
  return Html{R"(<div class="figure {}"><b>{}</b>{}</div>)", colour, value, name};
}

Html resource_lines(const proto::Resources& used) {
  Html lines{"<p>memory {}{}<span>processor {}%</span></p>", brief_size(used.memory_bytes),
             used.memory_limit == 0 ? "" : " of " + brief_size(used.memory_limit), used.processor_ms / 10};
  if (used.memory_limit != 0)
    lines.add("{}", bar({{"rest", static_cast<double>(used.memory_bytes)}}, static_cast<double>(used.memory_limit)));
  lines.add("<p>disk waits {}%<span>flush lag {}</span></p>", used.disk_wait_ms / 10,
            brief_time(std::chrono::milliseconds{used.flush_lag_ms}));
  return lines;
}

Html node_card(const ClusterHealth& health, const NodeHealth& node, const status::RangeCounts& ranges, size_t most_ranges) {
  const bool needs_care = node.full || node.drained || health.fault_at(node.info.address) != nullptr;
  const std::string_view colour = node.retired ? "rest" : node.silence ? "bad" : needs_care ? "warn" : "good";
  const auto share = [](std::string_view style, size_t count) { return Share{style, static_cast<double>(count)}; };
  Html card{R"(<h4>node {}<em>{}</em></h4><p class="note">{}</p>)", node.info.node.value, status::state_of(health, node),
            node.info.address};
  card.add("<p>{}<span>leads {}</span></p>{}", status::counted(ranges.all(), "range"), ranges.led,
           bar({share("good", ranges.whole), share("warn", ranges.weak), share("bad", ranges.lost)},
               static_cast<double>(most_ranges)));
  if (node.disk_size != 0) {
    card.add("<p>disk {}%<span>{} requests/s</span></p>{}", node.disk_percent(),
             cli::short_number(static_cast<double>(node.requests.value_or(0))),
             bar({share(node.full ? "bad" : "rest", node.disk_percent())}, 100));
  }
  if (node.resources) card.add("{}", resource_lines(*node.resources));
  return Html{R"(<div class="node {}" id="node-{}">{}</div>)", colour, node.info.node.value, card};
}

Html regions(const ClusterHealth& health) {
  auto held = status::count_ranges_by_node(health);
  size_t most_ranges = 0;
  std::map<std::string, std::vector<const NodeHealth*>> by_region;
  for (const NodeHealth& node : health.nodes) {
    most_ranges = std::max(most_ranges, held[node.info.node].all());
    by_region[policy::region_of(node.info.locality)].push_back(&node);
  }
  Html out;
  for (auto& [region, nodes] : by_region) {
    std::ranges::stable_sort(nodes, std::greater{}, [&](const NodeHealth* node) {
      return node->retired ? 0 : node->silence || node->full || health.fault_at(node->info.address) != nullptr ? 2 : 1;
    });
    Html cards;
    for (const NodeHealth* node : nodes) cards.add("{}\n", node_card(health, *node, held[node->info.node], most_ranges));
    if (!region.empty() || by_region.size() > 1) out.add("<h3>{}</h3>", region.empty() ? "no region" : "region " + region);
    out.add(R"(<div class="nodes">{}</div>)", cards);
  }
  return out;
}

Html job_rows(const std::vector<status::Job>& jobs) {
  Table table{{"under way"}, {"", "w"}, {""}};
  for (const status::Job& job : jobs) {
    const Html progress =
        job.done && job.total ? bar({{"fill", static_cast<double>(*job.done)}}, static_cast<double>(*job.total)) : Html{};
    table.row("", job.kind, job.text, progress);
  }
  return table.html();
}

}  // namespace

Html verdict(const Snapshot& snapshot) {
  Html items;
  for (const keeper::Problem& problem : snapshot.problems)
    items.add(R"(<li class="{}"><b>{}</b><p>{}</p></li>)", colour_of(problem.severity), problem.text, advice(problem.remedy));
  const std::string_view colour = snapshot.problems.empty() ? "good" : colour_of(snapshot.problems.front().severity);
  return Html{R"(<section id="health" class="{}"><header><h1>{}</h1><code>ddb-status check</code></header><ul>{}</ul></section>)",
              colour, status::title_of(snapshot.health, snapshot.problems), items};
}

Html key_figures(const Snapshot& snapshot) {
  const ClusterHealth& health = snapshot.health;
  const auto of = [](auto part, auto all) { return fmt::format("{} of {}", part, all); };
  const bool known = !health.no_metadata;
  const gateway::TrafficStep* last = snapshot.traffic.empty() ? nullptr : &snapshot.traffic.back();
  if (last != nullptr && last->end < health.now - 3 * gateway::TrafficStep::seconds) last = nullptr;
  const status::RangeCounts ranges = status::count_ranges(health);
  const auto nodes = std::ranges::count(health.nodes, false, &NodeHealth::retired);
  const auto nodes_up =
      std::ranges::count_if(health.nodes, [](const NodeHealth& node) { return !node.retired && !node.silence; });
  const auto oracles_up =
      std::ranges::count_if(health.oracles, [](const keeper::OracleHealth& oracle) { return !oracle.silence; });
  uint64_t disk = 0;
  for (const NodeHealth& node : health.nodes) disk = std::max(disk, node.disk_percent());
  const bool has_backup = health.backup && health.backup->kind != "none";
  Html all;
  for (const Html& one :
       {figure("",
               last != nullptr ? cli::short_number(static_cast<double>(last->statements()) / gateway::TrafficStep::seconds) : "–",
               "statements/s"),
        figure("", last != nullptr && last->statements() > 0 ? latency(last->quantile(0.99)) : "–", "99th percentile"),
        figure(colour_of(snapshot, {"oracle"}), of(oracles_up, health.oracles.size()), "oracles up"),
        figure(colour_of(snapshot, {"node"}), known ? of(nodes_up, nodes) : "–", "nodes up"),
        figure(ranges.lost > 0 ? "bad" : "", known ? of(ranges.all() - ranges.lost, ranges.all()) : "–", "ranges serving"),
        figure(colour_of(snapshot, {"disk"}), disk != 0 ? fmt::format("{}%", disk) : "–", "fullest disk"),
        figure(colour_of(snapshot, {"backup"}),
               has_backup ? brief_time(std::chrono::seconds{health.now - health.backup->at})
               : known    ? "none"
                          : "–",
               has_backup ? "since the last backup" : "backup")})
    all.add("{}", one);
  return Html{R"(<div class="figures">{}</div>)", all};
}

Html nodes_section(const Snapshot& snapshot) {
  const ClusterHealth& health = snapshot.health;
  Html body;
  if (health.no_metadata) {
    body = note("the nodes are unknown while the oracle does not serve");
  } else {
    const status::RangeCounts ranges = status::count_ranges(health);
    body.add(R"({}<p class="legend"><span>ranges by key:</span><span><i class="good"></i>{} whole</span>)"
             R"(<span><i class="warn"></i>{} short of a replica</span><span><i class="bad"></i>{} without a leader</span></p>{})",
             range_strip(health), ranges.whole, ranges.weak, ranges.lost, regions(health));
  }
  Html oracles;
  for (const keeper::OracleHealth& oracle : health.oracles) {
    const keeper::Fault* fault = health.fault_at(oracle.address);
    const std::string_view colour = oracle.silence ? "bad" : fault != nullptr ? "warn" : "good";
    oracles.add(R"(<span><i class="{}"></i>{}{}{}</span>)", colour, oracle.address,
                oracle.silence ? " is silent"
                : oracle.leads ? " leads"
                               : "",
                fault != nullptr ? ": " + status::state_of(*fault) : "");
  }
  Html facts{R"(<dt>oracles</dt><dd class="legend">{}</dd>)", oracles};
  for (const auto& [name, text] : status::facts_of(health))
    if (name != "oracle" && name != "ranges" && name != "peaks" && name != "backup")
      facts.add("<dt>{}</dt><dd>{}</dd>", name, advice(text));
  body.add("<dl>{}</dl>", facts);
  return section("nodes", "Nodes and ranges", "ddb-status summary", body);
}

Html events_section(const Snapshot& snapshot, bool all) {
  const status::Chronicle& chronicle = snapshot.chronicle;
  const size_t shown = std::min(chronicle.events.size(), all ? events_shown_max : events_shown);
  Table table{{"UTC"}, {"seen by"}, {"event", "w"}};
  for (size_t i = 1; i <= shown; ++i) {
    const status::Event& event = chronicle.events[chronicle.events.size() - i];
    table.row(event.trouble ? "warn" : "", moment(event.millis, snapshot.health.now), event.source, event.text);
  }
  Html body{"{}{}", job_rows(chronicle.jobs), shown > 0 ? table.html() : note("none was reported for the last day")};
  if (const size_t more = chronicle.events.size() - shown; more > 0) {
    if (all) body.add("{}", note(status::counted(more, "earlier event")));
    else body.add(R"(<p class="note"><a href="paused#events">{}</a></p>)", status::counted(more, "earlier event"));
  }
  if (!chronicle.unasked.empty()) body.add("{}", note("not asked: " + brief_list(chronicle.unasked, "; ")));
  for (const std::string& line : chronicle.notes) body.add("{}", note(line));
  return section("events", "Events", "ddb-status events", body);
}

}  // namespace ddb::console
