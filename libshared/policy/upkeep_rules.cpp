// Ranges that are not where a rule wants them (Y2, Y4).
#include <fmt/format.h>

#include <algorithm>

#include "policy/round.hpp"
#include "proto/cached_ranges.hpp"
#include "proto/replicas.hpp"

namespace ddb::policy {

namespace {

std::string text_of_places(const PlaceRule& rule) {
  std::string text;
  for (const auto& [region, voters] : quotas_of(rule))
    text += fmt::format("{}{} in {}", text.empty() ? "" : ", ", voters, region);
  for (const std::string& region : rule.readers) text += ", a reader in " + region;
  return text;
}

/// E1, once the replicas stand where the rule wants them. False: that is as it should be.
bool follow_ahead(Round& round, RangeView& range, bool global) {
  const uint32_t wanted = global ? global_ahead_ms : 0;
  if (range.figures == nullptr || range.figures->ahead_ms == wanted) return false;
  if (round.is_free(Job::place, range))
    round.act(Job::place, range,
              global ? "its rule has all replicas tell the present" : "its rule has only the leader tell the present",
              PlaceAction{{}, {}, wanted});
  return true;
}

/// False: the range is cached if and only if its rule says so.
bool follow_cached(Round& round, RangeView& range) {
  const bool wanted = !round.places.at(range.range.span.start).cached_by.empty();
  if (range.figures == nullptr || (range.figures->ahead_ms == proto::cached_ahead_ms) == wanted) return false;
  if (round.is_free(Job::place, range))
    round.act(Job::place, range, wanted ? "its rule lets gateways cache its rows" : "no rule lets gateways cache its rows",
              PlaceAction{{}, {}, wanted ? proto::cached_ahead_ms : 0});
  return true;
}

/// E4: reads go to the leader while something is written, and each write goes to the farthest replica and back.
std::string text_of_ahead(const proto::RangeFigures& figures) {
  constexpr uint32_t worth_it = 900;
  const uint32_t closed = 1000 - std::min<uint32_t>(figures.ahead_per_1000, 1000);
  const std::string share =
      fmt::format("{}.{} % of the time only its leader told the present, for something was written", closed / 10, closed % 10);
  if (figures.ahead_per_1000 >= worth_it) return "no: it stands as its rule says; " + share;
  return share + ": a rule with --region, and --readers for the past, would serve it better than --global";
}

void follow(Round& round, RangeView& range, const PlaceRule& rule, const std::vector<StoreState>& stores) {
  const RangeState state{range.range, range.leader, {}, {}};
  auto goal = arrange(state, rule, stores);
  if (!goal) return round.tell(Job::place, range, fmt::format("it stays: {}: {}", goal.error().message, goal.error().hint));
  if (!changes(state, *goal)) {
    const auto* heir = find_heir(state, rule, stores);
    if (heir == nullptr) {
      if (!rule.cached && follow_ahead(round, range, rule.global)) return;
      if (rule.global && round.is_asked(range) && range.figures != nullptr)
        return round.tell(Job::place, range, text_of_ahead(*range.figures));
      return round.explain(Job::place, range, "no: it stands as its rule says");
    }
    if (round.is_free(Job::place, range))
      round.act(Job::place, range, "its rule has it led in " + region_of(round.snapshot.nodes.at(heir->node).store.locality),
                LeadAction{heir->id, heir->node});
    return;
  }
  keep_readers(round, range, *goal);
  if (!can_copy_all(round, range, *goal)) {
    round.postpone(Job::place, range);
  } else if (round.is_free(Job::place, range)) {
    round.act(Job::place, range, "its rule wants " + text_of_places(rule), PlaceAction{rule.replicas, *std::move(goal)});
  }
}

}  // namespace

void keep_readers(const Round& round, const RangeView& range, ReplicaGoal& goal) {
  for (const StoreId store : readers_of(round, range)) {
    const auto* replica = proto::find_replica(range.range, store);
    const auto is_there = [&](const std::vector<Place>& places) { return std::ranges::count(places, store, &Place::store) > 0; };
    if (!is_there(goal.present) && !is_there(goal.readers)) goal.readers.push_back({store, replica->node});
  }
}

bool can_copy_all(Round& round, const RangeView& range, const ReplicaGoal& goal) {
  const auto is_calm = [&](const Place& place) { return range.has(place.node) || round.can_copy(range, place.node); };
  return std::ranges::all_of(goal.present, is_calm) && std::ranges::all_of(goal.readers, is_calm);
}

void follow_rules(Round& round) {
  std::vector<StoreState> stores = round.snapshot.stores();
  for (RangeView& range : round.snapshot.ranges) {
    if (range.busy && !round.is_asked(range)) continue;
    if (auto borders = round.places.borders(range.range.span); !borders.empty()) {
      if (round.is_free(Job::place, range))
        round.act(Job::place, range, "a rule of ddb-split place begins or ends within it", BorderAction{std::move(borders)});
    } else if (follow_cached(round, range)) {
      continue;
    } else if (const auto& area = round.places.at(range.range.span.start); area.rule) {
      follow(round, range, *area.rule, stores);
      if (range.busy) stores = round.snapshot.stores();  // another one may have the fewest replicas now
    } else {
      round.explain(Job::place, range, area.cached_by.empty() ? "no: there is no rule for it" : "no: gateways cache its rows");
    }
  }
}

}  // namespace ddb::policy
