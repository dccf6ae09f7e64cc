#include "replica/replicas.hpp"

#include "codec/group_key.hpp"
#include "env/span.hpp"

namespace ddb::replica {

void Replicas::add(std::unique_ptr<Replica> replica) {
  touch(replica->range());
  place(*replica);
  slots_[replica->range()] = replica.get();
  by_range_[replica->range()] = std::move(replica);
}

void Replicas::remove(const Replica& replica) {
  const RangeId range = replica.range();
  touched_.erase(range);
  changed_.erase(range);
  slots_.erase(range);
  starts_.erase({replica.descriptor().span.start, range});
  by_range_.erase(range);
}

void Replicas::place(const Replica& replica) {
  if (replica.initialised()) starts_.emplace(replica.descriptor().span.start, replica.range());
}

Replica* Replicas::find(RangeId range) {
  Replica* const* slot = slots_.find(range);
  return slot == nullptr ? nullptr : *slot;
}

const Replica* Replicas::find(RangeId range) const {
  Replica* const* slot = slots_.find(range);
  return slot == nullptr ? nullptr : *slot;
}

Replica* Replicas::fetch(RangeId range) {
  constexpr size_t cached_max = 64;  // replicas
  Replica* replica = find(range);
  if (size() > cached_max && replica != nullptr && std::exchange(fetched_, range) != range) replica->prefetch();
  return replica;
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
    const RangeId range = *touched_.begin();
    touched_.erase(range);
    Replica* replica = find(range);
    if (replica == nullptr) continue;
    changed_.insert(range);
    return replica;
  }
  return nullptr;
}

void Replicas::note_change(RangeId range) {
  if (find(range) != nullptr) changed_.insert(range);
}

/// Those that are yet to be looked at change once more by that, and are told of again.
RangeSet Replicas::take_changed() {
  for (const RangeId range : touched_) changed_.insert(range);
  return std::exchange(changed_, {});
}

}  // namespace ddb::replica
