#include "why.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "command.hpp"
#include "keeper/gather.hpp"
#include "keeper/leader_election.hpp"
#include "keeper/rules.hpp"

namespace ddb::split {

namespace {

/// Nobody acts on what is said here.
void note_absence(Session& session) {
  const auto election = session.hands.meta().range(keeper::office_key, {});
  if (election && election->entries.empty()) session.context.note("no process manages the ranges: run ddb-split auto");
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
  return {};
}

}  // namespace ddb::split
