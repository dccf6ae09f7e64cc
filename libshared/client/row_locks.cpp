#include "client/row_locks.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "client/admin_client.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"
#include "txn/span_set.hpp"

namespace ddb::client {

namespace {

constexpr int moves_max = 16;  // times that ranges may change meanwhile
constexpr size_t ranges_asked_in_turn_max = 16;

/// The ranges in which stores report locks, and those whose leader does not answer that question (UP4). Ascending and disjoint.
std::vector<env::KeySpan> find_locked_ranges(ClusterClient& cluster, Scheduler& scheduler, bool awaited) {
  const auto routes = cluster.ranges().map().routes();
  if (routes.size() <= ranges_asked_in_turn_max) return {env::KeySpan{}};
  std::vector<proto::NodeInfo> nodes;
  for (const auto& [node, address] : cluster.ranges().map().addresses()) {
    nodes.emplace_back().node = node;
    nodes.back().address = address;
  }
  const auto answers =
      AdminClient{cluster, scheduler}.ask(nodes, proto::LockedRangesRequest{awaited}, cluster.options().attempt_timeout);
  txn::SpanSet spans{routes.size()};
  std::set<NodeId> heard;
  for (size_t i = 0; i < answers.size(); ++i) {
    const auto* locked = answers[i] ? std::get_if<proto::LockedRangesReply>(&*answers[i]) : nullptr;
    if (locked == nullptr) continue;
    heard.insert(nodes[i].node);
    for (const env::KeySpan& span : locked->spans)
      if (!env::is_empty(span)) spans.add(span);
  }
  for (const auto& route : routes) {
    const auto may_hide_locks = [&](const proto::ReplicaInfo& replica) {
      return (!route.leader || replica.id == route.leader) && !heard.contains(replica.node);
    };
    if (std::ranges::any_of(route.descriptor.replicas, may_hide_locks)) spans.add(route.descriptor.span);
  }
  return spans.spans();
}

/// Asks one range after the other.
Result<void> append_row_locks(ClusterClient& cluster, Scheduler& scheduler, env::KeySpan rest, uint32_t most, bool awaited,
                              std::vector<proto::RowLock>& locks) {
  for (int attempts = 0; locks.size() < most && !env::is_empty(rest);) {
    const env::KeySpan range = cluster.ranges().map().range_of(rest.start);
    env::KeySpan part = rest;
    const bool last = range.end.empty() || (!rest.end.empty() && rest.end <= range.end);
    if (!last) part.end = range.end;
    const auto body = std::make_shared<const proto::RangeRequestBody>(
        proto::ListLocksRequest{part, static_cast<uint32_t>(most - locks.size()), awaited});
    auto reply = await<proto::RangeReply>(scheduler, [&](Done<proto::RangeReply> done) {
      cluster.router().send(part.start, body, 0, net::Loop::now() + cluster.options().timeout, std::move(done),
                            proto::Errand::goes_on);
    });
    auto* const list = reply ? std::get_if<proto::ListLocksReply>(&*reply) : nullptr;
    if (list == nullptr) {
      const bool moved = reply || reply.error().code == Code::wrong_range;
      if (moved && ++attempts < moves_max) continue;
      return reply ? fail(Code::unavailable, "a range does not tell who has locked its rows")
                   : std::unexpected(std::move(reply.error()));
    }
    for (proto::RowLock& lock : list->locks) lock.key = codec::logical_key(lock.key);
    std::ranges::move(list->locks, std::back_inserter(locks));
    if (last) break;
    rest.start = range.end;
  }
  return {};
}

}  // namespace

Result<std::vector<proto::RowLock>> row_locks(ClusterClient& cluster, Scheduler& scheduler, const env::KeySpan& span,
                                              uint32_t most, bool awaited) {
  if (!cluster.ranges().loaded()) {
    auto loaded = await<void>(scheduler, [&](Done<void> done) { cluster.ranges().load(std::move(done)); });
    if (!loaded) return std::unexpected(loaded.error());
  }
  std::vector<proto::RowLock> locks;
  for (const env::KeySpan& part : find_locked_ranges(cluster, scheduler, awaited)) {
    const auto listed = append_row_locks(cluster, scheduler, env::intersect(span, part), most, awaited, locks);
    if (!listed) return std::unexpected(listed.error());
  }
  return locks;
}

}  // namespace ddb::client
