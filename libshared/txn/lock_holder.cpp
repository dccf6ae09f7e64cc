#include "txn/lock_holder.hpp"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "base/rule.hpp"

namespace ddb::txn {

namespace {

constexpr size_t locked_max = 110'000;           // keys that are remembered; beyond, one of each range
constexpr size_t unlocked_together_max = 1'024;  // keys of one request
constexpr size_t looked_for_max = 4'096;         // writes that are looked through for the ranges that they unlock

/// `others`: the keys that the other transactions of the circle wait for.
Error deadlock(const Bytes& key, const std::vector<Bytes>& others) {
  std::string message = "deadlock detected: key " + to_hex(key);
  for (size_t i = 0; i < others.size(); ++i) {
    message += i == 0 ? " is locked by a transaction that waits for " : " whose holder waits for ";
    message += others[i].empty() ? "a row" : "key " + to_hex(others[i]);
  }
  return {Code::deadlock, message + " which this one has locked", "run it again", key};
}

/// The first key after those of the range that holds `key`.
std::set<Bytes>::const_iterator range_end(const std::set<Bytes>& keys, const Bytes& key, const Ranges& ranges) {
  const env::KeySpan range = ranges.range_of(key);
  return range.end.empty() ? keys.end() : keys.lower_bound(std::max(range.end, key + '\0'));
}

Error about(const Error& why, const Bytes& key) { return why.code == Code::busy ? busy(key) : why; }

}  // namespace

Error busy(const Bytes& key) {
  return {Code::busy, "key " + to_hex(key) + " is locked by another transaction", "run the statement again later", key};
}

void LockHolder::stamp(proto::ReadRequest& request) {
  request.update_id = timeline_.id();
  request.holds_turns = !locked_.empty();
  request.number = ++lock_requests_;
  request.session = options_.session;
  request.is_leased = options_.leases_locks;
}

void LockHolder::note_locked(std::span<const Bytes> keys) {
  for (const Bytes& key : keys) {
    if (locked_.size() >= locked_max) {
      const env::KeySpan range = ranges_.range_of(key);
      const auto known = locked_.keys().lower_bound(range.start);
      if (known != locked_.keys().end() && (range.end.empty() || *known < range.end)) continue;
    }
    locked_.add(key);
  }
}

/// Where the last word has yet to be answered, the next one has to wait.
void LockHolder::keep_locks() {
  if (locked_.empty() || !DDB_KEEPS("K10.keep")) return;
  const std::set<Bytes>& keys = locked_.keys();
  for (auto key = keys.begin(); key != keys.end(); key = range_end(keys, *key, ranges_)) {
    const Bytes range = ranges_.range_of(*key).start;
    if (!keeping_.insert(range).second) continue;
    calls_.call(*key, proto::KeepRequest{timeline_.id(), *key, circle_.waits()},
                [this, range](Answer) { keeping_.erase(range); });
  }
}

std::optional<Error> LockHolder::must_wait(const Bytes& key, const proto::GiveWay& way) {
  if (!circle_.told(timeline_.id(), way)) {
    keep_locks();
    return std::nullopt;
  }
  Error found = deadlock(key, circle_.others_keys());
  unlock(key);
  return found;
}

void LockHolder::unlock(const Bytes& key) {
  circle_.end();
  if (!locked_.keys().contains(key)) give_back({key}, false, lock_requests_);
}

Error LockHolder::stop_waiting(const Bytes& key, const Error& why) {
  unlock(key);
  return about(why, key);
}

/// `all`: and whatever else it has locked in their ranges. Otherwise locks of requests after `number` stay (K10). If a range
/// turns out to have been split, the other half is told next.
void LockHolder::give_back(std::set<Bytes> keys, bool all, uint32_t number) {
  while (!keys.empty()) {
    std::set<Bytes> some;
    const auto end = range_end(keys, *keys.begin(), ranges_);
    while (keys.begin() != end && (all || some.size() < unlocked_together_max))
      some.insert(some.end(), keys.extract(keys.begin()));
    proto::LeaveRequest request{.update_id = timeline_.id(), .key = *some.begin(), .number = number, .all = all};
    if (!all) request.more.assign(std::next(some.begin()), some.end());
    const Bytes first = request.key;
    calls_.call(first, std::move(request), [this, all, number, some = std::move(some)](Answer) {
      give_back({range_end(some, *some.begin(), ranges_), some.end()}, all, number);
    });
  }
}

void LockHolder::release_unused(std::set<Bytes> keys, uint32_t number) {
  std::erase_if(keys, [&](const Bytes& key) { return locked_.keys().contains(key); });
  if (DDB_KEEPS("PF3")) give_back(std::move(keys), false, number);
}

void LockHolder::release_after(size_t count) { give_back(locked_.take_after(count), false, lock_requests_); }

/// A commit has said so itself in the ranges that it has written in.
void LockHolder::leave(std::span<const env::Write> committed) {
  circle_.end();
  if (locked_.empty() || !DDB_KEEPS("K7")) return;
  std::set<Bytes> keys = locked_.take_after(0);
  for (size_t i = 0; i < std::min(committed.size(), looked_for_max) && !keys.empty(); ++i) {
    const Bytes& written = committed[i].key;
    keys.erase(keys.lower_bound(ranges_.range_of(written).start), range_end(keys, written, ranges_));
  }
  give_back(std::move(keys), true, 0);
}

void LockHolder::restore(LockedRows locked) {
  keeping_.clear();
  locked_ = std::move(locked);
}

env::HeldLocks LockHolder::pass_locks() {
  const std::set<Bytes> keys = locked_.take_after(0);
  return {.id = timeline_.id(), .keys = {keys.begin(), keys.end()}, .requests = lock_requests_};
}

void LockHolder::take_locks(const env::HeldLocks& locks) {
  has_taken_locks_ = true;
  lock_requests_ = locks.requests;
  circle_ = DeadlockProbe{locks.requests};
  note_locked(locks.keys);
}

}  // namespace ddb::txn
