#include "clocks.hpp"

#include <algorithm>

#include "keeper/clocks.hpp"
#include "regional/reading.hpp"

namespace ddb::status {

namespace {

void print_oracle_clocks(cli::Output& out, const Look& look) {
  for (const proto::OracleStatusReply& said : look.oracles) {
    const auto self = std::ranges::find(said.members, said.self, &proto::OracleMember::id);
    if (self == said.members.end()) continue;
    const std::optional<int64_t> none;
    out.row("oracle", said.self, self->address, self->locality, said.clocks.error_us, none, none, std::optional<std::string>{});
  }
}

void print_clock(cli::Output& out, const proto::KnownClock& clock, const keeper::ClusterHealth& health) {
  const proto::ClockReport& report = clock.report;
  const auto node = std::ranges::find(health.nodes, report.node, [](const keeper::NodeHealth& one) { return one.info.node; });
  const bool is_node = node != health.nodes.end();
  const auto gain = regional::gain(report);
  out.row(report.node ? "node" : "gateway", report.node ? std::optional{report.node.value} : std::nullopt,
          is_node ? node->info.address : clock.address, is_node ? node->info.locality : "", report.error_us, report.round_trip_us,
          gain ? std::optional<int64_t>{gain->count()} : std::nullopt, clock.has_grant ? "own clock" : "oracle");
}

}  // namespace

Result<void> print_clocks(cli::Context& context, const Look& look) {
  const keeper::ClusterHealth& health = look.health;
  if (health.no_metadata) return std::unexpected(*health.no_metadata);
  if (!health.clocks) return fail(Code::unavailable, "the oracle has no leader that answers", "try again in a moment");
  context.out().columns({"program", "id", "address", "locality", "error_us", "oracle_trip_us", "gain_us", "timestamps"});
  print_oracle_clocks(context.out(), look);
  std::vector<proto::KnownClock> clocks = health.clocks->clocks;
  std::ranges::sort(clocks, {},
                    [](const proto::KnownClock& one) { return std::tuple{!one.report.node, one.report.node, one.address}; });
  for (const proto::KnownClock& clock : clocks) print_clock(context.out(), clock, health);
  context.note("clocks: " + keeper::clocks_fact(*health.clocks));
  for (const keeper::Problem& problem : keeper::clock_problems(*health.clocks)) context.note(problem.text);
  return {};
}

}  // namespace ddb::status
