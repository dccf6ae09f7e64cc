#include "pg/catalog/table_locks.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <set>

#include "codec/archive.hpp"
#include "sql/catalog/deadlock_detector.hpp"

namespace ddb::pg {

namespace {

constexpr std::string_view locks_prefix = "table_lock/";
constexpr std::string_view locks_end = "table_lock0";  // '0' follows '/'
/// Written by whoever adds to his own entry. No session's: those have a slash.
constexpr std::string_view locks_changed = "table_lock/changed";
constexpr Duration lock_nap_min = std::chrono::milliseconds{2};
constexpr Duration lock_nap_max = std::chrono::milliseconds{50};

/// What a session's entry says.
struct SessionLocks {
  std::vector<TableLock> held;
  std::optional<TableLock> waits;

  bool operator==(const SessionLocks&) const = default;
  static constexpr auto fields() { return FieldList<&SessionLocks::held, &SessionLocks::waits>{}; }
};

struct Session {
  SessionLocks locks;
  Revision since;  // of its entry, which does not change while it waits
};

bool clash(const TableLock& one, const TableLock& other) { return one.table == other.table && exclude(one.mode, other.mode); }

/// All sessions at one revision of the store.
class Everybody {
 public:
  static Result<Everybody> read(env::Meta& meta) {
    const auto known = meta.range(locks_prefix, locks_end);
    if (!known) return std::unexpected(known.error());
    Everybody out;
    for (const env::MetaEntry& entry : known->entries) {
      if (entry.key == locks_changed) {
        out.changed_ = entry.mod_revision;
        continue;
      }
      auto locks = codec::decode<SessionLocks>(entry.value);
      if (!locks) return std::unexpected(locks.error());
      out.sessions_[entry.key] = {*std::move(locks), entry.mod_revision};
    }
    return out;
  }

  Revision changed() const { return changed_; }
  const std::map<std::string, Session>& sessions() const { return sessions_; }
  /// Its entry; nullptr: there is none.
  const Session* find(const std::string& key) const {
    const auto found = sessions_.find(key);
    return found == sessions_.end() ? nullptr : &found->second;
  }

  /// Another holds what excludes it, or waits for that before it (TL3).
  bool is_blocked(const std::string& key, const TableLock& wanted) const {
    if (!holders(key, wanted).empty()) return true;
    const Session* const own = find(key);
    const bool queued = own != nullptr && own->locks.waits == wanted;
    return std::ranges::any_of(sessions_, [&](const auto& entry) {
      const auto& [other, session] = entry;
      const bool first =
          other != key && session.locks.waits && clash(*session.locks.waits, wanted) && (!queued || session.since < own->since);
      return first && !waits_for(other, *session.locks.waits, key, true);
    });
  }
  /// The sessions that hold what excludes it; if there are none, those that wait for that.
  std::vector<uint32_t> blockers(const std::string& key, const TableLock& wanted) const {
    std::vector<uint32_t> out;
    for (const std::string& holder : holders(key, wanted)) out.push_back(sql::session_named(holder));
    if (!out.empty()) return out;
    for (const auto& [other, session] : sessions_)
      if (other != key && session.locks.waits && clash(*session.locks.waits, wanted)) out.push_back(sql::session_named(other));
    return out;
  }
  /// TL2: who holds it waits for the session.
  bool is_deadlock(const std::string& key, const TableLock& wanted) const { return waits_for(key, wanted, key, false); }

 private:
  std::vector<std::string> holders(const std::string& key, const TableLock& wanted) const {
    std::vector<std::string> out;
    for (const auto& [other, session] : sessions_)
      if (other != key && std::ranges::any_of(session.locks.held, [&](const TableLock& held) { return clash(held, wanted); }))
        out.push_back(other);
    return out;
  }

  /// Through others, if need be. `queues`: also for those who only wait before it.
  bool waits_for(const std::string& from, const TableLock& wanted, const std::string& whom, bool queues) const {
    std::set<std::string> seen;
    std::vector<std::pair<std::string, TableLock>> left{{from, wanted}};
    while (!left.empty()) {
      const auto [key, lock] = std::move(left.back());
      left.pop_back();
      std::vector<std::string> next = holders(key, lock);
      const Session* const own = queues ? find(key) : nullptr;
      for (const auto& [other, session] : sessions_)
        if (own != nullptr && other != key && session.locks.waits && clash(*session.locks.waits, lock) &&
            session.since < own->since)
          next.push_back(other);
      for (const std::string& other : next) {
        if (other == whom) return true;
        const Session& session = sessions_.at(other);
        if (session.locks.waits && seen.insert(other).second) left.emplace_back(other, *session.locks.waits);
      }
    }
    return false;
  }

