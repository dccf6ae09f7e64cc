#include "policy/merger.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/rule.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"
#include "proto/neighbours.hpp"

namespace ddb::policy {

namespace {

using proto::RangeDescriptor;
using proto::ReplicaStatus;

constexpr uint64_t near_entries = 1000;

std::string name_of(const RangeDescriptor& range) { return fmt::format("range {}", range.id.value); }

std::string nodes_of(const RangeDescriptor& range) {
  std::vector<uint64_t> nodes;
  for (const auto& replica : range.replicas) nodes.push_back(replica.node.value);
  std::ranges::sort(nodes);
  return fmt::format("{}", fmt::join(nodes, ","));
}

/// The first step towards the same places, in the words of ddb-split(1).
std::string move_to(const RangeDescriptor& right, const RangeDescriptor& left) {
  const auto lacks = [](const RangeDescriptor& range) {
    return [&range](const proto::ReplicaInfo& one) { return std::ranges::find(range.replicas, one.store, &proto::ReplicaInfo::store) == range.replicas.end(); };
  };
  const auto from = std::ranges::find_if(right.replicas, lacks(left)), to = std::ranges::find_if(left.replicas, lacks(right));
  if (from == right.replicas.end() || to == left.replicas.end()) {
    return fmt::format("first: ddb-split replicas {} {}", right.id.value, left.replicas.size());
  }
  return fmt::format("first: ddb-split move {} {} {}", right.id.value, from->node.value, to->node.value);
}

}  // namespace

/// What the stores say, by range.
class Merger::View {
 public:
  explicit View(const std::vector<proto::NodeStatusReply>& stores) {
    for (const auto& store : stores) {
      if (store.full) full_.insert(store.store);
      if (store.vitals.is_slow() && DDB_KEEPS("SK14.merge")) slow_.insert(store.store);
      for (const auto& replica : store.replicas) {
        if (replica.descriptor.id) replicas_[replica.descriptor.id][store.store] = &replica;
      }
    }
  }

  /// As the replica that knows most has it; null: nobody who answers has one.
  const ReplicaStatus* find(RangeId range) const {
    const ReplicaStatus* newest = nullptr;
    const auto found = replicas_.find(range);
    if (found == replicas_.end()) return nullptr;
    for (const auto& [store, replica] : found->second) {
      if (newest == nullptr || replica->applied > newest->applied) newest = replica;
    }
    return newest;
  }

  /// The range that begins at the key; of several, the one that came last (D1).
  const ReplicaStatus* at(const Bytes& key) const {
    const ReplicaStatus* newest = nullptr;
    for (const auto& [range, replicas] : replicas_) {
      const ReplicaStatus* one = find(range);
      if (one->descriptor.span.start != key) continue;
      if (newest == nullptr || proto::is_newer(one->descriptor.epoch, newest->descriptor.epoch)) newest = one;
    }
    return newest;
  }

  /// M1: the first member that does not answer, is slow, or lags far behind; nullopt: all are near.
  std::optional<Error> trouble(const RangeDescriptor& range) const {
    const auto found = replicas_.find(range.id);
    for (const auto& member : range.replicas) {
      const auto here = found == replicas_.end() ? std::nullopt : replica_on(found->second, member.store);
      if (!here) {
        return Error{Code::unavailable, fmt::format("node {} does not answer for {}", member.node.value, name_of(range)),
                     "a merge needs every replica: see ddb-split list", {}};
      }
      if (slow_.contains(member.store)) {
        return Error{Code::try_again, fmt::format("node {} is much slower than others", member.node.value),
                     "a merge needs every replica: see ddb-status", {}};
      }
      if (*here < find(range.id)->applied) {
        return Error{Code::try_again, fmt::format("node {} has not caught up with {} yet", member.node.value, name_of(range)),
                     "try again a little later", {}};
      }
    }
    return std::nullopt;
  }

  /// A7: one without room may never hold FREEZE, and clients would wait for that.
  std::optional<Error> want_of_room(const RangeDescriptor& range) const {
    for (const auto& member : range.replicas) {
      if (!full_.contains(member.store)) continue;
      return Error{Code::refused, fmt::format("the disk of node {} is nearly full, and a merge of {} needs every replica", member.node.value, name_of(range)),
                   "make room there first", {}};
    }
    return std::nullopt;
  }

  /// M2: every replica has FREEZE, as that one has it, durably.
  bool all_hold(const ReplicaStatus& frozen) const {
    const auto& replicas = replicas_.at(frozen.descriptor.id);
    return std::ranges::all_of(frozen.descriptor.replicas, [&](const proto::ReplicaInfo& member) {
      const auto found = replicas.find(member.store);
      return found != replicas.end() && found->second->frozen == frozen.frozen && found->second->replica == member.id &&
             found->second->holds_freeze;
    });
  }

 private:
  using Replicas = std::map<StoreId, const ReplicaStatus*>;

