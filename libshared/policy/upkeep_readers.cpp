// Ranges that are read more than their replicas should bear, and cannot be cut: more replicas help (U10).
#include <fmt/format.h>

#include <algorithm>

#include "policy/round.hpp"

namespace ddb::policy {

namespace {

constexpr size_t readers_at_once = 2;
constexpr double calm = 0.5;  // of what one replica is to have
constexpr Duration calm_patience = std::chrono::minutes{10};
constexpr Duration needed_precision = std::chrono::minutes{1};

bool is_read_mostly(const proto::RangeFigures& figures) {
  return !figures.steps.empty() && 2 * figures.steps.front().past >= figures.steps.front().requests;
}

/// Of nodes that are gone, full or drained they go.
std::vector<Place> places_of_readers(const Round& round, const RangeView& range) {
  std::vector<Place> places;
  for (const StoreId store : readers_of(round, range)) {
    for (const auto& [id, node] : round.snapshot.nodes) {
      const bool may_be_back = !node.store.answers && node.silent < round.limits.repair_after;
      if (node.store.place.store == store && (may_be_back || takes_replicas(node.store))) places.push_back(node.store.place);
    }
  }
  return places;
}

/// Those that have least to do.
std::vector<Place> idlest_places(Round& round, const RangeView& range, size_t count) {
  std::vector<std::tuple<double, double, Place>> order;
  for (const auto& [id, node] : round.snapshot.nodes) {
    if (takes_replicas(node.store) && !range.has(id) && round.can_copy(range, id))
      order.emplace_back(node.load.most(), node.weight, node.store.place);
  }
  std::ranges::sort(order);
  order.resize(std::min(order.size(), count));
  std::vector<Place> places;
  for (const auto& one : order) places.push_back(std::get<Place>(one));
  return places;
}

void help(Round& round, RangeView& range, const Hot& hot, std::vector<Place> readers) {
  const size_t replicas = range.range.replicas.size(), room = replicas_max - std::min(replicas, replicas_max);
  if (room == 0) return round.explain(Job::readers, range, "it has as many replicas as a range can have");
  const auto more = idlest_places(round, range, std::min(room, readers_at_once));
  if (more.empty()) return round.explain(Job::readers, range, "no other node can take a replica now, which would help reading");
  if (!round.is_free(Job::readers, range)) return;
  readers.insert(readers.end(), more.begin(), more.end());
  round.act(Job::readers, range, hot.excess.text + ", most of them reads of the past: more replicas answer those",
            ReadersAction{std::move(readers)});
}

/// As long as those that would be left could not bear it at their ease, all stay.
void dismiss(Round& round, RangeView& range, Readers& known, std::vector<Place> readers) {
  const size_t fewer = readers.size() - std::min(readers.size(), readers_at_once);
  const size_t voters = range.range.replicas.size() - readers_of(round, range).size();
  if (range.past >= calm * static_cast<double>(voters + fewer)) {
    if (time_since(known.needed, round.now) >= needed_precision) known.needed = round.now;
    return round.explain(Job::readers, range, "no: all its replicas are needed for what is read");
  }
  const Duration left = calm_patience - time_since(known.needed, round.now);
  if (left > Duration{}) {
    if (round.is_asked(range))
      round.tell(Job::readers, range, fmt::format("fewer replicas would do: they go in {}", text_of(left)));
    return;
  }
  if (!round.is_free(Job::readers, range)) return;
  readers.resize(fewer);
  round.act(Job::readers, range, "fewer replicas have been enough for 10 min", ReadersAction{std::move(readers)});
}

}  // namespace

std::vector<StoreId> readers_of(const Round& round, const RangeView& range) {
  std::vector<StoreId> readers;
  const auto& rule = round.places.at(range.range.span.start).rule;
  if (!round.memory.readers.contains(range.range.id) && (!rule || rule->readers.empty())) return readers;
  for (const auto& replica : range.range.replicas) {
    if (replica.role == proto::ReplicaRole::learner) readers.push_back(replica.store);
  }
  return readers;
}

void change_readers(Round& round) {
  for (RangeView& range : round.snapshot.ranges) {
    if (range.busy) continue;
    if (const auto& rule = round.places.at(range.range.span.start).rule; rule && !rule->readers.empty()) {
      round.explain(Job::readers, range, "no: its rule says where it is read");
      continue;
    }
    auto known = round.memory.readers.find(range.range.id);
    // Somebody has taken them away. Figures may be of a moment before they came.
    const bool gone = known != round.memory.readers.end() && readers_of(round, range).empty();
    if (gone && time_since(known->second.needed, round.now) >= needed_precision) {
      round.memory.readers.erase(known);
      known = round.memory.readers.end();
    }
    auto readers = places_of_readers(round, range);
    const auto hot = find_hot(round, range);
    if (known != round.memory.readers.end() && readers.size() < readers_of(round, range).size()) {
      if (round.is_free(Job::readers, range))
        round.act(Job::readers, range, "a node that helped reading is gone, full or drained", ReadersAction{std::move(readers)});
    } else if (hot && hot->cut.keys.empty() && is_read_mostly(*hot->figures)) {
      if (known != round.memory.readers.end()) known->second.needed = round.now;
      help(round, range, *hot, std::move(readers));
    } else if (known != round.memory.readers.end()) {
      dismiss(round, range, known->second, std::move(readers));
    } else {
      round.explain(Job::readers, range, "no: more replicas help only where reads of the past are too much for those it has");
    }
  }
}

}  // namespace ddb::policy
