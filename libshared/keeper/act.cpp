#include "keeper/act.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>

#include "base/overloaded.hpp"
#include "keeper/driver.hpp"
#include "keeper/merge.hpp"
#include "keeper/rules.hpp"
#include "keeper/splitter.hpp"

namespace ddb::keeper {

namespace {

constexpr Duration patience_to_copy = std::chrono::minutes{10};
constexpr Duration target_silence_max = std::chrono::minutes{1};  // a copy that waits keeps others from its sender
constexpr Duration patience_to_lead = std::chrono::seconds{10};

std::unexpected<Error> changed(RangeId range) {
  return fail(Code::conflict, fmt::format("range {} has changed meanwhile", range.value));
}

/// A range that a split has made, as this action has left it.
struct Piece {
  RangeId id;
  proto::Epoch epoch;
  std::vector<proto::ReplicaInfo> replicas{};
};

class Act {
 public:
  Act(Cluster& cluster, Survey& survey, const policy::Decision& decision)
      : cluster_{cluster}, survey_{survey}, range_{decision.range}, epoch_{decision.epoch} {}

  /// The middle first, then the middles of both halves: so every split halves what there is, and estimates of sizes stay good.
  Result<void> split(const policy::SplitAction& action, const std::vector<Bytes>& keys) {
    Splitter splitter{cluster_};
    auto next = splitter.take_ids(keys.size());
    if (!next) return std::unexpected(next.error());
    std::map<Bytes, Piece> pieces{{Bytes{}, {range_, epoch_}}};  // by their first keys
    for (const Bytes& key : in_halves(keys)) {
      Piece& left = std::prev(pieces.upper_bound(key))->second;
      const auto done = splitter.at(key, *next, left.epoch);
      if (!done) return std::unexpected(done.error());
      if (!done->existed) {
        left.epoch = done->range.epoch;  // D1: both halves' own
        left.replicas = done->range.replicas;
        pieces[key] = {done->range.id, left.epoch, left.replicas};
      }
      *next = next->next();
    }
    hand_over(pieces.rbegin()->second, action.last_led_by);
    return action.parts.empty() ? Result<void>{} : scatter(action, pieces);
  }

  Result<void> lead(RangeId range, ReplicaId replica, const proto::Epoch& epoch) {
    const auto led = Driver{cluster_, survey_, patience_to_lead}.lead(range, replica, epoch);
    return led ? Result<void>{} : std::unexpected(led.error());
  }

  Result<void> move(const policy::MoveAction& action) {
    const auto moved = drive(range_, [&](const policy::RangeState& state, const Survey& seen) -> Result<policy::ReplicaGoal> {
      if (state.range.epoch != epoch_) return changed(range_);
      for (const auto& store : seen.stores()) {  // a drain that began since the plan would miss this replica
        if (store.place == action.to && store.draining) return std::unexpected(policy::refusal(store));
      }
      policy::ReplicaGoal goal{{action.to}, {action.from.store}, {}};
      for (const auto& replica : state.range.replicas) {
        const bool stays = std::ranges::find(action.readers, replica.store) != action.readers.end();
        if (stays && replica.store != action.to.store) goal.readers.push_back({replica.store, replica.node});
      }
      return goal;
    });
    return moved ? Result<void>{} : std::unexpected(moved.error());
  }

  Result<void> set_readers(const policy::ReadersAction& action) {
    const auto set = drive(range_, [&](const policy::RangeState& state, const Survey&) -> Result<policy::ReplicaGoal> {
      if (state.range.epoch != epoch_) return changed(range_);
      return policy::ReplicaGoal{{}, {}, action.places};
    });
    return set ? Result<void>{} : std::unexpected(set.error());
  }

  Result<void> place(const policy::PlaceAction& action) {
    if (action.ahead_ms) {
      if (auto looked = survey_.look({range_}); !looked) return looked;
      const auto state = survey_.range(range_);
      if (!state) return std::unexpected(state.error());
      return state->range.epoch == epoch_ ? set_ahead(cluster_, state->range, *action.ahead_ms) : changed(range_);
    }
    const auto placed = drive(range_, [&](const policy::RangeState& state, const Survey&) -> Result<policy::ReplicaGoal> {
      if (state.range.epoch != epoch_) return changed(range_);
      if (action.by_rule) return action.goal;
      // U15: choosing the number that a range already has does not change its epoch.
      const auto counts = read_replica_counts(cluster_);
      if (!counts) return std::unexpected(counts.error());
      if (counts->highest(state.range.span, action.voters) != action.voters) return changed(range_);
      return action.goal;
    });
    return placed ? Result<void>{} : std::unexpected(placed.error());
  }