  /// How far it will be in a moment, at least.
  static std::optional<LogIndex> replica_on(const Replicas& replicas, StoreId store) {
    const auto found = replicas.find(store);
    return found == replicas.end() ? std::nullopt : std::optional{found->second->applied.plus(near_entries)};
  }

  std::map<RangeId, Replicas> replicas_;
  std::set<StoreId> full_;
  std::set<StoreId> slow_;
};

Merger::Step Merger::next(const std::vector<proto::NodeStatusReply>& stores, Instant now) {
  const View view{stores};
  if (!right_) return begin(view);
  if (!begun_) begun_ = now;
  return why_ ? undo(view) : advance(view, now);
}

Merger::Step Merger::begin(const View& view) {
  const ReplicaStatus* found = view.find(left_);
  if (found == nullptr) return Over{fail(Code::not_found, fmt::format("no node that answers has a replica of range {}", left_.value), "see ddb-split list")};
  const RangeDescriptor& left = found->descriptor;
  if (left.span.end.empty()) return Over{fail(Code::refused, name_of(left) + " is the last one: nothing is to its right")};
  const ReplicaStatus* right = view.at(left.span.end);
  if (right == nullptr) {
    return Over{fail(Code::unavailable, "no node that answers has the range to the right of " + name_of(left), "see ddb-split list")};
  }
  left_key_ = left.span.start;
  if (right->frozen) {
    right_ = right->descriptor;
    const proto::Freeze& by = right->frozen->by;
    if (by.left == left.id && by.left_epoch == left.epoch) return Wait{};
    left_key_ = by.left_key;
    return undo_for(view, {Code::try_again, "an earlier merge of " + name_of(*right_) + " had to be undone first", "try again", {}});
  }
  if (!proto::same_places(left, right->descriptor)) {
    return Over{fail(Code::refused,
                     fmt::format("{} is on nodes {}, and {} on {}", name_of(left), nodes_of(left), name_of(right->descriptor),
                                 nodes_of(right->descriptor)),
                     move_to(right->descriptor, left))};
  }
  for (const RangeDescriptor* half : {&left, &right->descriptor}) {
    if (auto trouble = view.trouble(*half)) return Over{std::unexpected(*std::move(trouble))};
  }
  if (auto full = view.want_of_room(left)) return Over{std::unexpected(*std::move(full))};
  right_ = right->descriptor;
  return freeze(left, *right_);
}

Merger::Step Merger::freeze(const RangeDescriptor& left, const RangeDescriptor& right) const {
  return Ask{{right.span.start, right.epoch, proto::Freeze{left.id, left.epoch, left.span.start}}};
}

Merger::Step Merger::advance(const View& view, Instant now) {
  const ReplicaStatus* left = view.find(left_);
  if (left != nullptr && codec::contains(left->descriptor.span, right_->span.start)) return Over{left->descriptor};
  if (now - *begun_ > patience) {
    return undo_for(view, {Code::try_again, "a replica of " + name_of(*right_) + " was too slow", "try again a little later", {}});
  }
  if (auto trouble = view.trouble(*right_)) return undo_for(view, *std::move(trouble));
  const ReplicaStatus* right = view.find(right_->id);
  if (left == nullptr) return Wait{};
  const bool meant = right->descriptor.epoch == right_->epoch && (!right->frozen || right->frozen->by.left_epoch == left->descriptor.epoch);
  if (!meant) return undo_for(view, {Code::try_again, "another command has changed " + name_of(*right_) + " or its left neighbour", "look at them again", {}});
  if (!right->frozen) return freeze(left->descriptor, *right_);
  if (!view.all_hold(*right) && DDB_KEEPS("M2")) return Wait{};
  return Ask{{left_key_, left->descriptor.epoch, proto::Absorb{right_->id, right_->epoch, right->frozen->index, right->frozen->term}}};
}

Merger::Step Merger::undo_for(const View& view, Error why) {
  why_ = std::move(why);
  return undo(view);
}

/// M3. Also where nothing is frozen yet: FREEZE may still be on its way.
Merger::Step Merger::undo(const View& view) {
  if (!evidence_) return Ask{{left_key_, {}, proto::Fence{}}};
  if (codec::contains(evidence_->span, right_->span.start)) return Over{*evidence_};  // COMMIT was faster
  const ReplicaStatus* right = view.find(right_->id);
  if (right == nullptr) return Wait{};
  const ReplicaStatus* heir = view.at(right_->span.start);
  if (heir != nullptr && heir->descriptor.id != right_->id) return Over{heir->descriptor};  // merged, and split again since
  const bool undone = right->descriptor.epoch.split > right_->epoch.split;
  if (undone) return Over{std::unexpected(*why_)};
  return Ask{{right_->span.start, right->descriptor.epoch, proto::Unfreeze{*evidence_}}};
}

void Merger::answered(const proto::RangeReply& reply) {
  const auto* range = std::get_if<proto::SplitReply>(&reply);
  if (why_ && !evidence_ && range != nullptr) evidence_ = range->range;
}

}  // namespace ddb::policy
