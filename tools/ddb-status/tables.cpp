#include "tables.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "cli/text.hpp"

namespace ddb::status {

namespace {

/// As ddb-oracle status does.
void print_oracles(cli::Output& out, const Look& look) {
  out.text("Oracles\n");
  out.columns({"member", "address", "role", "leader", "term", "applied", "revision", "cluster", "locality"});
  for (size_t i = 0; i < look.oracles.size(); ++i) {
    if (look.health.oracles[i].silence) continue;
    const proto::OracleStatusReply& said = look.oracles[i];
    const char* role = said.self == 0             ? "waiting"
                       : said.leader == 0         ? "unknown"
                       : said.leader == said.self ? "leader"
                                                  : "follower";
    const auto self = std::ranges::find(said.members, said.self, &proto::OracleMember::id);
    out.row(said.self, look.health.oracles[i].address, role, said.leader, said.term, said.applied, said.revision,
            fmt::format("{:016x}", said.cluster), self == said.members.end() ? std::string{} : self->locality);
  }
  out.end();
}

constexpr const char* range_line = "{:<8} {:<7} {:<6} {:<12} {:<12} {:<10} {}\n";

std::string line_of(const keeper::RangeHealth& range) {
  std::string nodes;
  size_t up = 0;
  for (const auto& replica : range.descriptor.replicas) {
    const bool is_up = range.up.contains(replica.node);
    up += is_up ? 1 : 0;
    nodes += fmt::format("{}{}{}", nodes.empty() ? "" : ",", replica.node.value, is_up ? "" : "(down)");
  }
  const std::string count = fmt::format("{} of {}", up, range.descriptor.replicas.size());
  if (!range.leader) return fmt::format(range_line, range.descriptor.id.value, "none", "", count, nodes, "", "");
  return fmt::format(range_line, range.descriptor.id.value, range.leader.value, range.term.value, count, nodes, range.last.value,
                     range.last.value - range.applied.value_or(range.last).value);
}

void print_ranges(cli::Output& out, const keeper::ClusterHealth& health) {
  out.text("\nRanges\n" + fmt::format(range_line, "range", "leader", "term", "replicas up", "nodes", "last", "entries behind"));
  std::vector<const keeper::RangeHealth*> ranges;
  for (const auto& [id, range] : health.ranges) ranges.push_back(&range);
  std::ranges::stable_sort(ranges, {}, [](const keeper::RangeHealth* range) { return BytesView{range->descriptor.span.start}; });
  std::string stopped;
  std::set<NodeId> full;
  for (const keeper::RangeHealth* range : ranges) {
    out.text(line_of(*range));
    full.insert(range->full.begin(), range->full.end());
    if (range->lacks_room()) stopped += fmt::format("{}{}", stopped.empty() ? "" : ",", range->descriptor.id.value);
  }
  if (!full.empty()) out.text("\n");
  for (const NodeId node : full) {
    out.text(
        fmt::format("The disk of node {} is nearly full: others that have room lead in its place. "
                    "Make room on it, and it takes part as before.\n",
                    node.value));
  }
  if (!stopped.empty()) out.text("Most replicas of these ranges are on full disks, so they take no writes: " + stopped + ".\n");
}

}  // namespace

Result<void> print_tables(cli::Context& context, const Look& look) {
  const keeper::ClusterHealth& health = look.health;
  cli::Output& out = context.out();
  print_oracles(out, look);
  print_ranges(out, health);
  out.text(health.keeper.empty() ? "\nNobody looks after the ranges: they are neither cut nor repaired. "
                                   "ddb-up -a DIR starts who does, and so does ddb-split auto.\n"
                                 : "\nThe ranges are looked after by " + cli::one_line(health.keeper) + ".\n");
  out.flush();
  bool silent = false;
  const auto tell = [&](const std::string& address, const std::optional<Error>& silence) {
    if (silence) context.note(address + ": " + to_string(*silence));
    silent |= silence.has_value();
  };
  for (const auto& oracle : health.oracles) tell(oracle.address, oracle.silence);
  for (const auto& node : health.nodes)
    if (!node.retired) tell(node.info.address, node.silence);
  const auto refusal = health.no_metadata && health.no_metadata->code == Code::refused ? health.no_metadata : std::nullopt;
  if (refusal) return std::unexpected(*refusal);
  if (silent) return fail(Code::unavailable, "not every member answered", "see the lines above");
  return health.no_metadata ? fail(Code::unavailable, health.no_metadata->message, health.no_metadata->hint) : Result<void>{};
}

}  // namespace ddb::status
