#include "policy/cluster_snapshot.hpp"

#include <algorithm>

#include "base/rule.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"
#include "proto/neighbours.hpp"
#include "proto/replicas.hpp"

namespace ddb::policy {

namespace {

constexpr uint64_t replicas_many = 5000;
constexpr uint64_t mark_bytes = 64 << 20;  // a store with less free space is full (A7)
constexpr uint64_t ranges_to_spare = 16;
constexpr double weight_of_none = 1.0 / 16;  // even an empty range costs a log and upkeep

bool knows_more(const RangeView& known, const proto::RangeFigures& other) {
  const auto& a = known.range.epoch;
  const auto& b = other.descriptor.epoch;
  return std::pair{a.split, a.conf} > std::pair{b.split, b.conf};
}

void subtract(proto::LoadStep& from, const proto::LoadStep& what) {
  const auto less = [](uint64_t& all, uint64_t part) { all -= std::min(all, part); };
  less(from.requests, what.requests);
  less(from.rows, what.rows);
  less(from.bytes_in, what.bytes_in);
  less(from.bytes_out, what.bytes_out);
  less(from.core_us, what.core_us);
  less(from.past, what.past);
}

/// U10. Ignores a replica with another epoch, whose figures may cover other keys.
void add_reads(RangeView& view, const proto::RangeFigures& said, const Thresholds& limits) {
  if (said.descriptor.epoch != view.range.epoch || said.steps.size() < steps_to_split) return;
  const std::vector<proto::LoadStep> minute{said.steps.begin(), said.steps.begin() + steps_to_split};
  uint64_t requests = 0, past = 0;
  for (const auto& step : minute) {
    requests += step.requests;
    past += step.past;
  }
  if (requests == 0) return;
  view.past += mean_load(minute, limits).most() * static_cast<double>(past) / static_cast<double>(requests);
  const auto asked = [](const proto::RangeFigures& one) { return one.steps.front().requests; };
  if (view.busiest == nullptr || asked(said) > asked(*view.busiest)) view.busiest = &said;
}

/// U2: a store's totals account for the ranges that it does not report individually.
void sum_up(NodeView& node, const proto::FiguresReply& said, const Thresholds& limits, uint64_t range_bytes) {
  std::vector<proto::LoadStep> rest{
      said.steps.begin(), said.steps.begin() + static_cast<std::ptrdiff_t>(std::min(said.steps.size(), steps_to_split))};
  for (const auto& range : said.ranges) {
    if (range.leader != range.replica) continue;
    for (size_t i = 0; i < std::min(rest.size(), range.steps.size()); ++i) subtract(rest[i], range.steps[i]);
  }
  node.unlisted = mean_load(rest, limits);
  node.load += node.unlisted;
  node.leaders = said.leaders;
  node.unmeasured = said.unmeasured;
  node.weight =
      weight_of_none * static_cast<double>(said.replicas) + static_cast<double>(said.bytes) / static_cast<double>(range_bytes);
}

/// SK14. A link to a node that is down, or has more bad links, is no fault of this one.
void note_health(NodeView& node, const proto::Vitals& vitals, const Figures& figures) {
  if (!DDB_KEEPS("SK14")) return;
  const auto is_cut = [&](const proto::BadLink& link) {
    const auto peer = std::ranges::find(figures.said, link.store, &proto::FiguresReply::store);
    return link.is_cut && peer != figures.said.end() && peer->vitals.bad_links.size() <= vitals.bad_links.size();
  };
  node.store.slow = vitals.is_slow();
  node.store.unfit = vitals.ailment != proto::Ailment::none || std::ranges::any_of(vitals.bad_links, is_cut);
  if (vitals.is_slow()) node.slow = std::chrono::milliseconds{vitals.ailing_ms};
}

/// Drops ranges that were merged away, but are still reported by a store that was offline.
void drop_absorbed(std::vector<RangeView>& ranges) {
  std::map<Bytes, const RangeView*> led;
  for (const RangeView& view : ranges) {
    if (view.leader) led[view.range.span.start] = &view;
  }
  std::set<RangeId> gone;
  for (const RangeView& view : ranges) {
    if (view.leader) continue;
    const auto next = led.upper_bound(view.range.span.start);
    if (next != led.begin() && codec::contains(std::prev(next)->second->range.span, view.range.span.start))
      gone.insert(view.range.id);
  }
  std::erase_if(ranges, [&](const RangeView& view) { return gone.contains(view.range.id); });
}

}  // namespace

bool is_cramped(const proto::FiguresReply& said, uint64_t range_bytes) {
  return said.full ||
         (said.disk_size != 0 && said.disk_free < mark_bytes + std::min(said.disk_size / 10, ranges_to_spare * range_bytes));
}

NodeId RangeView::led_by() const {
  const auto* replica = leader ? proto::find_replica(range, leader) : nullptr;
  return replica == nullptr ? NodeId{} : replica->node;
}

bool RangeView::has(NodeId node) const {
  return std::ranges::find(range.replicas, node, &proto::ReplicaInfo::node) != range.replicas.end();
}

uint64_t full_size(const Figures& figures, const Thresholds& limits) {
  uint64_t most = 0, bytes = limits.split_bytes;
  for (const auto& said : figures.said) most = std::max(most, said.replicas);
  for (; most > replicas_many; most /= 2) bytes *= 2;
  return bytes;
}

ClusterSnapshot::ClusterSnapshot(const Figures& figures, const Thresholds& limits, std::map<RangeId, KnownLoad>& known)
    : range_bytes{full_size(figures, limits)} {
  for (const auto& info : figures.nodes) {
    NodeView& node = nodes[info.node];
    node.store.place = {info.store, info.node};
    node.store.draining = figures.drained.contains(info.node);
    node.region = region_of(info.locality);
    node.store.locality = info.locality;
  }
  std::map<RangeId, RangeView> found;
  for (const auto& said : figures.said) {
    const auto node = nodes.find(said.node);
    // Another store may have taken over the address.
    if (node == nodes.end() || node->second.store.place.store != said.store) continue;
    node->second.store.answers = true;
    node->second.store.replicas = said.replicas;
    node->second.store.full = is_cramped(said, range_bytes);
    node->second.store.sheds = said.full;
    note_health(node->second, said.vitals, figures);
    for (const auto& range : said.ranges) {
      if (!range.descriptor.id) continue;  // an uninitialised replica
      RangeView& view = found[range.descriptor.id];
      const bool leads = range.leader && range.leader == range.replica;
      if (view.range.id && knows_more(view, range)) continue;
      const bool newer = view.range.epoch != range.descriptor.epoch;
      if (newer || view.range.id != range.descriptor.id) view = {};
      view.range = range.descriptor;
      if (!leads) continue;
      // If two replicas claim to lead, one is stale. Trust neither.
      const bool contested = view.figures != nullptr || view.busy;
      view.busy = contested;
      view.leader = contested ? ReplicaId{} : range.replica;
      view.figures = contested ? nullptr : &range;
    }
  }
  for (const auto& said : figures.said) {
    for (const auto& range : said.ranges) {
      if (const auto view = found.find(range.descriptor.id); view != found.end()) add_reads(view->second, range, limits);
    }
  }
  for (auto& [id, view] : found) {
    if (view.figures != nullptr) {
      view.weight = weight_of_none + static_cast<double>(view.figures->bytes) / static_cast<double>(range_bytes);
      if (view.figures->steps.size() >= steps_to_split) known[id].add(mean_load(view.figures->steps, limits));
    }
    if (const auto load = known.find(id); load != known.end()) view.load = load->second.mean();
    ranges.push_back(std::move(view));
  }
  drop_absorbed(ranges);
  std::ranges::sort(ranges, {}, [](const RangeView& view) { return std::pair{BytesView{view.range.span.start}, view.range.id}; });
  for (const RangeView& view : ranges) {
    index_[view.range.id] = index_.size();
    for (const auto& replica : view.range.replicas) {
      if (const auto node = nodes.find(replica.node); node != nodes.end()) node->second.weight += view.weight;
    }
    const auto leader = nodes.find(view.led_by());
    if (leader == nodes.end()) continue;
    ++leader->second.leaders;
    if (view.load) leader->second.load += *view.load;
  }
  for (const auto& said : figures.said) {
    const auto node = nodes.find(said.node);
    if (node == nodes.end() || !node->second.store.answers || said.ranges.size() >= said.replicas) continue;
    whole = false;
    sum_up(node->second, said, limits, range_bytes);
  }
}

RangeView* ClusterSnapshot::find(RangeId range) {
  const auto found = index_.find(range);
  return found == index_.end() ? nullptr : &ranges[found->second];
}

uint64_t ClusterSnapshot::count_living(const proto::RangeDescriptor& range) const {
  return static_cast<uint64_t>(std::ranges::count_if(range.replicas, [&](const proto::ReplicaInfo& replica) {
    const auto node = nodes.find(replica.node);
    return replica.role != proto::ReplicaRole::learner && node != nodes.end() && node->second.store.answers;
  }));
}

std::vector<StoreState> ClusterSnapshot::stores() const {
  std::vector<StoreState> out;
  for (const auto& [id, node] : nodes) out.push_back(node.store);
  return out;
}

}  // namespace ddb::policy
