#include "sql/catalog/deadlock_detector.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <map>
#include <utility>

#include "codec/archive.hpp"
#include "proto/gateways.hpp"
#include "proto/meta_keys.hpp"

namespace ddb::sql {

namespace {

constexpr std::string_view waits_prefix = "lock_wait/";
constexpr Duration look_interval = std::chrono::milliseconds{500};

struct Wait {
  std::vector<uint64_t> blockers;
  std::string name;      // unique for each wait
  Revision published{};  // zero for a wait for a row
};
using WaitsOfAll = std::map<uint64_t, Wait>;

/// Transactions without a session have ids above those of all sessions.
uint64_t waiter_of(const proto::RowLock& lock) { return lock.session != 0 ? lock.session : lock.id.value; }

WaitsOfAll waits_for_rows(const std::vector<proto::RowLock>& locks) {
  WaitsOfAll waits;
  for (const proto::RowLock& lock : locks) {
    if (lock.granted) continue;
    Wait& wait = waits[waiter_of(lock)];
    wait.name = fmt::format("{} {}", lock.id.value, lock.key);
    for (const proto::RowLock* const holder : holders_against(locks, lock)) wait.blockers.push_back(waiter_of(*holder));
  }
  return waits;
}

std::set<uint64_t> reached_from(const WaitsOfAll& waits, uint64_t start) {
  std::set<uint64_t> reached;
  for (std::vector<uint64_t> next{start}; !next.empty();) {
    const auto wait = waits.find(next.back());
    next.pop_back();
    if (wait == waits.end()) continue;
    for (const uint64_t blocker : wait->second.blockers)
      if (reached.insert(blocker).second) next.push_back(blocker);
  }
  return reached;
}

}  // namespace

Result<LeaseId> WaitContext::lease() const {
  const auto known = meta->range(Bytes{proto::gateway_prefix} + gateway(), {});
  if (!known) return std::unexpected(known.error());
  if (known->entries.empty()) return fail(Code::unavailable, "the gateway is not known to the oracle just now", "try again");
  return known->entries[0].lease;
}

std::vector<const proto::RowLock*> holders_against(const std::vector<proto::RowLock>& all, const proto::RowLock& waiter) {
  std::vector<const proto::RowLock*> out;
  auto one = std::ranges::lower_bound(all, waiter.key, {}, &proto::RowLock::key);
  for (; one != all.end() && one->key == waiter.key && one->granted; ++one)
    if (one->id != waiter.id && static_cast<int>(one->mode) + static_cast<int>(waiter.mode) > 4) out.push_back(&*one);
  return out;
}

uint32_t session_named(std::string_view text) {
  text.remove_prefix(text.rfind('/') + 1);
  uint32_t session = 0;
  (void)std::from_chars(text.data(), text.data() + text.size(), session);
  return session;
}

DeadlockDetector::~DeadlockDetector() {
  if (!key_.empty()) (void)room_.meta->txn({}, {{.key = key_, .value = {}, .end = {}, .lease = {}}});
}

bool DeadlockDetector::is_due(Duration waited) {
  if (waited - looked_ < look_interval) return false;
  looked_ = waited;
  return true;
}

Result<bool> DeadlockDetector::is_deadlock(const std::vector<uint32_t>& blockers) {
  if (Bytes value = codec::encode(blockers); value != published_) {
    const auto lease = room_.lease();
    if (!lease) return std::unexpected(lease.error());
    key_ = fmt::format("{}{}/{}", waits_prefix, room_.gateway(), owner_);
    const auto put = room_.meta->txn({}, {{.key = key_, .value = value, .end = {}, .lease = *lease}});
    if (!put) return put.error().code == Code::unknown_outcome ? Result<bool>{false} : std::unexpected(put.error());
    published_ = std::move(value);
  }
  const auto rows = room_.row_locks ? room_.row_locks(true) : Result<std::vector<proto::RowLock>>{};
  WaitsOfAll waits = rows ? waits_for_rows(*rows) : WaitsOfAll{};  // a range that does not answer is no reason to stop waiting
  const auto entries = room_.meta->range(waits_prefix, prefix_end(waits_prefix));
  if (!entries) return std::unexpected(entries.error());
  for (const env::MetaEntry& entry : entries->entries) {
    auto others = codec::decode<std::vector<uint64_t>>(entry.value);
    if (others)
      waits[session_named(entry.key)] = {*std::move(others), std::to_string(entry.mod_revision.value), entry.mod_revision};
  }
  std::set<std::string> circle;
  bool is_newest = true;
  for (const uint64_t member : reached_from(waits, owner_)) {
    if (!reached_from(waits, member).contains(owner_)) continue;
    circle.insert(waits.at(member).name);
    is_newest = is_newest && waits.at(member).published <= waits.at(owner_).published;
  }
  const bool same = std::exchange(seen_, circle) == circle;
  return same && is_newest && !circle.empty();
}

}  // namespace ddb::sql
