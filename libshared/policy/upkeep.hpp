// Decides which ranges to split, merge, move and repair, and gives the reasons (U3).
//
// Nobody else decides: who acts, who shows what would be done and who explains a range all ask here, and print what is said.
//
//   figures of all nodes --> decide() --> decisions, most urgent first --> begin() --> done by the steps that people take, too --> end()
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "policy/cluster_snapshot.hpp"
#include "policy/memory.hpp"
#include "policy/replica_counts.hpp"

namespace ddb::policy {

/// What a decision is for, in the order in which they are made.
enum class Job : uint8_t {
  repair,   // of ranges whose replicas are on dead nodes (U13), damaged, or too few (U21)
  place,    // where rules want ranges (Y2)
  room,     // on stores that are nearly full (U14)
  drain,    // of nodes that are to be emptied
  size,     // U5
  load,     // U6, U7, GR1, GR3
  readers,  // of what is read too much, and cannot be cut (U10)
  apart,    // Y1
  balance,  // U9, U16
  merge,    // U8, U18, GR2
};
constexpr std::array<Job, 10> jobs = {Job::repair, Job::place,   Job::room,  Job::drain,   Job::size,
                                      Job::load,   Job::readers, Job::apart, Job::balance, Job::merge};
const char* name_of(Job job);

/// GR3: where one part of a split goes.
struct SplitPart {
  double load = 0;  // expected, as a multiple of the threshold
  Place leader{};
  std::vector<Change> moves{};  // in order; if the leader needs a replica, the first one brings it

  bool operator==(const SplitPart&) const = default;
};
/// At these keys; without any: at every `stride`-th of those that cut the range into so many even pieces, which its store knows
/// (proto::CutsRequest). Where a piece would have no row there is no cut.
struct SplitAction {
  std::vector<Bytes> keys;
  uint32_t pieces = 0;
  uint32_t stride = 1;
  Place last_led_by{};  // of the pieces, the one with the highest keys; zero: as it comes
  // Only of a split for load:
  env::KeySpan span{};             // of the range
  std::vector<SplitPart> parts{};  // one more than keys
  std::optional<Trial> trial{};    // GR2

  bool operator==(const SplitAction&) const = default;
};
struct LeadAction {
  ReplicaId replica;
  NodeId node;

  bool operator==(const LeadAction&) const = default;
};
/// A replica for another one, which goes once the new one votes.
struct MoveAction {
  Place from;
  Place to;
  std::vector<StoreId> readers{};  // that stay

  bool operator==(const MoveAction&) const = default;
};
/// Learners on these nodes, and on no others: they answer reads of the past, and no write waits for them.
struct ReadersAction {
  std::vector<Place> places;

  bool operator==(const ReadersAction&) const = default;
};
/// Y2, U21: the replicas that the range should have.
struct PlaceAction {
  uint32_t voters = 0;  // in all
  ReplicaGoal goal;
  std::optional<uint32_t> ahead_ms{};  // instead: E1
  bool by_rule = true;                 // false: `voters` is a chosen number, or config/replicas

  bool operator==(const PlaceAction&) const = default;
};
/// Y2: at these keys, whether there are rows on both sides or not.
struct BorderAction {
  std::vector<Bytes> keys;

  bool operator==(const BorderAction&) const = default;
};
struct MergeAction {
  RangeId right;
  proto::Epoch right_epoch;
  Bytes key;  // where the two meet

  bool operator==(const MergeAction&) const = default;
};
/// None: why nothing is done.
using Action =
    std::variant<std::monostate, SplitAction, LeadAction, MoveAction, MergeAction, ReadersAction, PlaceAction, BorderAction>;

struct Decision {
  Job job{};
  RangeId range;
  proto::Epoch epoch;  // that it was thought out for
  std::string reason;
  Action action;
  Copy copy{};

  bool acts() const { return !std::holds_alternative<std::monostate>(action); }
  bool operator==(const Decision&) const = default;
};

/// What only who has looked on knows: whoever takes over begins anew.
struct History {
  struct Span {
    uint64_t split = 0;  // version
    Timestamp since;
    Timestamp told{};  // last
  };
  std::map<RangeId, KnownLoad> loads;
  std::map<RangeId, Span> spans;  // that ranges have
  Forecast forecast;
};

class Upkeep {
 public:
  explicit Upkeep(Memory known = {}) : memory{std::move(known)} {}

  /// `now` is the oracle's time, which means the same to whoever takes over. Of the range `asked` something is said for each job (U12).
  std::vector<Decision> decide(const Figures& figures, const Thresholds& limits, Timestamp now, RangeId asked = {});

  /// What is under way counts as done, and its ranges are left alone.
  void begin(const Decision& decision);
  /// `error`: it did not work out: that is tried again later, and later each time.
  void end(const Decision& decision, Timestamp now, const Error* error = nullptr);
  /// A split at these keys comes next.
  void cut(const std::vector<Bytes>& keys, Timestamp now);

  Memory memory;
  PlaceRules rules;  // as the metadata has them now
  ReplicaCounts counts;

 private:
  std::map<RangeId, Decision> under_way_;
  History history_;
};

}  // namespace ddb::policy
