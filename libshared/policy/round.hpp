// The state that the jobs of one round of upkeep share. Each job has its own file.
#pragma once

#include "policy/replaced.hpp"
#include "policy/upkeep.hpp"

namespace ddb::policy {

class Round {
 public:
  Round(const Figures& reports, const Thresholds& thresholds, Timestamp time, RangeId asked, History& seen, Memory& known,
        const PlaceRules& rules, const ReplicaCounts& counts)
      : figures{reports},
        limits{thresholds},
        now{time},
        memory{known},
        history{seen},
        snapshot{figures, thresholds, seen.loads},
        places{rules, regions_of(figures.nodes)},
        replacements{find_replacements(figures)},
        counts_{counts},
        asked_{asked} {}

  const Figures& figures;
  const Thresholds& limits;
  const Timestamp now;
  Memory& memory;
  History& history;
  ClusterSnapshot snapshot;
  const Places places;
  const Replacements replacements;
  std::vector<Decision> decisions;
  std::vector<const SplitAction*> splits_under_way;  // for load, from earlier rounds
  Backlog later_balance;                             // U24: the moves that balancing will need after those of this round

  WantedReplicas wanted(const RangeView& range) const {
    return wanted_replicas(range.range.span, places, counts_, limits.replicas);
  }
  bool is_asked(const RangeView& range) const { return range.range.id == asked_; }
  void tell(Job job, const RangeView& range, std::string reason) {
    decisions.push_back({job, range.range.id, range.range.epoch, std::move(reason), {}});
  }
  /// Only if somebody wants to know.
  void explain(Job job, const RangeView& range, const char* reason) {
    if (is_asked(range)) tell(job, range, reason);
  }
  void act(Job job, RangeView& range, std::string reason, Action action);
  /// The snapshot as it is once the decision is carried out: what comes next goes by that.
  void foresee(RangeView& range, const Decision& decision);

  /// The range takes a change now; if not, that is said where somebody wants to know, or where `urgent`.
  bool is_free(Job job, const RangeView& range, bool urgent = false);
  /// U22: false if the range's leader or `to` has enough copies queued to keep it busy beyond the next round.
  bool can_copy(const RangeView& range, NodeId to);
  /// Leaves a copy that can_copy() has refused to a later round.
  void postpone(Job job, RangeView& range) {
    range.postponed = true;
    explain(job, range, "due when other copies are done: see ddb-status copies");
  }

 private:
  const ReplicaCounts& counts_;
  const RangeId asked_;
};

/// U6: some replica of the range is asked for too much. Where to cut it for that, if it can be.
struct Hot {
  const proto::RangeFigures* figures = nullptr;  // that replica's
  Excess excess;
  LoadCut cut;
};
std::optional<Hot> find_hot(const Round& round, const RangeView& range);
/// Stores of learners that are there to be read, by U10 or a rule.
std::vector<StoreId> readers_of(const Round& round, const RangeView& range);
/// Adds these readers to the goal, so that the change keeps them.
void keep_readers(const Round& round, const RangeView& range, ReplicaGoal& goal);
/// Whether Round::can_copy() allows each new replica of the goal.
bool can_copy_all(Round& round, const RangeView& range, const ReplicaGoal& goal);

/// A node that is silent, and not for long enough that it counts as gone: it may be back at any moment with what it has.
const NodeView* find_doubtful(const Round& round);
/// The node that leads least of those that keep the range, if that evens out the load; zero: it stays as it is. `load`: of what would go there.
Place idlest_heir(const Round& round, const RangeView& range, const Load& load);
/// How long the range, or its leader, stays where it was brought, by these notes; zero: it may go.
Duration hold_left(const Round& round, const std::map<RangeId, Moves>& known, const RangeView& range);
/// U16: prepares a minute in `range` whose anchors are in `other`; zero if they are too few to tie the two.
double tying_prepares(const RangeView& range, const RangeView& other);
/// U17: the range, which is one of the snapshot's, is about to be merged with a neighbour, if it stays as quiet as it is.
bool awaits_merge(const Round& round, const RangeView& range);

void repair_ranges(Round& round);
void follow_rules(Round& round);
void make_room(Round& round);
void drain_nodes(Round& round);
void split_by_size(Round& round);
void split_by_load(Round& round);
void change_readers(Round& round);
void part_replicas(Round& round);
void gather_leaders(Round& round);  // a part of the next
void balance_nodes(Round& round);
void merge_ranges(Round& round);

std::string text_of(Duration time);         // "40 s", "5 min"
std::string text_of_bytes(uint64_t bytes);  // "64 MB"

}  // namespace ddb::policy
