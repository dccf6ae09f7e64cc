// Neighbours that are small and cold, or written together (U8, U17, U18), or split in vain (GR2).
#include <fmt/format.h>

#include <algorithm>
#include <expected>
#include <string>
#include <vector>

#include "policy/round.hpp"
#include "policy/trials.hpp"
#include "proto/neighbours.hpp"

namespace ddb::policy {

namespace {

// Of a threshold, for both together.
constexpr double share_max = 0.25;
constexpr double tied_share_max = 0.8;

/// Both together, each figure at its highest.
Load peak(const std::vector<proto::LoadStep>& left, const std::vector<proto::LoadStep>& right, const Thresholds& limits) {
  Load most;
  for (size_t i = 0; i < std::min(left.size(), right.size()); ++i) {
    Load both = load_of(left[i], limits);
    both += load_of(right[i], limits);
    most = {std::max(most.requests, both.requests), std::max(most.core, both.core), std::max(most.network, both.network)};
  }
  return most;
}

/// Of a range that would be twice as large within half an hour nobody says that it is small.
bool grows(const proto::RangeFigures& figures) {
  return figures.inserted > 0 && (figures.inserted * 30 > figures.rows || figures.appended * 10 >= figures.inserted * 9);
}

bool all_answer(const Round& round, const RangeView& range) {
  return std::ranges::all_of(range.range.replicas, [&](const auto& replica) {
    const auto node = round.snapshot.nodes.find(replica.node);
    return node != round.snapshot.nodes.end() && node->second.store.answers;
  });
}

bool any_store(const Round& round, const RangeView& range, bool StoreState::* state) {
  return std::ranges::any_of(range.range.replicas, [&](const auto& replica) {
    const auto node = round.snapshot.nodes.find(replica.node);
    return node != round.snapshot.nodes.end() && node->second.store.*state;
  });
}

/// U8.
std::string why_not_quiet(const Round& round, const proto::RangeFigures& a, const proto::RangeFigures& b, size_t steps_min) {
  if (std::min(a.steps.size(), b.steps.size()) < steps_min) return "their figures go back less than 5 min";
  if (const double most = peak(a.steps, b.steps, round.limits).most(); most >= share_max)
    return fmt::format("in the last 5 min they had up to {:.0f} % of what one range is to have, and 25 % is too much",
                       100 * most);
  if ((a.bytes + b.bytes) * 4 >= round.snapshot.range_bytes)
    return fmt::format("they have {}, and a quarter of {} is too much", text_of_bytes(a.bytes + b.bytes),
                       text_of_bytes(round.snapshot.range_bytes));
  return grows(a) || grows(b) ? "rows are being added there" : "";
}

/// A minute's commits that write both.
double joint_commits(const RangeView& one, const RangeView& other) {
  return tying_prepares(one, other) + tying_prepares(other, one);
}

bool are_tied(const RangeView& left, const RangeView& right) { return joint_commits(left, right) > 0; }

/// U18: why one range could not take the place of two tied ones.
std::string why_too_much(const Round& round, const RangeView& left, const RangeView& right) {
  constexpr double requests_per_commit_max = 4;  // above 4.5, U6 would split two equal halves again
  const auto &a = *left.figures, &b = *right.figures;
  if (std::min(a.steps.size(), b.steps.size()) < steps_to_split) return "their figures go back less than a minute";
  if ((a.bytes + b.bytes) * 2 >= round.snapshot.range_bytes)
    return fmt::format("transactions write both, but they have {}, and half of {} is too much", text_of_bytes(a.bytes + b.bytes),
                       text_of_bytes(round.snapshot.range_bytes));
  Load load = peak(a.steps, b.steps, round.limits);
  const double quieter = std::min(requests_of_minute(a.steps), requests_of_minute(b.steps));
  if (quieter <= requests_per_commit_max * joint_commits(left, right) && !has_hot_key(a.sample) && !has_hot_key(b.sample))
    load.requests = 0;
  if (load.most() < tied_share_max) return {};
  return fmt::format("transactions write both, but they had up to {:.0f} % of what one range is to have, and 80 % is too much",
                     100 * load.most());
}

/// Empty: they are to be merged, once they are on the same nodes. `steps_min`: of the figures of each.
std::string why_not(const Round& round, const RangeView& left, const RangeView& right, size_t steps_min = steps_to_merge) {
  if (round.places.border(right.range.span.start) != nullptr) return "a rule of ddb-split place ends between them";
  if (round.wanted(left).voters != round.wanted(right).voters) return "they are to have different numbers of replicas";
  const auto cut = round.memory.cuts.find(right.range.span.start);
  if (cut == round.memory.cuts.end() || cut->second.merged) return "they were split by hand, and stay so";
  const Duration age = time_since(cut->second.made, round.now), hold = hold_of(cut->second.times);
  const bool in_vain = is_taken_back(round.memory, cut->first);
  if (age < hold && !in_vain) return fmt::format("they were split {} ago, and stay so for {}", text_of(age), text_of(hold));
  if (left.figures == nullptr || right.figures == nullptr) return "their leaders do not report their load";
  if (in_vain && left.figures->bytes + right.figures->bytes >= round.snapshot.range_bytes)
    return "their split brought no relief, but they have become too large for one range";
  std::string why = in_vain                 ? ""
                    : are_tied(left, right) ? why_too_much(round, left, right)
                                            : why_not_quiet(round, *left.figures, *right.figures, steps_min);
  if (!why.empty()) return why;
  if (!all_answer(round, left) || !all_answer(round, right)) return "a merge needs all their nodes, and one is silent";
  if (any_store(round, left, &StoreState::sheds)) return "a merge needs all their nodes, and the disk of one is nearly full";
  if (any_store(round, left, &StoreState::slow)) return "a merge needs all their nodes, and one is much slower than others";
  return {};
}

bool has_only_voters(const RangeView& range) {
  return std::ranges::all_of(range.range.replicas, [](const auto& replica) { return replica.role == proto::ReplicaRole::voter; });
}

/// U17: the next replica of `right` that goes to a node of `left`, or why none does. The leader goes last, because its figures are lost with it.
std::expected<Change, std::string> next_move(const Round& round, const RangeView& left, const RangeView& right) {
  if (!has_only_voters(left) || !has_only_voters(right) || left.range.replicas.size() != right.range.replicas.size())
    return std::unexpected("they are on different nodes, and have readers or different numbers of replicas");
  const auto is_barred = [&](const auto& to) {
    return !right.has(to.node) && !takes_replicas(round.snapshot.nodes.at(to.node).store);
  };
  if (std::ranges::any_of(left.range.replicas, is_barred))
    return std::unexpected("they are on different nodes, and one of these takes no replicas");
  const auto& rule = round.places.at(right.range.span.start).rule;
  std::vector<proto::ReplicaInfo> leavers = right.range.replicas;
  std::ranges::stable_partition(leavers, [&](const auto& replica) { return replica.id != right.leader; });
  for (const proto::ReplicaInfo& from : leavers) {
    if (left.has(from.node)) continue;
    const auto stores = bar_others(round.snapshot.stores(), rule, from.store);
    for (const StoreState& to : stores) {
      const bool is_missing = left.has(to.place.node) && !right.has(to.place.node);
      if (is_missing && !to.barred && keeps_apart({right.range, right.leader, {}, {}}, from.store, to.place.store, stores))
        return Change{{from.store, from.node}, to.place};
    }
  }
  return std::unexpected(
      "they are on different nodes, and every move would bring replicas closer together or out of their region");
}

void tell_not(Round& round, const RangeView& left, const RangeView& right, const std::string& why) {
  if (round.is_asked(left)) round.tell(Job::merge, left, fmt::format("not with range {}: {}", right.range.id.value, why));
}

/// False: `right` stays where it is.
bool bring_together(Round& round, const RangeView& left, RangeView& right) {
  const auto move = next_move(round, left, right);
  if (!move) return tell_not(round, left, right, move.error()), false;
  if (!round.is_free(Job::merge, left)) return true;
  if (round.is_asked(left))
    round.tell(Job::merge, left, fmt::format("with range {}, once that has moved to the same nodes", right.range.id.value));
  if (round.can_copy(right, move->to.node) && round.is_free(Job::merge, right)) {
    round.act(Job::merge, right,
              fmt::format("it and range {} {}, and a merge needs them on the same nodes", left.range.id.value,
                          is_taken_back(round.memory, right.range.span.start) ? "were split without relief"
                          : are_tied(left, right)                             ? "are small and written together"
                                                                              : "are small and quiet"),
              MoveAction{move->from, move->to});
  }
  return true;
}

bool are_neighbours(const RangeView& left, const RangeView& right) {
  return right.range.span.start == left.range.span.end && !left.range.span.end.empty();
}

}  // namespace

/// Each merge, and each move of a leader, begins the figures anew, so young ones will do.
bool awaits_merge(const Round& round, const RangeView& range) {
  const auto& ranges = round.snapshot.ranges;
  const auto will_merge = [&](const RangeView& left, const RangeView& right) {
    return are_neighbours(left, right) && why_not(round, left, right, 0).empty() &&
           (proto::same_places(left.range, right.range) || next_move(round, left, right));
  };
  const auto at = static_cast<size_t>(&range - ranges.data());
  return (at > 0 && will_merge(ranges[at - 1], range)) || (at + 1 < ranges.size() && will_merge(range, ranges[at + 1]));
}

void merge_ranges(Round& round) {
  auto& ranges = round.snapshot.ranges;
  const RangeView* moving = nullptr;  // to its left neighbour: the next range would follow it in vain
  for (size_t i = 0; i < ranges.size(); ++i) {
    RangeView& left = ranges[i];
    if (i + 1 == ranges.size() || !are_neighbours(left, ranges[i + 1])) {
      round.explain(Job::merge, left, "no: nothing is to its right");
      continue;
    }
    RangeView& right = ranges[i + 1];
    if (const std::string why = why_not(round, left, right); !why.empty()) {
      tell_not(round, left, right, why);
    } else if (!proto::same_places(left.range, right.range)) {
      if (moving == &left) tell_not(round, left, right, "they are on different nodes, and it goes to its left neighbour first");
      else if (bring_together(round, left, right)) moving = &right;
    } else if (round.is_free(Job::merge, left) && round.is_free(Job::merge, right)) {
      const char* const gain = is_taken_back(round.memory, right.range.span.start) ? "were split without relief"
                               : are_tied(left, right)                             ? "are small, and transactions write both"
                                                                                   : "are small, and were quiet for 5 min";
      round.act(Job::merge, left, fmt::format("it and range {} {}", right.range.id.value, gain),
                MergeAction{right.range.id, right.range.epoch, right.range.span.start});
    }
  }
}

}  // namespace ddb::policy
