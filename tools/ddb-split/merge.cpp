#include "merge.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <ranges>

#include "codec/archive.hpp"
#include "keeper/merge.hpp"
#include "keeper/rules.hpp"
#include "list.hpp"
#include "nodes.hpp"
#include "places.hpp"
#include "proto/neighbours.hpp"
#include "sql/row/key_literal.hpp"

namespace ddb::split {

namespace {

constexpr Duration report_patience = std::chrono::seconds{5};
constexpr Duration report_pause = std::chrono::milliseconds{10};

Result<RangeId> parse_id(const std::string& text) {
  RangeId range;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), range.value);
  if (error == std::errc{} && end == text.data() + text.size() && range) return range;
  return fail(Code::usage, "not a range's id: " + text, "see ddb-split list");
}

using Nodes = std::vector<proto::NodeInfo>;
using Stores = std::vector<proto::NodeStatusReply>;

Stores look_at(Session& session, const Nodes& nodes, const proto::NodeStatusRequest& what) {
  Stores stores;
  for (auto& status : keeper::ask_status(session.hands, nodes, what)) {
    if (status) stores.push_back(*std::move(status));
  }
  return stores;
}

/// The newest that anybody has of each, by key.
Result<std::vector<proto::RangeDescriptor>> find_all(Session& session, const Nodes& nodes, const std::vector<std::string>& names) {
  std::map<RangeId, proto::RangeDescriptor> found;
  for (const std::string& name : names) {
    const auto id = parse_id(name);
    if (!id) return std::unexpected(id.error());
    if (!found.emplace(*id, proto::RangeDescriptor{}).second) return fail(Code::usage, "range " + name + " is named twice");
  }
  const auto named = std::views::keys(found);
  for (const auto& store : look_at(session, nodes, {{named.begin(), named.end()}, {}})) {
    for (const auto& replica : store.replicas) {
      const auto newest = found.find(replica.descriptor.id);
      if (newest != found.end() && !proto::is_newer(newest->second.epoch, replica.descriptor.epoch)) newest->second = replica.descriptor;
    }
  }
  std::vector<proto::RangeDescriptor> ranges;
  for (auto& [id, range] : found) {
    if (!range.id) return fail(Code::not_found, fmt::format("no node that answers has a replica of range {}", id.value), "see ddb-split list");
    ranges.push_back(std::move(range));
  }
  std::ranges::sort(ranges, {}, [](const auto& range) { return range.span.start; });
  return ranges;
}

Result<void> check_neighbours(const std::vector<proto::RangeDescriptor>& ranges) {
  for (size_t i = 1; i < ranges.size(); ++i) {
    if (!ranges[i].span.start.empty() && ranges[i - 1].span.end == ranges[i].span.start) continue;
    return fail(Code::refused, fmt::format("ranges {} and {} are not neighbours", ranges[i - 1].id.value, ranges[i].id.value),
                "name those between them too: see ddb-split list");
  }
  return {};
}

/// Y2: where a rule ends its range does.
Result<void> check_borders(Session& session, const Nodes& nodes, const std::vector<proto::RangeDescriptor>& ranges) {
  const auto rules = keeper::read_rules(session.hands);
  if (!rules) return std::unexpected(rules.error());
  const policy::Places places{*rules, policy::regions_of(nodes)};
  for (size_t i = 0; i < std::max<size_t>(ranges.size(), 2) - 1; ++i) {
    const auto* area = places.border(ranges[i].span.end);
    if (area == nullptr) continue;
    const std::string name = name_of_prefix(session, area->rule ? area->rule->prefix : area->cached_by);
    return fail(Code::refused, fmt::format("the rule for {} begins or ends behind range {}", name, ranges[i].id.value),
                "ddb-split place --drop removes a rule");
  }
  return {};
}

/// The leader tells the map (D4) a moment later: who asks next shall not hear of ranges that are gone.
void wait_for_map(Session& session, const proto::RangeDescriptor& merged) {
  client::MetaClient meta{session.cluster.oracle(), session.scheduler};
  for (const Instant end = net::Loop::now() + report_patience; net::Loop::now() < end; session.pause(report_pause)) {
    const auto entry = meta.range(proto::range_prefix + proto::meta_id(merged.id.value), {});
    const auto info = entry && !entry->entries.empty() ? codec::decode<proto::RangeInfo>(entry->entries.front().value)
                                                       : Result<proto::RangeInfo>{fail(Code::not_found, {})};
    if (info && !proto::is_newer(merged.epoch, info->descriptor.epoch)) return;
  }
  session.context.note("the ranges are merged, but the map does not show it yet");
}

}  // namespace

Result<void> merge(Session& session, const MergeOptions& options) {
  const auto nodes = keeper::read_nodes(session.hands);
  if (!nodes) return std::unexpected(nodes.error());
  const auto ranges = find_all(session, *nodes, options.ranges);
  if (!ranges) return std::unexpected(ranges.error());
  if (auto ok = check_neighbours(*ranges); !ok) return ok;
  if (auto free = check_borders(session, *nodes, *ranges); !free) return free;
  auto& out = session.context.out();
  out.columns({"id", "table", "start", "end"});
  proto::RangeDescriptor whole = ranges->front();
  for (size_t merges = std::max<size_t>(ranges->size(), 2) - 1; merges > 0; --merges) {
    const auto merged = keeper::merge_with_next(session.hands, whole.id, whole.span.end);
    if (!merged) return std::unexpected(merged.error());
    whole = *merged;
    const auto start = session.schemas.name_of(merged->span.start);
    out.row(merged->id, start.table, start.literals, session.schemas.end_of(merged->span));
    wait_for_map(session, *merged);
  }
  return {};
}

}  // namespace ddb::split
