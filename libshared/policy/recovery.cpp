#include "policy/recovery.hpp"

#include <algorithm>
#include <map>
#include <tuple>

#include "base/rule.hpp"
#include "codec/archive.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"

namespace ddb::policy {

namespace {

/// A range as far as it is known.
struct Known {
  proto::RangeDescriptor newest;
  std::vector<const ReachedReplica*> replicas;
  ReplicaId next_replica;
  std::optional<proto::GoAlone> told;  // the last decision about it
  Revision decided;
};

using Ranges = std::map<RangeId, Known>;

Known& learn(Ranges& ranges, const proto::RangeDescriptor& descriptor) {
  Known& range = ranges[descriptor.id];
  const auto version = [](const proto::Epoch& epoch) { return std::pair{epoch.split, epoch.conf}; };
  if (!range.newest.id || version(descriptor.epoch) > version(range.newest.epoch)) range.newest = descriptor;
  range.next_replica = std::max(range.next_replica, descriptor.next_replica);
  return range;
}

bool is_reached(const Known& range, const proto::ReplicaInfo& member) {
  return std::ranges::any_of(range.replicas, [&](const ReachedReplica* one) { return one->replica.replica == member.id && one->store == member.store; });
}

/// Of the voters, and of those who are so in one half of a joint configuration.
bool has_majority(const Known& range, proto::ReplicaRole half) {
  size_t voters = 0, reached = 0;
  for (const auto& member : range.newest.replicas) {
    if (member.role != proto::ReplicaRole::voter && member.role != half) continue;
    ++voters;
    reached += is_reached(range, member);
  }
  return 2 * reached > voters;
}

bool has_quorum(const Known& range) {
  return has_majority(range, proto::ReplicaRole::incoming) && has_majority(range, proto::ReplicaRole::outgoing);
}

/// Told to go on alone, and has not done so yet, or nobody has heard of it.
const ReachedReplica* find_told(const Known& range) {
  if (!range.told || range.told->conf <= range.newest.epoch.conf || !DDB_KEEPS("N4.once")) return nullptr;
  const auto is_told = [&](const ReachedReplica* one) { return one->store == range.told->store && one->replica.replica == range.told->was; };
  const auto told = std::ranges::find_if(range.replicas, is_told);
  return told == range.replicas.end() ? nullptr : *told;
}

/// The highest (last term, index) has all that a quorum has acknowledged and any of them holds. Of equal ones a sound one.
const ReachedReplica* choose(const Known& range) {
  if (const ReachedReplica* told = find_told(range)) return told;
  const auto rank = [](const ReachedReplica* one) {
    const auto& replica = one->replica;
    const bool damaged = std::ranges::find(replica.health.damaged, replica.replica) != replica.health.damaged.end();
    const Term term = DDB_KEEPS("N4.highest") ? replica.last_term : Term{};
    return std::tuple{term, replica.last, !damaged, replica.leader == replica.replica};
  };
  const ReachedReplica* best = nullptr;
  for (const ReachedReplica* one : range.replicas) {
    if (!one->replica.installing && (best == nullptr || rank(one) > rank(best))) best = one;
  }
  return best;
}

/// What goes on of each range: with its quorum as it is, else as its survivor has it.
std::vector<proto::RangeDescriptor> living(const Ranges& ranges) {
  std::vector<proto::RangeDescriptor> out;
  for (const auto& [id, range] : ranges) {
    const ReachedReplica* survivor = has_quorum(range) ? nullptr : choose(range);
    if (survivor != nullptr || has_quorum(range)) out.push_back(survivor != nullptr ? survivor->replica.descriptor : range.newest);
  }
  return out;
}

/// D1: another one has its first key, in a later split version, so it has become part of that one.
bool is_merged(const proto::RangeDescriptor& range, const std::vector<proto::RangeDescriptor>& all) {
  return std::ranges::any_of(all, [&](const auto& other) {
    return other.id != range.id && other.epoch.split > range.epoch.split && codec::contains(other.span, range.span.start);
  });
}

/// Where the first of those begins that the survivor's range has been split into without his knowledge; empty: nowhere.
Bytes end_of(const proto::RangeDescriptor& range, const std::vector<proto::RangeDescriptor>& all) {
  Bytes end;
  for (const auto& other : all) {
    const Bytes& start = other.span.start;
    const bool parts = start != range.span.start && other.epoch.split > range.epoch.split && codec::contains(range.span, start);
    if (parts && (end.empty() || start < end)) end = start;
  }
  return end;
}

/// What an oracle that has lost most of its members may have decided in vain (N5): who is told now is above that.
proto::GoAlone lost_decisions(const RecoveryNotes& notes) {
  const auto found = std::ranges::find(notes.recovered.entries, proto::recovered_key({}), &env::MetaEntry::key);
  return found == notes.recovered.entries.end() ? proto::GoAlone{} : codec::decode<proto::GoAlone>(found->value).value_or(proto::GoAlone{});
}

Recovery recover(const Known& range, const proto::GoAlone& lost) {
  Recovery out{range.newest, {}, {}, {}, range.decided};
  std::ranges::copy_if(range.newest.replicas, std::back_inserter(out.lost), [&](const auto& member) { return !is_reached(range, member); });
  const ReachedReplica* survivor = choose(range);
  if (survivor == nullptr) return out;
  out.survivor = *survivor;
  const auto& replica = survivor->replica;
  out.order = {range.newest.id, replica.replica, survivor->store, std::max(range.next_replica, lost.as).plus(recovery_leap),
               std::max(range.newest.epoch.conf, lost.conf) + recovery_leap, replica.descriptor.epoch.split, 0, {}};
  if (!range.told) return out;
  if (find_told(range) != nullptr) {
    out.order.as = range.told->as, out.order.conf = range.told->conf;
  } else {  // another one may have gone on for a while, and nobody has heard of it
    out.order.as = std::max(out.order.as, range.told->as.plus(recovery_leap));
    out.order.conf = std::max(out.order.conf, range.told->conf + recovery_leap);
  }
  return out;
}

Ranges ranges_of(const RecoveryNotes& notes, const std::vector<ReachedReplica>& reached) {
  Ranges ranges;
  for (const auto& entry : notes.map.entries) {
    if (const auto info = codec::decode<proto::RangeInfo>(entry.value)) learn(ranges, info->descriptor);
  }
  for (const auto& one : reached) {
    if (one.replica.descriptor.id) learn(ranges, one.replica.descriptor).replicas.push_back(&one);
  }
  for (const auto& entry : notes.recovered.entries) {
    auto order = codec::decode<proto::GoAlone>(entry.value);
    const auto range = order ? ranges.find(order->range) : ranges.end();
    if (range == ranges.end()) continue;
    range->second.told = *std::move(order);
    range->second.decided = entry.mod_revision;
  }
  return ranges;
}

}  // namespace

std::vector<Recovery> plan_recovery(const RecoveryNotes& notes, const std::vector<ReachedReplica>& reached) {
  const Ranges ranges = ranges_of(notes, reached);
  const auto all = living(ranges);
  const proto::GoAlone lost = lost_decisions(notes);
  uint64_t split = lost.split;
  for (const auto& [id, range] : ranges) split = std::max(split, range.newest.epoch.split);
  std::vector<Recovery> out;
  for (const auto& [id, range] : ranges) {
    if (has_quorum(range)) continue;
    Recovery recovery = recover(range, lost);
    if (recovery.survivor) {
      const auto& replica = recovery.survivor->replica;
      if (is_merged(replica.descriptor, all)) continue;
      // Its left neighbour's log may hold the COMMIT of their merge (M2): that one comes first.
      const auto left = replica.frozen ? ranges.find(replica.frozen->by.left) : ranges.end();
      if (left != ranges.end() && !has_quorum(left->second) && choose(left->second) != nullptr) continue;
      recovery.order.split = split + recovery_leap;
      recovery.order.end = end_of(replica.descriptor, all);
    } else if (is_merged(range.newest, all)) {
      continue;
    }
    out.push_back(std::move(recovery));
  }
  std::ranges::sort(out, {}, [](const Recovery& recovery) -> const Bytes& { return recovery.range.span.start; });
  return out;
}

proto::MetaTxnRequest decide(const Recovery& recovery) {
  const auto& order = recovery.order;
  const Bytes key = proto::recovered_key(order.range), value = codec::encode(order);
  return {{{key, recovery.decided}}, {{key, value, {}, {}}, {proto::go_alone_key(order), value, {}, {}}}, 0};
}

}  // namespace ddb::policy
