#include "range/merge.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/overloaded.hpp"
#include "base/rule.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"
#include "proto/neighbours.hpp"

namespace ddb::range {

namespace {

proto::RangeReply refuse(Code code, RangeId range, const char* what, const char* hint) {
  return Error{code, fmt::format("range {} {}", range.value, what), hint, {}};
}

proto::RangeReply changed(RangeId range) { return refuse(Code::conflict, range, "has changed meanwhile", "look at it again"); }

bool is_sound(const proto::Health& health) { return health.damaged.empty() && !health.stopped; }

/// M1.
Verdict freeze(replica::MachineHost& host, const replica::DataRecord& record, const proto::MergeRequest& request, const proto::Freeze& step) {
  const proto::RangeDescriptor& whole = host.descriptor();
  if (request.epoch != whole.epoch) return changed(whole.id);
  if (!host.config_settled()) return refuse(Code::try_again, whole.id, "is changing its replicas", "repeat the request a little later");
  if (!is_sound(record.health)) return refuse(Code::refused, whole.id, "has damaged replicas", "replace them first");
  return CommandBody{FreezeCommand{whole.epoch.conf, step}};
}

/// M2. That the other replicas of the right half hold FREEZE too, whoever asks has heard from each of them.
bool is_ready(const proto::RangeDescriptor& whole, const proto::ReplicaStatus& right, const proto::Absorb& step) {
  const proto::Frozen& frozen = *right.frozen;
  return right.descriptor.epoch == step.right_epoch && right.descriptor.span.start == whole.span.end &&
         frozen.by.left == whole.id && frozen.by.left_epoch == whole.epoch && frozen.index == step.frozen_at &&
         frozen.term == step.frozen_term && proto::same_places(whole, right.descriptor) && is_sound(right.health);
}

/// D1.
proto::RangeDescriptor join(const proto::RangeDescriptor& left, const proto::RangeDescriptor& right) {
  proto::RangeDescriptor merged = left;
  merged.span.end = right.span.end;
  merged.epoch.split = DDB_KEEPS("D1.merge") ? std::max(left.epoch.split, right.epoch.split) + 1 : left.epoch.split + 1;
  return merged;
}

/// The timestamp is asked for now, when FREEZE has long been applied: it is above whatever was read in the right half.
Verdict absorb(replica::MachineHost& host, const proto::MergeRequest& request, const proto::Absorb& step, Timestamp fresh) {
  const proto::RangeDescriptor& whole = host.descriptor();
  if (request.epoch != whole.epoch) return changed(whole.id);
  if (!host.config_settled()) return refuse(Code::try_again, whole.id, "is changing its replicas", "repeat the request a little later");
  const auto right = host.status_of(step.right);
  if (!right || !right->frozen || !is_ready(whole, *right, step)) return changed(step.right);
  if (!fresh) return NeedsTimestamp{};
  return CommandBody{AbsorbCommand{join(whole, right->descriptor), step, fresh}};
}

/// M3. Through the log even where the epoch is newer already. Whoever acknowledges this entry has been told that all before it
/// is committed, and applies that first: so if the right half has become part of this one, and gone its own way again,
/// most of its replicas are dead by the time this is answered, and cannot be talked into serving.
Verdict fence(const proto::RangeDescriptor& whole) { return CommandBody{RaiseCommand{whole.epoch.split + 1}}; }

/// Who has the left neighbour's first key now, of a later epoch and without ours: no COMMIT can take effect any more.
bool is_evidence(const proto::RangeDescriptor& left, const proto::Freeze& freeze, const proto::RangeDescriptor& whole) {
  return proto::is_newer(left.epoch, freeze.left_epoch) && codec::contains(left.span, freeze.left_key) &&
         !codec::contains(left.span, whole.span.start);
}

/// M3.
Verdict unfreeze(const proto::RangeDescriptor& whole, const replica::DataRecord& record, const proto::MergeRequest& request,
                 const proto::Unfreeze& step) {
  if (!record.frozen && request.epoch != whole.epoch) return changed(whole.id);
  if (record.frozen && !is_evidence(step.left, record.frozen->by, whole) && DDB_KEEPS("M3")) {
    return refuse(Code::refused, whole.id, "may still become part of its left neighbour", "fence that one first");
  }
  return CommandBody{RaiseCommand{whole.epoch.split + 1}};
}

}  // namespace

Verdict evaluate_merge(replica::MachineHost& host, const replica::DataRecord& record, const proto::MergeRequest& request, Timestamp fresh) {
  return std::visit(Overloaded{[&](const proto::Freeze& step) { return freeze(host, record, request, step); },
                               [&](const proto::Absorb& step) { return absorb(host, request, step, fresh); },
                               [&](const proto::Fence&) { return fence(host.descriptor()); },
                               [&](const proto::Unfreeze& step) { return unfreeze(host.descriptor(), record, request, step); }},
                    request.step);
}

}  // namespace ddb::range
