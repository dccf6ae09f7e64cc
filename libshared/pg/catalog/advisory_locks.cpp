#include "pg/catalog/advisory_locks.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "base/assert.hpp"
#include "sql/catalog/deadlock_detector.hpp"

namespace ddb::pg {

namespace {

constexpr Duration nap_min = std::chrono::milliseconds{5};
constexpr uint32_t unknown_session = 0;
constexpr size_t erased_together = 50;
constexpr Duration nap_max = std::chrono::milliseconds{200};

constexpr std::string_view key_prefix = "advisory_lock/";
constexpr std::string_view shared_value = "shared";

bool is_shared_mode(std::string_view name) { return name.ends_with(AdvisoryLocks::shared_suffix); }
/// The first key of a lock, in either mode.
Bytes key_of(const std::string& name) { return Bytes{key_prefix} + name.substr(0, name.find('/')); }

env::MetaOp lock_entry(Bytes key, std::string_view value, LeaseId lease = {}) {
  return {.key = std::move(key), .value = Bytes{value}, .end = {}, .lease = lease};
}
env::MetaOp no_lock_entry(Bytes key) { return {.key = std::move(key), .value = {}, .end = {}, .lease = {}}; }

/// The keys of one lock at one revision of the store.
struct LockHolders {
  Revision revision{};  // of its first key; zero: there is none
  std::string sole{};
  std::map<std::string, Revision> sharers{};

  static Result<LockHolders> read(env::Meta& meta, const Bytes& key) {
    const auto known = meta.range(key, key + '0');  // which follows '/'
    if (!known) return std::unexpected(known.error());
    LockHolders out;
    for (const env::MetaEntry& entry : known->entries) {
      if (entry.key == key) out.revision = entry.mod_revision, out.sole = entry.value == shared_value ? "" : entry.value;
      else if (entry.key[key.size()] == '/') out.sharers[entry.value] = entry.mod_revision;
    }
    return out;
  }

