#include "list.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "codec/archive.hpp"
#include "nodes.hpp"
#include "places.hpp"
#include "proto/neighbours.hpp"
#include "target.hpp"

namespace ddb::split {

namespace {

/// A range as the map and its replicas have it.
struct ListedRange {
  proto::RangeDescriptor descriptor;
  NodeId leader;  // zero: unknown
  Term term;      // that it leads in
  uint64_t rows = 0;
  uint64_t bytes = 0;
  double requests = 0;  // per second, of all replicas
  std::string state = "ok";
};
using ListedRanges = std::map<RangeId, ListedRange>;

ListedRange& view_of(ListedRanges& views, const proto::RangeDescriptor& descriptor) {
  ListedRange& view = views[descriptor.id];
  if (!view.descriptor.id || proto::is_newer(descriptor.epoch, view.descriptor.epoch)) view.descriptor = descriptor;
  return view;
}

void add(ListedRanges& views, const proto::ReplicaStatus& replica) {
  if (!replica.descriptor.id) return;  // waits for what its range is
  ListedRange& view = view_of(views, replica.descriptor);
  view.requests += static_cast<double>(replica.requests_per_1000s) / 1000;
  if (replica.term >= view.term) view.state = replica.frozen ? "frozen" : state_of(replica.descriptor, replica.health);
  if (replica.leader != replica.replica || replica.term < view.term) return;
  view.leader = node_of(replica.descriptor, replica.replica);
  view.term = replica.term;
  view.rows = replica.rows;
  view.bytes = replica.bytes;
}

Result<ListedRanges> read_map(Session& session) {
  client::MetaClient meta{session.cluster.oracle(), session.scheduler};
  const auto entries = meta.range(proto::range_prefix, prefix_end(proto::range_prefix));
  if (!entries) return std::unexpected(entries.error());
  ListedRanges views;
  for (const auto& entry : entries->entries) {
    const auto info = codec::decode<proto::RangeInfo>(entry.value);
    if (!info) return fail(Code::bad_data, "metadata key " + entry.key + " does not hold what it should");
    ListedRange& view = view_of(views, info->descriptor);
    view.leader = node_of(info->descriptor, info->leader);
  }
  return views;
}

/// False: a node did not answer, which has been said. Nobody asks that of a retired one.
bool ask_all(Session& session, const std::vector<proto::NodeInfo>& nodes, const std::set<NodeId>& retired, ListedRanges& views) {
  bool complete = true;
  const auto answers = keeper::ask_status(session.hands, nodes);
  for (size_t i = 0; i < nodes.size(); ++i) {
    if (answers[i]) {
      for (const auto& replica : answers[i]->replicas) add(views, replica);
    } else if (!retired.contains(nodes[i].node)) {
      session.context.note(nodes[i].address + ": " + to_string(answers[i].error()));
      complete = false;
    }
  }
  return complete;
}

std::optional<NodeId> known(NodeId node) { return node ? std::optional{node} : std::nullopt; }

}  // namespace

Result<void> list(Session& session) {
  auto views = read_map(session);
  if (!views) return std::unexpected(views.error());
  const auto nodes = keeper::read_nodes(session.hands);
  if (!nodes) return std::unexpected(nodes.error());
  const auto retired = status::read_retired_nodes(session.hands.meta());
  if (!retired) return std::unexpected(retired.error());
  const bool complete = ask_all(session, *nodes, *retired, *views);

  const auto standing = Standing::look(session);
  if (!standing) return std::unexpected(standing.error());

  std::vector<const ListedRange*> sorted;
  for (const auto& [id, view] : *views) sorted.push_back(&view);
  std::ranges::sort(sorted, {}, [](const ListedRange* view) { return view->descriptor.span.start; });
  auto& out = session.context.out();
  out.columns({"id", "table", "start", "end", "replicas", "leader", "epoch", "size", "rows", "requests/s", "state", "place"});
  for (const ListedRange* view : sorted) {
    const auto& range = view->descriptor;
    if (!session.schemas.is_selected(range.span)) continue;
    const auto start = session.schemas.name_of(range.span.start);
    out.row(range.id, start.table, start.literals, session.schemas.end_of(range.span), nodes_of(range), known(view->leader),
            fmt::format("{}.{}", range.epoch.conf, range.epoch.split), view->bytes, view->rows, view->requests,
            view->state, standing->of(range));
  }
  if (!complete) return fail(Code::unavailable, "not every node answered", "see the lines above");
  return {};
}

Result<void> where(Session& session, const WhereOptions& options) {
  const auto target = Target::find(session, options.table);
  if (!target) return std::unexpected(target.error());
  const auto key = target->key(options.key);
  if (!key) return std::unexpected(key.error());
  auto& ranges = session.cluster.ranges();
  const auto loaded = client::await<void>(session.scheduler, [&](client::Done<void> done) { ranges.load(std::move(done)); });
  if (!loaded) return std::unexpected(loaded.error());
  const auto* route = ranges.map().find(*key);
  if (route == nullptr) return fail(Code::unavailable, "no range holds the key", "start nodes: they form the first range");
  const auto& range = route->descriptor;
  const NodeId leader = node_of(range, route->leader);
  const std::string* address = ranges.map().address(leader);
  auto& out = session.context.out();
  out.columns({"id", "start", "end", "replicas", "leader", "address", "epoch", "key"});
  const auto start = session.schemas.name_of(range.span.start);
  out.row(range.id, start.table + (start.literals.empty() ? "" : " " + start.literals), session.schemas.end_of(range.span),
          nodes_of(range), known(leader), address != nullptr ? *address : std::string{},
          fmt::format("{}.{}", range.epoch.conf, range.epoch.split), to_hex(*key));
  return {};
}

}  // namespace ddb::split
