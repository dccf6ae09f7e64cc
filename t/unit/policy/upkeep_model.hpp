// A cluster on paper: nodes, ranges, and keys that are asked for, whose figures the upkeep of ranges gets and whose ranges it changes.
#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <set>
#include <span>

#include "env/span.hpp"
#include "policy/upkeep.hpp"
#include "proto/neighbours.hpp"
#include "proto/replicas.hpp"

namespace ddb::test {

using namespace policy;

struct ModelCluster {
  struct Key {
    Bytes name;
    double rate = 0;  // requests a second
    uint64_t bytes = 1000;
    bool exists = true;
    bool past = false;  // as it was: all replicas answer
  };
  struct Range {
    proto::RangeDescriptor descriptor;
    ReplicaId leader{1};
    std::vector<proto::LoadStep> steps{};
    std::vector<proto::LoadStep> reads{};  // of each other replica
    uint64_t inserted = 0, appended = 0;
    uint32_t ahead_ms = 0, ahead_per_1000 = 0;
  };

  explicit ModelCluster(uint64_t nodes, uint64_t replicas = 3) {
    for (uint64_t i = 1; i <= nodes; ++i) add_node();
    Range first{{RangeId{1}, {}, {}, {}, ReplicaId{1}}};
    for (uint64_t i = 1; i <= replicas; ++i) first.descriptor.replicas.push_back(new_replica(first, i));
    ranges.push_back(first);
    limits.replicas = static_cast<uint32_t>(replicas);
  }

  void add_node() {
    const uint64_t id = nodes.size() + 1;
    nodes.push_back({NodeId{id}, StoreId{100 + id}, {}, {}, {}});
  }

  static proto::ReplicaInfo new_replica(Range& range, uint64_t node) {
    auto& next = range.descriptor.next_replica;
    return {std::exchange(next, next.next()), StoreId{100 + node}, NodeId{node}, proto::ReplicaRole::voter};
  }

  /// Keys "00000" and up, each asked for `rate` times a second.
  void add_keys(size_t count, double rate, uint64_t bytes = 1000) {
    for (size_t i = 0; i < count; ++i) {
      std::string name = std::to_string(keys.size());
      keys.push_back({std::string(5 - name.size(), '0') + name, rate, bytes});
    }
  }

  double random() {  // in [0, 1), the same in every run
    seed = seed * 6364136223846793005ULL + 1442695040888963407ULL;
    return static_cast<double>(seed >> 11) / 9007199254740992.0;
  }

  bool is_up(NodeId node) const { return !down.contains(node); }

  std::span<const Key> keys_of(const Range& range) const {
    const auto at = [&](const Bytes& key) { return std::ranges::lower_bound(keys, key, {}, &Key::name); };
    const Bytes &start = range.descriptor.span.start, &end = range.descriptor.span.end;
    return {at(start), end.empty() ? keys.end() : at(end)};
  }

  proto::RangeFigures figures_of(const Range& range) {
    const auto inside = keys_of(range);
    proto::RangeFigures out{range.descriptor, range.leader, range.leader, 0, 0, range.steps, {}, range.inserted, range.appended};
    out.ahead_ms = range.ahead_ms;
    out.ahead_per_1000 = range.ahead_per_1000;
    std::vector<double> rates{0};
    for (const Key& key : inside) {
      out.rows += key.exists;
      out.bytes += key.exists ? key.bytes : 0;
      rates.push_back(rates.back() + key.rate);
    }
    for (int i = 0; i < 200 && rates.back() > static_cast<double>(limits.split_requests) / 4; ++i) {
      const auto drawn = std::ranges::upper_bound(rates, random() * rates.back()) - rates.begin() - 1;
      const Bytes& name = inside[static_cast<size_t>(drawn)].name;
      out.sample.push_back({name, name, name, false});
    }
    if (adjust) adjust(out);
    return out;
  }

  Figures figures() {
    Figures out{nodes, drained, {}};
    for (const auto& node : nodes) {
      if (!is_up(node.node)) continue;
      proto::FiguresReply reply;
      reply.node = node.node;
      reply.store = node.store;
      reply.full = full.contains(node.node);
      reply.vitals = vitals[node.node];
      for (const Range& range : ranges) {
        const auto* replica = proto::find_replica(range.descriptor, node.store);
        if (replica == nullptr) continue;
        ++reply.replicas;
        if (replica->id == range.leader) reply.ranges.push_back(figures_of(range));
        else reply.ranges.push_back({range.descriptor, replica->id, range.leader, 0, 0, range.reads, {}, 0, 0});
      }
      out.said.push_back(std::move(reply));
    }
    return out;
  }

