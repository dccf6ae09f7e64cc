#include "txn/range_map.hpp"

#include <algorithm>
#include <iterator>

#include "codec/group_key.hpp"
#include "env/span.hpp"

namespace ddb::txn {

namespace {

/// An empty end lies above every key.
bool end_below(const Bytes& a, const Bytes& b) { return !a.empty() && (b.empty() || a < b); }

/// S3: the right half of a split is led, most likely, from where the left is.
ReplicaId heir(const RangeMap::Route& parent, const proto::RangeDescriptor& child) {
  const auto& replicas = parent.descriptor.replicas;
  const auto leader = std::ranges::find(replicas, parent.leader, &proto::ReplicaInfo::id);
  if (leader == replicas.end()) return {};
  const auto same = std::ranges::find(child.replicas, leader->store, &proto::ReplicaInfo::store);
  return same == child.replicas.end() ? ReplicaId{} : same->id;
}

bool older(const proto::Epoch& a, const proto::Epoch& b) { return a.conf < b.conf || a.split < b.split; }

}  // namespace

const RangeMap::Route* RangeMap::find(BytesView key) const {
  auto next = routes_.upper_bound(key);
  if (next == routes_.begin()) return nullptr;
  const Route& route = std::prev(next)->second;
  return codec::contains(route.descriptor.span, key) ? &route : nullptr;
}

env::KeySpan RangeMap::range_of(BytesView key) const {
  env::KeySpan gap;
  const auto next = routes_.upper_bound(key);
  if (next != routes_.end()) gap.end = next->first;
  if (next == routes_.begin()) return gap;
  const env::KeySpan& before = std::prev(next)->second.descriptor.span;
  if (codec::contains(before, key)) return before;
  gap.start = before.end;
  return gap;
}

bool RangeMap::reads_near(BytesView key) const {
  const Route* route = find(key);
  return route != nullptr && route->ahead;
}

const RangeMap::Route* RangeMap::find_below(BytesView end) const {
  auto next = end.empty() ? routes_.end() : routes_.lower_bound(Bytes{end});
  if (next == routes_.begin()) return nullptr;
  const Route& route = std::prev(next)->second;
  const Bytes& range_end = route.descriptor.span.end;
  return end_below(range_end, Bytes{end}) ? nullptr : &route;
}

/// What is known last of a range; null: nothing.
const RangeMap::Route* RangeMap::newest(RangeId range) const {
  const Route* found = nullptr;
  for (auto at = starts_.lower_bound({range, {}}); at != starts_.end() && at->first == range; ++at) {
    const Route& route = routes_.at(at->second);
    if (found == nullptr || older(found->descriptor.epoch, route.descriptor.epoch)) found = &route;
  }
  return found;
}

template <class Change>
void RangeMap::for_each_of(RangeId range, Change change) {
  for (auto at = starts_.lower_bound({range, {}}); at != starts_.end() && at->first == range; ++at) change(routes_.at(at->second));
}

/// Those that have keys of `span`, which is not empty.
std::pair<RangeMap::Routes::iterator, RangeMap::Routes::iterator> RangeMap::within(const env::KeySpan& span) {
  auto first = routes_.upper_bound(span.start);
  if (first != routes_.begin() && overlap(std::prev(first)->second.descriptor.span, span)) --first;
  return {first, span.end.empty() ? routes_.end() : routes_.lower_bound(span.end)};
}

void RangeMap::put(Route route) {
  const Bytes start = route.descriptor.span.start;
  starts_.emplace(route.descriptor.id, start);
  routes_[start] = std::move(route);
}

/// Takes the keys of `span` from whoever has them.
void RangeMap::carve(const env::KeySpan& span) {
  const auto [first, last] = within(span);
  std::vector<Route> left;
  for (auto at = first; at != last; ++at) {
    const Route& route = at->second;
    starts_.erase({route.descriptor.id, at->first});
    for (auto& rest : subtract(route.descriptor.span, span)) {
      left.push_back(route);
      left.back().descriptor.span = std::move(rest);
    }
  }
  routes_.erase(first, last);
  for (auto& route : left) put(std::move(route));
}

/// Wherever nothing newer is known. What it does not cover of older ones stays: their leaders know who came after them.
void RangeMap::admit(const proto::RangeDescriptor& descriptor) {
  if (is_empty(descriptor.span)) return;
  Route route;
  if (const Route* known = newest(descriptor.id)) {
    if (older(descriptor.epoch, known->descriptor.epoch)) return;
    route = *known;
  } else if (const Route* parent = find(descriptor.span.start)) {
    route.leader = heir(*parent, descriptor);
  }
  std::vector<env::KeySpan> pieces{descriptor.span};
  const auto [first, last] = within(descriptor.span);
  for (const auto& [start, other] : std::ranges::subrange{first, last}) {
    if (other.descriptor.id == descriptor.id || other.descriptor.epoch.split < descriptor.epoch.split) continue;
    std::vector<env::KeySpan> rest;
    for (const auto& piece : pieces) std::ranges::move(subtract(piece, other.descriptor.span), std::back_inserter(rest));
    pieces = std::move(rest);
  }
  for (auto& piece : pieces) {
    carve(piece);
    route.descriptor = descriptor;
    route.descriptor.span = std::move(piece);
    put(route);
  }
}

void RangeMap::learn(const proto::RangeInfo& info) {
  admit(info.descriptor);
  for_each_of(info.descriptor.id, [&](Route& route) {
    if (info.term <= route.term) return;
    route.leader = info.leader;
    route.term = info.term;
  });
}

void RangeMap::learn(const proto::NodeInfo& node) {
  addresses_[node.node] = node.address;
  localities_.erase(node.node);
  if (!node.locality.empty()) localities_[node.node] = node.locality;
}

void RangeMap::learn(const proto::Redirect& redirect, RangeId asked) {
  const RangeId range = redirect.descriptors.empty() ? asked : redirect.descriptors.front().id;
  const auto note_leader = [&] {
    if (redirect.leader) for_each_of(range, [&](Route& route) { route.leader = redirect.leader; });
  };
  note_leader();  // halves of it are looked for there
  for (const auto& descriptor : redirect.descriptors) admit(descriptor);
  note_leader();
}

void RangeMap::learn_ahead(RangeId range, bool ahead) {
  for_each_of(range, [&](Route& route) { route.ahead = ahead; });
}

void RangeMap::forget(RangeId range) {
  auto at = starts_.lower_bound({range, {}});
  for (; at != starts_.end() && at->first == range; at = starts_.erase(at)) routes_.erase(at->second);
}

void RangeMap::forget(NodeId node) {
  addresses_.erase(node);
  localities_.erase(node);
}

void RangeMap::clear() {
  routes_.clear();
  starts_.clear();
  addresses_.clear();
  localities_.clear();
}

void RangeMap::suspect(RangeId range, ReplicaId replica) {
  for_each_of(range, [&](Route& route) {
    const auto& replicas = route.descriptor.replicas;
    const auto at = std::ranges::find(replicas, replica, &proto::ReplicaInfo::id);
    if (at != replicas.end()) route.next_guess = static_cast<size_t>(at - replicas.begin()) + 1;
    if (route.leader == replica) route.leader = {};
  });
}

std::vector<proto::ReplicaInfo> RangeMap::targets(const Route& route) {
  auto order = route.descriptor.replicas;
  if (order.empty()) return order;
  std::ranges::rotate(order, order.begin() + static_cast<ptrdiff_t>(route.next_guess % order.size()));
  std::ranges::stable_partition(order, [&](const auto& replica) { return replica.id == route.leader; });
  return order;
}

std::string RangeMap::locality(NodeId node) const {
  const auto found = localities_.find(node);
  return found == localities_.end() ? std::string{} : found->second;
}

const std::string* RangeMap::address(NodeId node) const {
  const auto found = addresses_.find(node);
  return found == addresses_.end() ? nullptr : &found->second;
}

std::vector<RangeMap::Route> RangeMap::routes() const {
  std::vector<Route> all;
  for (const auto& [start, route] : routes_) all.push_back(route);
  return all;
}

}  // namespace ddb::txn
