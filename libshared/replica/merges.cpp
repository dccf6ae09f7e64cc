#include "replica/merges.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/advice.hpp"
#include "base/rule.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"
#include "proto/neighbours.hpp"
#include "replica/data_record.hpp"

namespace ddb::replica {

/// What it has taken in, and its own writes, are in the generation that the next flush takes whole (A2): the replica that is no
/// more, and who has its rows.
bool Merges::look_at(Replica& replica) {
  if (replica.owes_commit() && DDB_KEEPS("M2.commit")) log_commit_(replica);
  if (const auto absorbed = replica.take_absorbed()) {
    if (DDB_KEEPS("A5.commit")) log_commit_(replica);
    if (Replica* right = replicas_.find(*absorbed)) {
      if (right->awaits_rows()) replica.lose_rows();                                                       // H4
      if (const auto bequest = right->bequest(Machine::Heir::left_neighbour)) replica.told({}, *bequest);  // K12
      lifecycle_.destroy_absorbed(*right);
    }
  }
  const bool is_whole = !replica.awaited() || bring_up(replica, *replica.awaited());
  if (const auto waiting = awaited_.extract(replica.range())) replicas_.touch(waiting.mapped());
  return is_whole;
}

bool Merges::has_reached(const proto::Absorb& right) const {
  const Replica* here = replicas_.find(right.right);
  const bool there =
      here != nullptr && here->initialised() && !here->is_being_installed() && here->raft().applied_index() >= right.frozen_at;
  return there && here->frozen() != nullptr && here->frozen()->index == right.frozen_at;
}

bool Merges::is_coming(RangeId range) const {
  const Replica* here = replicas_.find(range);
  return splits_.expects(range) || (here != nullptr && here->is_being_installed());
}

/// M2: from its own log, which has it: every replica held FREEZE durably before COMMIT was proposed. Soon after a start it may
/// have yet to be born, by the log of whoever split it off.
bool Merges::bring_up(Replica& left, const proto::Absorb& right) {
  awaited_[right.right] = left.range();
  Replica* here = replicas_.find(right.right);
  if (is_coming(right.right)) return true;
  if (here != nullptr && here->awaits_rows()) here->apply_up_to(right.frozen_at);
  const raft::Raft* raft = here != nullptr && here->initialised() ? &here->raft() : nullptr;
  if (raft != nullptr && raft->applied_index() < right.frozen_at && raft->applicable() >= right.frozen_at) {
    // One that waits for its own right neighbour, or for the disk, says when it goes on.
    if (!here->awaited() && !(here->has_postponed_entry() && here->may_postpone_entry())) replicas_.touch(right.right);
    return true;
  }
  if (left.range() == survivor_) return true;  // N4: this COMMIT was never committed, and the merge was undone (M3)
  if (ReplicaRecord record = left.record(); await_rows(record) && DDB_KEEPS("N8.merge")) {
    left.lose_rows();
    return false;
  }
  turn_.failed = Error{Code::bad_data,
                       fmt::format("range {} is to become part of range {}, but is not here as far as entry {}",
                                   right.right.value, left.range().value, right.frozen_at.value),
                       damaged_store_advice,
                       {}};
  return false;
}

/// I4. A range never begins anywhere else, so whoever has its first key in a later split version has taken it in, and may have
/// been split since: its last keys may be another's. C4: it stays while its left neighbour here has yet to apply that, and
/// needs it.
bool Merges::was_merged(const Replica& other, const proto::RangeDescriptor& into) const {
  const auto& here = other.descriptor();
  const bool inside = here.id != into.id && codec::contains(into.span, here.span.start) && here.epoch.split < into.epoch.split;
  if (!other.initialised() || !inside || other.is_being_installed() || !DDB_KEEPS("I4.merged")) return false;
  // M2: whoever was a member then has applied FREEZE, and does so again after any crash. This one had been left out before, and
  // slept through that.
  if (other.frozen() == nullptr) return true;
  const proto::Freeze& by = other.frozen()->by;
  const Replica* left = replicas_.find(by.left);
  if (left == nullptr || by.left == into.id || !DDB_KEEPS("C4.merged")) return true;
  return codec::contains(into.span, left->descriptor().span.start) || proto::is_newer(left->descriptor().epoch, by.left_epoch);
}

bool Merges::overlaps(const proto::RangeDescriptor& range) const {
  if (!DDB_KEEPS("C2")) return false;
  const auto holds = [&](const proto::RangeDescriptor& other) {
    return other.id && other.id != range.id && env::overlap(other.span, range.span);
  };
  const auto lives = [&](RangeId id) {
    const Replica* other = replicas_.find(id);
    return other != nullptr && (holds(other->descriptor()) || holds(other->switching_to())) && !was_merged(*other, range);
  };
  return clearings_.touches(range.span) || std::ranges::any_of(replicas_.overlapping(range.span), lives, &Replica::range) ||
         std::ranges::any_of(switching_, lives) || std::ranges::any_of(lifecycle_.births(), holds, &ReplicaRecord::descriptor);
}

void Merges::destroy_merged(const proto::RangeDescriptor& into) {
  std::erase_if(switching_, [&](RangeId id) { return replicas_.find(id) == nullptr || !replicas_.find(id)->switching(); });
  switching_.insert(into.id);
  std::vector<Replica*> merged;
  for (const Replica* other : replicas_.overlapping(into.span)) {
    if (was_merged(*other, into)) merged.push_back(replicas_.find(other->range()));
  }
  for (Replica* other : merged) {
    env::WriteBatch out;
    out.erase(env::Table::range, data_record_key(other->range()));
    state_.apply(out);
    lifecycle_.clear_beyond(*other, into);
    lifecycle_.destroy_absorbed(*other);
  }
}

}  // namespace ddb::replica