  /// Ten seconds.
  void pass() {
    now = Timestamp::of(now.millis() + 10'000, 0);
    for (Range& range : ranges) {
      elect(range);
      double rate = 0, past = 0;
      for (const Key& key : keys_of(range)) (key.past ? past : rate) += key.rate;
      past /= static_cast<double>(range.descriptor.replicas.size());
      rate += past;
      const double factor = noise == 1 ? 1 : std::pow(noise, 2 * random() - 1);
      const auto requests = static_cast<uint64_t>(rate * 10 * factor);
      const auto old = static_cast<uint64_t>(past * 10 * factor);
      range.steps.insert(range.steps.begin(), {requests, requests, 100 * requests, 100 * requests, 50 * requests, old});
      range.reads.insert(range.reads.begin(), {old, old, 100 * old, 100 * old, 50 * old, old});
      for (auto* steps : {&range.steps, &range.reads}) {
        if (steps->size() > 30) steps->pop_back();
      }
    }
  }

  void elect(Range& range) {
    const auto* leader = proto::find_replica(range.descriptor, range.leader);
    if (leader != nullptr && is_up(leader->node)) return;
    for (const auto& replica : range.descriptor.replicas) {
      if (!is_up(replica.node)) continue;
      range.leader = replica.id;
      range.steps.clear();
      return;
    }
  }

  Range& find(RangeId id) {
    const auto found = std::ranges::find(ranges, id, [](const Range& range) { return range.descriptor.id; });
    REQUIRE(found != ranges.end());
    return *found;
  }

  void split(RangeId id, const Bytes& key, Upkeep& upkeep) {
    Range& left = find(id);
    Range right = left;
    right.descriptor.span.start = key;
    const auto has_row = [](const auto& found) { return std::ranges::any_of(found, &Key::exists); };
    Range whole = left;
    left.descriptor.span.end = key;
    if (!has_row(keys_of(left)) || !has_row(keys_of(right))) {
      left = whole;
      return;
    }
    ++cuts;
    right.descriptor.id = RangeId{++last_range};
    ++left.descriptor.epoch.split;
    right.descriptor.epoch = left.descriptor.epoch;
    left.steps.clear();
    right.steps.clear();
    ranges.push_back(right);
    upkeep.cut({key}, now);
  }

  /// Also where there are no rows.
  void cut(RangeId id, const Bytes& key) {
    Range right = find(id);
    right.descriptor.id = RangeId{++last_range};
    right.descriptor.span.start = key;
    right.descriptor.epoch.split = ++find(id).descriptor.epoch.split;
    find(id).descriptor.span.end = key;
    right.steps.clear();
    find(id).steps.clear();
    ranges.push_back(right);
  }

  void put(Range& range, const ReplicaGoal& goal) {
    auto& replicas = range.descriptor.replicas;
    for (const auto* places : {&goal.present, &goal.readers}) {
      for (const Place& place : *places) REQUIRE(std::ranges::count(goal.absent, place.store) == 0);
    }
    const auto add = [&](const Place& place, proto::ReplicaRole role) {
      REQUIRE(is_up(place.node));
      std::erase_if(replicas, [&](const auto& replica) { return replica.store == place.store; });
      replicas.push_back(new_replica(range, place.node.value));
      replicas.back().role = role;
    };
    std::erase_if(replicas, [&](const auto& replica) {
      return replica.role == proto::ReplicaRole::learner && std::ranges::count(goal.readers, replica.store, &Place::store) == 0;
    });
    for (const Place& place : goal.present) add(place, proto::ReplicaRole::voter);
    for (const Place& place : goal.readers) {
      if (proto::find_replica(range.descriptor, place.store) == nullptr) add(place, proto::ReplicaRole::learner);
    }
    std::erase_if(replicas, [&](const auto& replica) { return std::ranges::count(goal.absent, replica.store) > 0; });
    if (proto::find_replica(range.descriptor, range.leader) == nullptr) {
      const auto heir = std::ranges::find(replicas, proto::ReplicaRole::voter, &proto::ReplicaInfo::role);
      REQUIRE(heir != replicas.end());
      range.leader = heir->id;
    }
    ++range.descriptor.epoch.conf;
    range.steps.clear();
  }

  void scatter(const SplitAction& action) {
    for (size_t i = 0; i < action.parts.size(); ++i) {
      for (Range& range : ranges) {
        if (range.descriptor.span.start != (i == 0 ? action.span.start : action.keys[i - 1])) continue;
        for (const Change& move : action.parts[i].moves) {
          REQUIRE(proto::find_replica(range.descriptor, move.from.store) != nullptr);
          REQUIRE(proto::find_replica(range.descriptor, move.to.store) == nullptr);
          put(range, {{move.to}, {move.from.store}});
        }
        range.leader = proto::find_replica(range.descriptor, action.parts[i].leader.store)->id;
      }
    }
  }

  void take(const Decision& decision, Upkeep& upkeep) {
    log.push_back(std::string{name_of(decision.job)} + " " + std::to_string(decision.range.value) + ": " + decision.reason);
    const RangeId id = decision.range;
    if (const auto* split_at = std::get_if<SplitAction>(&decision.action)) {
      std::vector<Bytes> at = split_at->keys;
      const auto inside = keys_of(find(id));
      for (uint32_t i = split_at->stride; i < split_at->pieces; i += split_at->stride)
        at.push_back(inside[inside.size() * i / split_at->pieces].name);
      std::ranges::sort(at, std::greater{});
      const uint64_t before = last_range;
      for (const Bytes& key : at) split(id, key, upkeep);
      if (split_at->last_led_by.node && last_range > before)
        find(RangeId{before + 1}).leader =
            proto::find_replica(find(RangeId{before + 1}).descriptor, split_at->last_led_by.store)->id;
      scatter(*split_at);
    } else if (const auto* lead = std::get_if<LeadAction>(&decision.action)) {
      find(id).leader = lead->replica;
      find(id).steps.clear();
    } else if (const auto* move = std::get_if<MoveAction>(&decision.action)) {
      Range& range = find(id);
      REQUIRE(is_up(move->to.node));
      REQUIRE(proto::find_replica(range.descriptor, move->to.store) == nullptr);
      const auto added = new_replica(range, move->to.node.value);
      const auto* gone = proto::find_replica(range.descriptor, move->from.store);
      REQUIRE(gone != nullptr);
      if (gone->id == range.leader) range.leader = added.id;
      std::erase_if(range.descriptor.replicas, [&](const auto& replica) { return replica.store == move->from.store; });
      range.descriptor.replicas.push_back(added);
      ++range.descriptor.epoch.conf;
      range.steps.clear();
    } else if (const auto* readers = std::get_if<ReadersAction>(&decision.action)) {
      Range& range = find(id);
      const auto wanted = [&](const proto::ReplicaInfo& replica) {
        return replica.role == proto::ReplicaRole::voter ||
               std::ranges::find(readers->places, replica.store, &Place::store) != readers->places.end();
      };
      std::erase_if(range.descriptor.replicas, [&](const auto& replica) { return !wanted(replica); });
      for (const Place& place : readers->places) {
        if (proto::find_replica(range.descriptor, place.store) != nullptr) continue;
        range.descriptor.replicas.push_back(new_replica(range, place.node.value));
        range.descriptor.replicas.back().role = proto::ReplicaRole::learner;
      }
      ++range.descriptor.epoch.conf;
    } else if (const auto* place = std::get_if<PlaceAction>(&decision.action)) {
      if (place->ahead_ms) find(id).ahead_ms = *place->ahead_ms;
      else put(find(id), place->goal);
    } else if (const auto* border = std::get_if<BorderAction>(&decision.action)) {
      for (auto key = border->keys.rbegin(); key != border->keys.rend(); ++key) cut(id, *key);
    } else if (const auto* merge = std::get_if<MergeAction>(&decision.action)) {
      Range& left = find(id);
      REQUIRE(proto::same_places(left.descriptor, find(merge->right).descriptor));
      left.descriptor.span.end = find(merge->right).descriptor.span.end;
      ++left.descriptor.epoch.split;
      left.steps.clear();
      std::erase_if(ranges, [&](const Range& range) { return range.descriptor.id == merge->right; });
    }
    upkeep.end(decision, now);
  }

  /// Returns how much was done.
  size_t round(Upkeep& upkeep) {
    pass();
    size_t done = 0;
    for (const Decision& decision : upkeep.decide(figures(), limits, now)) {
      if (!decision.acts()) continue;
      upkeep.begin(decision);
      take(decision, upkeep);
      ++done;
    }
    return done;
  }

  size_t run(Upkeep& upkeep, Duration length, const std::function<void(Duration)>& meanwhile = {}) {
    size_t done = 0;
    for (Duration time{}; time < length; time += std::chrono::seconds{10}) {
      if (meanwhile) meanwhile(time);
      done += round(upkeep);
    }
    return done;
  }

  uint64_t replicas_on(NodeId node) const {
    return static_cast<uint64_t>(std::ranges::count_if(ranges, [&](const Range& range) {
      return std::ranges::find(range.descriptor.replicas, node, &proto::ReplicaInfo::node) != range.descriptor.replicas.end();
    }));
  }
  double rate_led_by(NodeId node) const {
    double rate = 0;
    for (const Range& range : ranges) {
      if (proto::find_replica(range.descriptor, range.leader)->node != node) continue;
      for (const Key& key : keys_of(range)) rate += key.rate;
    }
    return rate;
  }

  std::vector<proto::NodeInfo> nodes;
  std::vector<Range> ranges;
  std::vector<Key> keys;  // by name
  std::set<NodeId> down, drained, full;
  std::map<NodeId, proto::Vitals> vitals;
  Thresholds limits{.split_bytes = 64 << 20};
  Timestamp now = Timestamp::of(1'000'000'000, 0);
  double noise = 1;                                  // figures are wrong by this factor, up or down
  std::function<void(proto::RangeFigures&)> adjust;  // changes what a leader reports
  uint64_t seed = 1;
  uint64_t last_range = 1;
  size_t cuts = 0;
  std::vector<std::string> log;  // of what was done
};

}  // namespace ddb::test