  /// The other sessions that keep `holder` from the lock.
  std::vector<uint32_t> blockers_of(const std::string& holder, bool shares) const {
    if (!sole.empty() && sole != holder) return {sql::session_named(sole)};
    std::vector<uint32_t> out;
    for (const auto& [other, since] : sharers)
      if (!shares && other != holder) out.push_back(sql::session_named(other));
    return out;
  }
};

}  // namespace

void AdvisoryLocks::hold(const std::string& name, Held& held, bool until_commit) {
  if (!until_commit) {
    ++held.by_session;
    counts_.emplace_back(name, 1);
  } else if (!std::exchange(held.by_transaction, true)) {
    of_transaction_.push_back(name);
  }
}

Result<bool> AdvisoryLocks::take(const std::string& name, bool until_commit) {
  const auto others = try_take(name, until_commit);
  return others ? Result<bool>{others->empty()} : std::unexpected(others.error());
}

/// Returns the sessions that are in the way; none: it has the lock.
Result<std::vector<uint32_t>> AdvisoryLocks::try_take(const std::string& name, bool until_commit) {
  if (room_.meta == nullptr) return fail(Code::refused, "there are no advisory locks here");
  const auto lease = room_.lease();
  if (!lease) return std::unexpected(lease.error());
  if (const auto held = held_.find(name); held != held_.end()) {
    if (held->second.lease == *lease) return hold(name, held->second, until_commit), std::vector<uint32_t>{};
    if (!held->second.by_transaction) held_.erase(held);  // otherwise the commit has to fail, even if this error is caught
    find_oldest();
    Error lost{Code::conflict, "advisory lock " + name + " was lost: the gateway was out of touch for too long",
               "restart the transaction"};
    return std::unexpected(
        std::move(lost).with(SqlState::object_not_in_prerequisite_state));  // after 40001, a retry would hide the loss
  }
  const std::string holder = room_.gateway() + "/" + std::to_string(owner_);
  const bool shares = is_shared_mode(name);
  const Bytes first = key_of(name), own = shares ? fmt::format("{}{}/{}", key_prefix, name, holder) : first;
  Revision revision;
  for (LockHolders holders; revision == Revision{};) {  // at first it takes the lock for free
    std::vector changes{lock_entry(own, holder, *lease)};
    if (shares && holders.sole.empty()) changes.push_back(lock_entry(first, shared_value));
    const auto put = room_.meta->txn({{first, holders.revision}}, std::move(changes));
    if (!put && put.error().code != Code::unknown_outcome) return std::unexpected(put.error());
    if (put && put->succeeded) {
      revision = put->revision;
      break;
    }
    auto now = LockHolders::read(*room_.meta, first);
    if (!now) return std::unexpected(now.error());
    holders = *std::move(now);
    if (auto others = holders.blockers_of(holder, shares); !others.empty()) return others;
    if (shares && holders.sharers.contains(holder)) revision = holders.sharers.at(holder);  // the write has come to pass
    if (!shares && holders.sole == holder) revision = holders.revision;
    if (!put && revision == Revision{}) return std::vector{unknown_session};  // the caller decides whether to ask again
  }
  if (held_.empty()) oldest_ = *lease;
  hold(name, held_.try_emplace(name, Held{.revision = revision, .lease = *lease, .key = own}).first->second, until_commit);
  return std::vector<uint32_t>{};
}

Result<void> AdvisoryLocks::wait_for(const std::string& name, bool until_commit, std::optional<Duration> patience) {
  const auto is_blocked = [&]() -> Result<bool> {
    auto others = try_take(name, until_commit);
    if (!others) return std::unexpected(others.error());
    waited_out_ = *std::move(others);
    if (!waited_out_.empty()) awaited_ = Taken{name, waited_out_.front()};
    return !waited_out_.empty();
  };
  auto waited = wait_while(is_blocked, patience);
  awaited_.reset(), waited_out_.clear();
  return waited;
}

Result<void> AdvisoryLocks::wait_out(const std::function<Result<std::vector<uint32_t>>()>& blockers,
                                     std::optional<Duration> patience) {
  const auto is_blocked = [&]() -> Result<bool> {
    auto now = blockers();
    if (!now) return std::unexpected(now.error());
    waited_out_ = *std::move(now);
    return !waited_out_.empty();
  };
  holds_rows_ = true;  // TRUNCATE has locked the gates of its tables
  auto waited = wait_while(is_blocked, patience);
  waited_out_.clear();
  return waited;
}

/// `is_blocked` keeps blockers() up to date.
Result<void> AdvisoryLocks::wait_while(const std::function<Result<bool>()>& is_blocked, std::optional<Duration> patience) {
  sql::DeadlockDetector watch{room_.waits(), owner_};
  for (Duration nap = nap_min, waited{};; nap = std::min(2 * nap, nap_max)) {
    const auto blocked = is_blocked();
    if (!blocked) return std::unexpected(blocked.error());
    if (!*blocked) return {};
    if (patience && waited >= *patience) return fail(Code::busy, "canceling statement due to lock timeout");
    if (holds_any() && watch.is_due(waited) && !blockers().empty()) {
      const auto ends = watch.is_deadlock(blockers());
      if (!ends) return std::unexpected(ends.error());
      if (*ends) return fail(Code::deadlock, "deadlock detected");
    }
    const Duration left = patience ? std::min(nap, *patience - waited) : nap;
    room_.sleep(left);
    waited += left;
    if (interrupted_) return interruption();
  }
}

Result<std::vector<AdvisoryLocks::Taken>> AdvisoryLocks::all_taken() const {
  std::vector<Taken> out;
  if (room_.meta == nullptr) return out;
  constexpr std::string_view behind = "advisory_lock0";  // '0' follows '/'
  const auto known = room_.meta->range(key_prefix, behind);
  if (!known) return std::unexpected(known.error());
  for (const env::MetaEntry& entry : known->entries) {
    std::string name = entry.key.substr(key_prefix.size());
    if (const size_t slash = name.find('/'); slash != name.npos) name.resize(slash + shared_suffix.size());
    if (entry.value != shared_value) out.push_back({.name = std::move(name), .owner = sql::session_named(entry.value)});
  }
  return out;
}

Result<void> AdvisoryLocks::sleep(Duration time) {
  if (!room_.sleep) return fail(SqlState::feature_not_supported, "pg_sleep() is not supported here");
  while (time > Duration::zero() && !interrupted_) {
    const Duration nap = std::min<Duration>(time, nap_max);
    room_.sleep(nap);
    time -= nap;
  }
  return interrupted_ ? interruption() : Result<void>{};
}

Result<void> AdvisoryLocks::yield() {
  if (room_.sleep) room_.sleep(std::chrono::microseconds{1});
  return interrupted_ ? interruption() : Result<void>{};
}

/// Whoever has it by now, if the lease has run out, keeps it: then it is false.
Result<bool> AdvisoryLocks::erase(std::map<std::string, Held>::iterator lock) {
  DDB_ASSERT(lock->second.is_unused());
  const Bytes key = lock->second.key, first = key_of(lock->first);
  const bool stays_shared = held_.contains(lock->first + std::string{shared_suffix});
  const auto done =
      room_.meta->txn({{key, lock->second.revision}}, {stays_shared ? lock_entry(key, shared_value) : no_lock_entry(key)});
  held_.erase(lock);
  if (key != first)  // the last to share a lock removes its first key
    if (const auto left = LockHolders::read(*room_.meta, first); left && left->sole.empty() && left->sharers.empty())
      (void)room_.meta->txn({{first, left->revision}}, {no_lock_entry(first)});
  if (!done || !done->succeeded) find_oldest();
  return done ? Result<bool>{done->succeeded} : std::unexpected(done.error());
}

void AdvisoryLocks::find_oldest() {
  const auto oldest = std::ranges::min_element(held_, {}, [](const auto& lock) { return lock.second.lease; });
  if (oldest != held_.end()) oldest_ = oldest->second.lease;
}

uint64_t AdvisoryLocks::lasting() const {
  uint64_t count = 0;
  for (const auto& [name, held] : held_) count += held.by_session;
  return count;
}

Result<bool> AdvisoryLocks::has_lost() {
  if (held_.empty() && !tables_.lease()) return false;
  const auto now = room_.lease();
  if (!now) return std::unexpected(now.error());
  const size_t lost = std::erase_if(held_, [&](const auto& lock) { return lock.second.lease != *now; });
  oldest_ = *now;
  return lost > 0 || (tables_.lease() && tables_.lease() != *now);
}

/// Erases the unused ones that it does not share, as many as one request takes. Where one was lost none is erased.
void AdvisoryLocks::erase_together() {
  std::vector<std::map<std::string, Held>::iterator> ending;
  for (auto lock = held_.begin(); lock != held_.end(); ++lock)
    if (lock->second.is_unused() && !is_shared_mode(lock->first) && !held_.contains(lock->first + std::string{shared_suffix}))
      ending.push_back(lock);
  for (size_t first = 0; ending.size() > 1 && first < ending.size(); first += erased_together) {
    std::vector<env::MetaCompare> there;
    std::vector<env::MetaOp> changes;
    const auto some = std::span{ending}.subspan(first, std::min(erased_together, ending.size() - first));
    for (const auto& lock : some) {
      there.push_back({key_of(lock->first), lock->second.revision});
      changes.push_back(no_lock_entry(lock->second.key));
    }
    const auto done = room_.meta->txn(there, changes);
    if (!done || !done->succeeded) return;
    for (const auto& lock : some) held_.erase(lock);
  }
}

Result<bool> AdvisoryLocks::give_back(const std::string& name) {
  const auto lock = held_.find(name);
  if (lock == held_.end() || lock->second.by_session == 0) return false;
  --lock->second.by_session;
  counts_.emplace_back(name, -1);
  return lock->second.is_unused() ? erase(lock) : true;
}

Result<void> AdvisoryLocks::give_all_back() {
  for (auto& [name, held] : held_) counts_.emplace_back(name, -static_cast<int64_t>(std::exchange(held.by_session, 0)));
  return erase_unused();
}

Result<void> AdvisoryLocks::unlock_since(const Mark& mark) {
  auto tables = tables_.unlock_since(mark.tables);
  if (of_transaction_.size() <= mark.of_transaction) return tables;
  for (; of_transaction_.size() > mark.of_transaction; of_transaction_.pop_back())
    if (const auto lock = held_.find(of_transaction_.back()); lock != held_.end()) lock->second.by_transaction = false;
  const auto others = erase_unused();
  return tables ? others : tables;
}

bool AdvisoryLocks::count_as_at(const Mark& mark) {
  const size_t kept = std::min(mark.counts, counts_.size());
  std::map<std::string, int64_t> added;
  for (const auto& [name, count] : std::span{counts_}.subspan(kept)) added[name] += count;
  std::erase_if(added, [](const auto& one) { return one.second == 0; });
  if (!std::ranges::all_of(added, [&](const auto& one) { return take(one.first, true).value_or(false); })) return false;
  for (const auto& [name, count] : added) {
    uint64_t& held = held_.at(name).by_session;
    held = static_cast<uint64_t>(std::max<int64_t>(static_cast<int64_t>(held) - count, 0));  // a lost lock has lost its count
  }
  counts_.resize(kept);
  return true;
}

Result<void> AdvisoryLocks::erase_unused() {
  Result<void> done;
  erase_together();
  for (auto lock = held_.begin(); lock != held_.end();) {
    const auto next = std::next(lock);
    if (lock->second.is_unused()) {
      if (const auto erased = erase(lock); !erased) done = std::unexpected(erased.error());
    }
    lock = next;
  }
  return done;
}

}  // namespace ddb::pg
