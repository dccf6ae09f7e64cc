#include "keeper/space.hpp"

#include <algorithm>

#include "codec/archive.hpp"
#include "codec/database_keys.hpp"
#include "env/dropped.hpp"
#include "env/span.hpp"
#include "keeper/nodes.hpp"
#include "policy/retired.hpp"
#include "proto/meta_list.hpp"

namespace ddb::keeper {

namespace {

constexpr Duration space_patience = std::chrono::seconds{5};  // a sample may have to come from a busy disk

/// Takes `span` out of `open`, whose spans are sorted and disjoint. False: they do not have all of it, for a replica has told of some.
bool take_open_span(std::vector<env::KeySpan>& open, const env::KeySpan& span) {
  auto at = std::ranges::upper_bound(open, span.start, {}, &env::KeySpan::start);
  if (at == open.begin() || !env::contains(*--at, span)) return false;
  const std::vector<env::KeySpan> left = env::subtract(*at, span);
  open.insert(open.erase(at), left.begin(), left.end());
  return true;
}

void add_measured_ranges(const proto::SpaceReply& reply, MeasuredSpace& measured) {
  for (const proto::RangeSpace& range : reply.ranges) {
    if (!take_open_span(measured.unmeasured, range.span)) continue;
    for (const proto::PartSpace& part : range.parts) {
      MeasuredPart& sum = measured.parts[{part.table, part.index}];
      sum.space += {part.rows, part.live_bytes, part.old_versions, part.old_bytes};
      if (!std::ranges::count(sum.ranges, range.range)) sum.ranges.push_back(range.range);
    }
  }
}

Result<proto::SpaceReply> space_reply_of(Result<proto::AdminReply> answer, const proto::NodeInfo& node) {
  if (!answer && is_too_old(answer.error()))
    return fail(Code::refused, "it runs an earlier release, which does not tell its space", "upgrade it");
  if (!answer) return std::unexpected(std::move(answer.error()));
  auto* reply = std::get_if<proto::SpaceReply>(&*answer);
  if (reply == nullptr || reply->store != node.store) return fail(Code::unavailable, "another store has its address now");
  return std::move(*reply);
}

Result<std::vector<proto::NodeInfo>> read_working_nodes(Cluster& cluster) {
  auto nodes = read_nodes(cluster);
  if (!nodes) return nodes;
  const auto marks = cluster.meta().range(policy::drained_prefix, prefix_end(policy::drained_prefix));
  if (!marks) return std::unexpected(marks.error());
  if (marks->entries.empty()) return nodes;
  const auto ranges = cluster.meta().range(proto::range_prefix, prefix_end(proto::range_prefix));
  if (!ranges) return std::unexpected(ranges.error());
  const auto retired = policy::retired_nodes(*marks, *ranges);
  std::erase_if(*nodes, [&](const proto::NodeInfo& node) { return retired.contains(node.node); });
  return nodes;
}

}  // namespace

Space& Space::operator+=(const Space& more) {
  rows += more.rows;
  live_bytes += more.live_bytes;
  old_versions += more.old_versions;
  old_bytes += more.old_bytes;
  return *this;
}

Space MeasuredSpace::of(uint64_t table, uint64_t index) const {
  const auto found = parts.find({table, index});
  return found == parts.end() ? Space{} : found->second.space;
}

Space MeasuredSpace::of(uint64_t table) const {
  Space sum;
  for (auto at = parts.lower_bound({table, 0}); at != parts.end() && at->first.first == table; ++at) sum += at->second.space;
  return sum;
}

Result<MeasuredSpace> measure_space(Cluster& cluster, std::vector<env::KeySpan> spans) {
  const auto nodes = read_working_nodes(cluster);
  if (!nodes) return std::unexpected(nodes.error());
  MeasuredSpace measured;
  measured.unmeasured = std::move(spans);
  measure_space_at(cluster, *nodes, false, measured);
  return measured;
}

void measure_space_at(Cluster& cluster, const std::vector<proto::NodeInfo>& nodes, bool quick, MeasuredSpace& measured) {
  std::vector<proto::NodeInfo> answered;
  auto answers = cluster.ask(nodes, proto::SpaceRequest{measured.unmeasured, false, quick}, space_patience);
  for (size_t i = 0; i < nodes.size(); ++i) {
    const proto::NodeInfo& node = nodes[i];
    const auto reply = space_reply_of(std::move(answers[i]), node);
    measured.nodes.push_back({node, reply ? Result<proto::StoreSpace>{reply->files} : std::unexpected(reply.error())});
    if (!reply) continue;
    add_measured_ranges(*reply, measured);
    answered.push_back(node);
  }
  if (measured.unmeasured.empty()) return;
  answers = cluster.ask(answered, proto::SpaceRequest{measured.unmeasured, true, quick}, space_patience);
  for (size_t i = 0; i < answered.size(); ++i)
    if (const auto reply = space_reply_of(std::move(answers[i]), answered[i])) add_measured_ranges(*reply, measured);
}

void DroppedSpans::add(const env::MetaRange& entries) {
  for (const env::MetaEntry& entry : entries.entries) {
    if (!proto::key_in_database(entry.key).starts_with(env::dropped_prefix)) continue;
    const env::Dropped dropped = codec::decode<env::Dropped>(entry.value).value_or(env::Dropped{});
    for (const env::KeySpan& span : dropped.spans) spans_.emplace(codec::database_of_key(span.start), span);
  }
}

bool DroppedSpans::has(uint64_t table, uint64_t index) const {
  const auto [first, last] = spans_.equal_range(table >> codec::database_id_bits);
  if (first == last || table == codec::system_table) return false;
  env::KeySpan part;
  codec::append_key_prefix(part.start, table, index);
  part.end = prefix_end(part.start);
  return std::any_of(first, last, [&](const auto& entry) {
    const env::KeySpan& span = entry.second;
    return span.member != 0 ? span.member == index : env::overlap(span, part);
  });
}

}  // namespace ddb::keeper
