#include "replica/replicas.hpp"

#include "codec/group_key.hpp"
#include "env/span.hpp"

namespace ddb::replica {

void Replicas::add(std::unique_ptr<Replica> replica) {
  touch(replica->range());
  place(*replica);
  slots_[replica->range()].replica = replica.get();
  by_range_[replica->range()] = std::move(replica);
}

void Replicas::remove(const Replica& replica) {
  const RangeId range = replica.range();
  touched_.erase(range);
  slots_.erase(range);
  starts_.erase({replica.descriptor().span.start, range});
  by_range_.erase(range);
}

void Replicas::place(const Replica& replica) {
  if (replica.initialised()) starts_.emplace(replica.descriptor().span.start, replica.range());
}

Replica* Replicas::find(RangeId range) {
  const Slot* slot = slots_.find(range);
  return slot == nullptr ? nullptr : slot->replica;
}

const Replica* Replicas::find(RangeId range) const {
  const Slot* slot = slots_.find(range);
  return slot == nullptr ? nullptr : slot->replica;
}

/// The one with the highest first key up to this one; null: there is none.
const Replica* Replicas::next_to(const Bytes& key) const {
  const auto next = starts_.upper_bound({key, RangeId{UINT64_MAX}});
  return next == starts_.begin() ? nullptr : find(std::prev(next)->second);
}

const Replica* Replicas::holder_of(BytesView key) const {
  const Replica* replica = next_to(Bytes{key});
  return replica != nullptr && codec::contains(replica->descriptor().span, key) ? replica : nullptr;
}

std::vector<const Replica*> Replicas::overlapping(const env::KeySpan& span) const {
  std::vector<const Replica*> found;
  if (const Replica* first = holder_of(span.start)) found.push_back(first);
  auto next = starts_.upper_bound({span.start, RangeId{UINT64_MAX}});
  for (; next != starts_.end() && (span.end.empty() || next->first < span.end); ++next) found.push_back(find(next->second));
  return found;
}

const Replica* Replicas::right_of(const Replica& replica) const {
  const Bytes& end = replica.descriptor().span.end;
  const Replica* right = end.empty() ? nullptr : next_to(end);
  return right != nullptr && right->descriptor().span.start == end ? right : nullptr;
}

std::vector<proto::RangeInfo> Replicas::other_halves(const proto::RangeDescriptor& half) const {
  std::vector<proto::RangeInfo> others;
  const auto add = [&](const Replica* replica, bool borders) {
    if (borders && replica->descriptor().epoch.split == half.epoch.split) others.push_back({replica->descriptor(), {}, {}});
  };
  const auto self = starts_.lower_bound({half.span.start, {}});
  if (self != starts_.begin()) {
    const Replica* before = find(std::prev(self)->second);
    add(before, before->descriptor().span.end == half.span.start);
  }
  if (half.span.end.empty()) return others;
  if (const Replica* after = next_to(half.span.end)) add(after, after->descriptor().span.start == half.span.end);
  return others;
}

Replica* Replicas::next_touched() {
  while (!touched_.empty()) {
    Replica* replica = find(*touched_.begin());
    touched_.erase(touched_.begin());
    if (replica == nullptr) continue;
    note_change(replica->range());
    return replica;
  }
  return nullptr;
}

void Replicas::note_change(RangeId range) {
  if (find(range) != nullptr && !std::exchange(slots_[range].is_changed, true)) changed_.push_back(range);
}

/// Those that are yet to be looked at change once more by that, and are told of again.
std::set<RangeId> Replicas::take_changed() {
  std::set<RangeId> changed = touched_;
  for (const RangeId range : std::exchange(changed_, {})) {
    if (find(range) == nullptr) continue;
    slots_[range].is_changed = false;
    changed.insert(range);
  }
  return changed;
}

}  // namespace ddb::replica
