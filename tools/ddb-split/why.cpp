#include "why.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "codec/database_keys.hpp"
#include "codec/tenant_prefix.hpp"
#include "command.hpp"
#include "keeper/gather.hpp"
#include "keeper/leader_election.hpp"
#include "keeper/rules.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::split {

namespace {

/// Nobody acts on what is said here.
void note_absence(Session& session) {
  const auto election = session.hands.meta().range(keeper::office_key, {});
  if (election && election->entries.empty()) session.context.note("no process manages the ranges: run ddb-split auto");
}

/// No split helps a table whose new rows all go to its end.
void suggest_spreading(Session& session, const proto::RangeFigures& figures) {
  if (!policy::is_ascending(figures)) return;
  std::map<uint64_t, size_t> writes;  // by table
  for (const auto& rows : figures.sample) {
    BytesView key = rows.first;
    uint64_t table = 0, index = 0;
    if (rows.writes && codec::tenant_prefix(key).empty() && codec::take_key_prefix(key, table, index)) ++writes[table];
  }
  for (const auto& [id, count] : writes) {
    if (2 * count <= figures.sample.size()) continue;
    const auto schema = session.schemas.of(id >> codec::database_id_bits);
    if (!schema || !(*schema)->tables.contains(id)) continue;
    const std::string& name = (*schema)->tables.at(id).name;
    session.context.out().row("advice",
                              "the keys of " + name + " ascend, so one range gets all new rows: spread them, see ddb-scale(7)",
                              "PRAGMA spread_tables = " + sql::quote_text(sql::quote_name(name)) + ";");
  }
}

}  // namespace

Result<void> why(Session& session, uint64_t range) {
  auto known = keeper::recall(session.hands);
  if (!known) return std::unexpected(known.error());
  const auto gathered = keeper::gather(session.hands, keeper::Extent::all);
  if (!gathered) return std::unexpected(gathered.error());
  for (const auto& complaint : gathered->complaints) session.context.note(complaint);
  policy::Upkeep upkeep{*std::move(known)};
  auto rules = keeper::read_rules(session.hands);
  if (!rules) return std::unexpected(rules.error());
  upkeep.rules = *std::move(rules);
  auto counts = keeper::read_replica_counts(session.hands);
  if (!counts) return std::unexpected(counts.error());
  upkeep.counts = *std::move(counts);
  auto decisions = upkeep.decide(gathered->figures, gathered->limits, gathered->now, RangeId{range});
  std::erase_if(decisions, [&](const auto& decision) { return decision.range != RangeId{range}; });
  if (decisions.empty())
    return fail(Code::not_found, fmt::format("no node that answers has a replica of range {}", range), "see ddb-split list");
  note_absence(session);
  auto& out = session.context.out();
  out.columns({"job", "reason", "command"});
  for (const auto& decision : decisions) {
    const auto cuts = keeper::find_cuts(session.hands, decision, gathered->figures);
    const std::string command = decision.acts() ? command_of(decision, cuts.value_or(std::vector<Bytes>{})) : std::string{};
    const std::string reason = decision.acts() ? "due: " + decision.reason : decision.reason;
    out.row(policy::name_of(decision.job), cuts ? reason : reason + ": " + cuts.error().message,
            command.empty() || !cuts ? std::nullopt : std::optional{command});
  }
  for (const auto& node : gathered->figures.said) {
    for (const auto& figures : node.ranges) {
      if (figures.descriptor.id == RangeId{range} && figures.leader == figures.replica) suggest_spreading(session, figures);
    }
  }
  return {};
}

}  // namespace ddb::split