  Result<void> merge(const policy::MergeAction& action) {
    if (auto same = check(action.right, action.right_epoch); !same) return same;
    const auto merged = merge_with_next(cluster_, range_, action.key);
    return merged ? Result<void>{} : std::unexpected(merged.error());
  }

  Result<void> check() { return check(range_, epoch_); }

 private:
  Result<policy::RangeState> drive(RangeId range, const Driver::Choose& choose) {
    Driver driver{cluster_, survey_, patience_to_copy};
    driver.limit_silence(target_silence_max);
    return driver.drive(range, choose);
  }

  /// GR3. Leaders move first, because they do most of the work.
  Result<void> scatter(const policy::SplitAction& action, std::map<Bytes, Piece>& pieces) {
    for (const bool leaders : {true, false}) {
      for (auto& [start, piece] : pieces) {
        // find_cuts() may have dropped or shortened some of the action's keys.
        const auto key = static_cast<size_t>(std::ranges::lower_bound(action.keys, start) - action.keys.begin());
        const policy::SplitPart& part = action.parts.at(start.empty() ? 0 : key + 1);
        for (const policy::Change& change : part.moves) {
          if ((change.to == part.leader) != leaders) continue;
          if (auto moved = move_piece(piece, change); !moved) return moved;
        }
        hand_over(piece, part.leader);
      }
    }
    return {};
  }

  Result<void> move_piece(Piece& piece, const policy::Change& change) {
    const auto moved = drive(piece.id, [&](const policy::RangeState& state, const Survey& seen) -> Result<policy::ReplicaGoal> {
      if (state.range.epoch != piece.epoch) return changed(piece.id);
      for (const auto& store : seen.stores()) {  // the plan may be minutes old
        if (store.place == change.to && !policy::takes_replicas(store)) return std::unexpected(policy::refusal(store));
      }
      return policy::ReplicaGoal{{change.to}, {change.from.store}, {}};
    });
    if (!moved) return std::unexpected(moved.error());
    piece = {piece.id, moved->range.epoch, moved->range.replicas};
    return {};
  }

  /// Ignores a failure: the piece serves either way.
  void hand_over(const Piece& piece, const policy::Place& to) {
    const auto heir = std::ranges::find(piece.replicas, to.store, &proto::ReplicaInfo::store);
    if (heir != piece.replicas.end()) (void)lead(piece.id, heir->id, piece.epoch);
  }

  Result<void> check(RangeId range, const proto::Epoch& epoch) {
    if (auto looked = survey_.look({range}); !looked) return looked;
    const auto state = survey_.range(range);
    if (!state) return std::unexpected(state.error());
    if (state->range.epoch != epoch) return changed(range);
    return {};
  }

  Cluster& cluster_;
  Survey& survey_;
  const RangeId range_;
  const proto::Epoch epoch_;
};

}  // namespace

Result<void> act(Cluster& cluster, Survey& survey, const policy::Decision& decision, const std::vector<Bytes>& cuts) {
  Act it{cluster, survey, decision};
  // The driver of a copy compares the epoch at its own first look.
  if (auto same = decision.copy.nodes.empty() ? it.check() : Result<void>{}; !same) return same;
  return std::visit(
      Overloaded{[](const std::monostate&) { return Result<void>{}; },
                 [&](const policy::SplitAction& split) { return it.split(split, cuts); },
                 [&](const policy::LeadAction& lead) { return it.lead(decision.range, lead.replica, decision.epoch); },
                 [&](const policy::MoveAction& move) { return it.move(move); },
                 [&](const policy::ReadersAction& readers) { return it.set_readers(readers); },
                 [&](const policy::PlaceAction& place) { return it.place(place); },
                 [&](const policy::BorderAction& border) { return it.split({}, border.keys); },
                 [&](const policy::MergeAction& merge) { return it.merge(merge); }},
      decision.action);
}

}  // namespace ddb::keeper