  std::map<std::string, Session> sessions_;
  Revision changed_;
};

}  // namespace

Result<TableLocks::Answer> TableLocks::take(std::span<const TableLock> wanted, std::optional<Duration> patience,
                                            const bool& interrupted, bool holds_others) {
  if (room_.meta == nullptr) return Answer{};
  const auto lease = room_.lease();
  if (!lease) return std::unexpected(lease.error());
  if (!held_.empty() && lease_ != *lease)
    return ddb::fail(Code::conflict, "the transaction has lost its locks: the gateway was out of touch for too long",
                     "restart the transaction");
  lease_ = *lease;
  const std::string key = Bytes{locks_prefix} + room_.gateway() + "/" + std::to_string(owner_);
  const auto put = [&](const SessionLocks& locks) {
    return env::MetaOp{.key = key, .value = codec::encode(locks), .end = {}, .lease = *lease};
  };
  const auto over = [](std::vector<uint32_t>* blockers) { blockers->clear(); };
  const std::unique_ptr<std::vector<uint32_t>, decltype(over)> waiting{&blockers_, over};
  sql::DeadlockDetector watch{room_.waits(), owner_};
  for (Duration nap = lock_nap_min, waited{};;) {
    const auto all = Everybody::read(*room_.meta);
    if (!all) return std::unexpected(all.error());
    // What the store says is so: a write of which nobody heard may have come to pass, and a lease may have run out.
    const Session* const own = all->find(key);
    const SessionLocks before = own == nullptr ? SessionLocks{} : own->locks;
    SessionLocks after{.held = before.held, .waits = {}};
    size_t at = 0;
    for (; at < wanted.size(); ++at) {
      if (std::ranges::find(after.held, wanted[at]) != after.held.end()) continue;
      if (all->is_blocked(key, wanted[at])) break;
      after.held.push_back(wanted[at]);
    }
    held_ = before.held;
    std::optional<Answer> answer;
    if (at == wanted.size()) answer = Answer{};
    else if (interrupted) answer = Answer{Outcome::interrupted, at};
    else if (patience && waited >= *patience) answer = Answer{Outcome::busy, at};
    else if (all->is_deadlock(key, wanted[at])) answer = Answer{Outcome::deadlock, at};
    if (!answer && (holds_others || !after.held.empty()) && watch.is_due(waited)) {
      const auto ends = watch.is_deadlock(all->blockers(key, wanted[at]));
      if (!ends) return std::unexpected(ends.error());
      if (*ends) answer = Answer{Outcome::deadlock, at};
    }
    if (!answer) after.waits = wanted[at];
    if (after != before) {
      key_ = key;
      sure_ = false;
      // TL1: nobody has added anything since `all` was read.
      const auto done = room_.meta->txn({{Bytes{locks_changed}, all->changed()}},
                                        {{.key = Bytes{locks_changed}, .value = "1", .end = {}, .lease = {}}, put(after)});
      if (!done && done.error().code != Code::unknown_outcome) return std::unexpected(done.error());
      if (!done || !done->succeeded) continue;
      held_ = after.held;
    }
    sure_ = !after.waits;
    if (answer) return *answer;
    const Duration left = patience ? std::min(nap, *patience - waited) : nap;
    blockers_ = all->blockers(key, wanted[at]);
    room_.sleep(left);
    waited += left;
    nap = std::min(2 * nap, lock_nap_max);
  }
}

Result<std::vector<TableLocks::Listed>> TableLocks::all() const {
  std::vector<Listed> out;
  if (room_.meta == nullptr) return out;
  const auto everybody = Everybody::read(*room_.meta);
  if (!everybody) return std::unexpected(everybody.error());
  for (const auto& [key, session] : everybody->sessions()) {
    for (const TableLock& held : session.locks.held) out.push_back({sql::session_named(key), held, true});
    if (session.locks.waits) out.push_back({sql::session_named(key), *session.locks.waits, false});
  }
  return out;
}

Result<void> TableLocks::unlock_since(size_t kept) {
  if (key_.empty()) return {};
  return give_back({held_.begin(), held_.begin() + static_cast<ptrdiff_t>(std::min(kept, held_.size()))});
}

/// All but `kept`. Where the store does not answer, the next call tries again.
Result<void> TableLocks::give_back(Held kept) {
  if (key_.empty() || (sure_ && held_ == kept && !kept.empty())) return {};
  env::MetaOp change{.key = key_, .value = {}, .end = {}, .lease = {}};
  if (!kept.empty()) {
    const auto lease = room_.lease();
    if (!lease) return std::unexpected(lease.error());
    change.value = codec::encode(SessionLocks{.held = kept, .waits = {}});
    change.lease = *lease;
  }
  const auto done = room_.meta->txn({}, {change});
  if (!done) return std::unexpected(done.error());
  if (kept.empty()) key_.clear();
  sure_ = true;
  held_ = std::move(kept);
  return {};
}

}  // namespace ddb::pg
