#include "range/latches.hpp"

#include <algorithm>
#include <span>

#include "base/assert.hpp"
#include "mvcc/key.hpp"

namespace ddb::range {

namespace {

template <class Slots>
auto span_end(Slots& slots, const env::KeySpan& span) {
  return span.end.empty() ? slots.end() : slots.lower_bound(span.end);
}

template <class Slots, class Visit>
void for_each_in(Slots& slots, const env::KeySpan& span, Visit visit) {
  if (env::is_empty(span)) return;
  const auto end = span_end(slots, span);
  for (auto slot = slots.lower_bound(span.start); slot != end; ++slot) visit(slot->second);
}

/// `many` are in order, and at least one.
bool has_any_in(const std::vector<Bytes>& many, const env::KeySpan& span) {
  const auto first = std::ranges::lower_bound(many, span.start);
  return first != many.end() && env::bounds(span).contains(*first);
}

bool has_any_of(const std::vector<Bytes>& many, std::span<const Bytes> keys, const std::vector<env::KeySpan>& spans) {
  return std::ranges::any_of(keys, [&](const Bytes& key) { return std::ranges::binary_search(many, key); }) ||
         std::ranges::any_of(spans, [&](const env::KeySpan& span) { return has_any_in(many, span); });
}

}  // namespace

bool Latches::acquire(OwnerId id, Want want) {
  DDB_ASSERT(id != 0);  // which stands for nobody
  const auto [owner_at, is_new] = owners_.try_emplace(id);
  DDB_ASSERT(is_new);
  Owner& self = owner_at->second;
  self.want = std::move(want);
  block(id, self, all_last_);
  if (self.want.all) {
    for (const auto& [other, owner] : owners_) {
      if (other != id && !owner.reader) block(id, self, other);
    }
    all_last_ = id;
  }
  const std::vector<Bytes>& keys = self.want.keys;
  const bool has_many = !keys.empty() && keys.size() >= many_ && std::ranges::is_sorted(keys);
  for (const OwnerId other : of_many_) {
    const std::vector<Bytes>& theirs = owners_.at(other).want.keys;
    std::span<const Bytes> near = keys;
    if (has_many) near = {std::ranges::lower_bound(keys, theirs.front()), std::ranges::upper_bound(keys, theirs.back())};
    if (has_any_of(theirs, near, self.want.shared)) block(id, self, other);
  }
  // Shared first: nobody waits for himself.
  for (const env::KeySpan& span : self.want.shared) queue_shared(id, self, span);
  has_many ? queue_many(id, self) : queue_exclusive(id, self, keys_, keys, self.keys);
  queue_exclusive(id, self, records_, self.want.records, self.records);
  if (self.blockers > 0) return false;
  hold(id, self);
  return true;
}

bool Latches::wait(OwnerId id, const std::vector<Bytes>& keys, const std::vector<env::KeySpan>& spans) {
  if (owners_.empty()) return true;
  Owner self{.want = {}, .reader = true, .holds = false, .blockers = 0, .blocking = {}};
  block(id, self, all_holder_);
  for (const Bytes& key : keys) {
    if (const auto slot = keys_.find(key); slot != keys_.end()) block(id, self, slot->second.holder);
  }
  for (const env::KeySpan& span : spans) {
    for_each_in(keys_, span, [&](const Slot& slot) { block(id, self, slot.holder); });
  }
  for (const OwnerId other : of_many_) {
    const Owner& owner = owners_.at(other);
    if (owner.holds && has_any_of(owner.want.keys, keys, spans)) block(id, self, other);
  }
  if (self.blockers == 0) return true;
  owners_.emplace(id, std::move(self));
  return false;
}

bool Latches::is_held(const Bytes& key) const {
  const auto slot = keys_.find(key);
  if (all_holder_ != 0 || (slot != keys_.end() && slot->second.holder != 0)) return true;
  return std::ranges::any_of(of_many_, [&](OwnerId id) {
    const Owner& owner = owners_.at(id);
    return owner.holds && std::ranges::binary_search(owner.want.keys, key);
  });
}

void Latches::block(OwnerId id, Owner& waiter, OwnerId by) {
  if (by == 0 || by == id) return;
  ++waiter.blockers;
  owners_.at(by).blocking.push_back(id);
}

void Latches::queue_exclusive(OwnerId id, Owner& self, Slots& slots, const std::vector<Bytes>& keys, std::vector<Slots::iterator>& places) {
  places.reserve(keys.size());
  auto next = slots.end();  // large requests have their keys in order
  for (const Bytes& key : keys) {
    const auto at = slots.try_emplace(next, key);
    next = std::next(at);
    Slot& slot = at->second;
    if (slot.last == id) continue;  // named twice
    places.push_back(at);
    for (const OwnerId other : slot.shared) block(id, self, other);
    if (slot.shared.empty()) block(id, self, slot.last);  // else those who share wait for him
    slot.shared.clear();
    slot.last = id;
    if (&slots != &keys_) continue;
    for (const auto& [span, other] : spans_) {
      if (env::bounds(span).contains(key)) block(id, self, other);
    }
  }
}

void Latches::queue_many(OwnerId id, Owner& self) {
  const std::vector<Bytes>& keys = self.want.keys;
  for (auto at = keys_.lower_bound(keys.front()); at != keys_.end() && at->first <= keys.back(); ++at) {
    if (!std::ranges::binary_search(keys, at->first)) continue;
    block(id, self, at->second.last);
    for (const OwnerId other : at->second.shared) block(id, self, other);
  }
  for (const auto& [span, other] : spans_) {
    if (has_any_in(keys, span)) block(id, self, other);
  }
  of_many_.push_back(id);
}

void Latches::queue_shared(OwnerId id, Owner& self, const env::KeySpan& span) {
  if (env::is_point(span)) {
    Slot& slot = keys_[span.start];
    block(id, self, slot.last);
    slot.shared.push_back(id);
    return;
  }
  for_each_in(keys_, span, [&](const Slot& slot) { block(id, self, slot.last); });
  spans_.emplace_back(span, id);
}

void Latches::hold(OwnerId id, Owner& self) {
  DDB_ASSERT(self.blockers == 0);
  DDB_ASSERT(all_holder_ == 0);
  self.holds = true;
  const auto take = [id](Slot& slot) {
    DDB_ASSERT(slot.holder == 0);
    slot.holder = id;
  };
  for (const auto& at : self.keys) take(at->second);
  for (const auto& at : self.records) take(at->second);
  if (self.want.all) all_holder_ = id;
}

void Latches::release(OwnerId id, std::vector<OwnerId>& ready) {
  const auto owner = owners_.find(id);
  DDB_ASSERT(owner != owners_.end());
  DDB_ASSERT(owner->second.blockers == 0);
  const Owner gone = std::move(owner->second);
  owners_.erase(owner);
  leave(id, gone);

  const size_t first = ready.size();
  for (const OwnerId other : gone.blocking) {
    const auto waiter = owners_.find(other);
    DDB_ASSERT(waiter != owners_.end());
    DDB_ASSERT(waiter->second.blockers > 0);
    if (--waiter->second.blockers > 0) continue;
    ready.push_back(other);
    if (waiter->second.reader) {
      owners_.erase(waiter);
    } else {
      hold(other, waiter->second);
    }
  }
  std::sort(ready.begin() + static_cast<std::ptrdiff_t>(first), ready.end());
}

void Latches::leave(OwnerId id, const Owner& self) {
  const auto give_up = [&](Slots& slots, Slots::iterator at) {
    Slot& slot = at->second;
    if (slot.holder == id) slot.holder = 0;
    if (slot.last == id) slot.last = 0;
    std::erase(slot.shared, id);
    if (slot.last == 0 && slot.shared.empty()) slots.erase(at);
  };
  for (const auto& at : self.keys) give_up(keys_, at);
  for (const auto& at : self.records) give_up(records_, at);
  for (const env::KeySpan& span : self.want.shared) {
    const auto found = env::is_point(span) ? keys_.find(span.start) : keys_.end();
    if (found != keys_.end()) give_up(keys_, found);  // else somebody came for it exclusively, and went
  }
  std::erase_if(spans_, [&](const auto& shared) { return shared.second == id; });
  std::erase(of_many_, id);
  if (all_last_ == id) all_last_ = 0;
  if (all_holder_ == id) all_holder_ = 0;
}

void Latches::clear() { *this = Latches{many_}; }

}  // namespace ddb::range
