#include "advise.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <set>

#include "keeper/gather.hpp"
#include "sql/parse/lexer.hpp"
#include "tenant_columns.hpp"

namespace ddb::split {

namespace {

struct WrittenKey {
  uint64_t table = 0;
  uint64_t index = 0;
  BytesView first_part{};  // empty: unknown
};
/// Some of the keys that one transaction has written.
using SampledCommit = std::vector<WrittenKey>;

WrittenKey parse_written(BytesView key) {
  WrittenKey written;
  if (codec::take_key_prefix(key, written.table, written.index)) written.first_part = codec::skip_key_part(key);
  return written;
}

/// The result points into `figures`.
std::vector<SampledCommit> sampled_commits(const policy::Figures& figures) {
  std::vector<SampledCommit> commits;
  for (const auto& node : figures.said) {
    for (const auto& range : node.ranges) {
      for (const auto& rows : range.sample) {
        if (rows.writes) commits.push_back({parse_written(rows.first), parse_written(rows.drawn), parse_written(rows.last)});
      }
      // Of a commit over several ranges, a range knows one key elsewhere (U16).
      const WrittenKey here{.table = parse_written(range.descriptor.span.start).table};
      for (const Bytes& anchor : range.anchors) commits.push_back({parse_written(anchor), here});
    }
  }
  return commits;
}

/// Counts of sampled commits that write several of a candidate's tables.
struct Evidence {
  uint64_t together = 0;
  uint64_t apart = 0;  // their keys show different tenants
};

Evidence weigh(const GroupCandidate& candidate, const std::vector<SampledCommit>& commits) {
  Evidence evidence;
  for (const SampledCommit& commit : commits) {
    std::set<uint64_t> tables;
    std::set<BytesView> tenants;
    for (const WrittenKey& key : commit) {
      const auto member = candidate.members.find(key.table);
      if (member == candidate.members.end()) continue;
      tables.insert(key.table);
      if (key.index == member->second.table->rows && member->second.leads_key() && !key.first_part.empty())
        tenants.insert(key.first_part);
    }
    if (tables.size() > 1) ++(tenants.size() > 1 ? evidence.apart : evidence.together);
  }
  return evidence;
}

void print_advice(cli::Output& out, const GroupCandidate& candidate, const Evidence& evidence) {
  std::vector<std::string> columns, outside;
  for (const auto& [id, member] : candidate.members) {
    const sql::Table& table = *member.table;
    columns.push_back(sql::quote_name(table.name) + "." + sql::quote_name(member.column->name));
    if (!member.leads_key() && !table.primary_key.empty()) outside.push_back("key of " + table.name);
    for (const sql::Index& index : table.indexes) {
      if (index.has_entries() && !member.leads(index.columns)) outside.push_back(index.name);
    }
  }
  const std::string name = "by_" + candidate.name;
  out.row(
      name, columns.size(), evidence.together, evidence.apart, fmt::format("{}", fmt::join(outside, ", ")),
      "PRAGMA group_tables = " + sql::quote_text(fmt::format("{}({})", sql::quote_name(name), fmt::join(columns, ", "))) + ";");
}

}  // namespace

Result<void> advise(Session& session) {
  const auto schema = session.schema();
  if (!schema) return std::unexpected(schema.error());
  const auto gathered = keeper::gather(session.hands, keeper::Extent::noteworthy);
  if (!gathered) return std::unexpected(gathered.error());
  const auto commits = sampled_commits(gathered->figures);
  std::multimap<std::pair<uint64_t, size_t>, GroupCandidate, std::greater<>> best_first;
  for (GroupCandidate& candidate : find_group_candidates(**schema)) {
    size_t fit = 0;
    for (const auto& [id, member] : candidate.members) fit += member.leads_key() ? 2 : 1;
    const std::pair rank{weigh(candidate, commits).together, fit};
    best_first.emplace(rank, std::move(candidate));
  }
  session.context.out().columns({"group", "tables", "commits", "across", "outside", "statement"});
  std::set<uint64_t> taken;
  for (auto& [rank, candidate] : best_first) {
    std::erase_if(candidate.members, [&](const auto& member) { return taken.contains(member.first); });
    const Evidence evidence = weigh(candidate, commits);
    if (candidate.members.size() < 2 || evidence.apart > evidence.together) continue;
    for (const auto& [id, member] : candidate.members) taken.insert(id);
    print_advice(session.context.out(), candidate, evidence);
  }
  if (taken.empty()) session.context.note("no tables outside groups share a tenant column");
  else if (commits.empty()) session.context.note("no range is busy enough to sample commits: this advice comes from keys alone");
  return {};
}

}  // namespace ddb::split
