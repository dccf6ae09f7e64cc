// Who holds and who waits for locks of rows, of LOCK TABLE, and advisory ones, through any gateway.
#include <algorithm>
#include <array>
#include <charconv>

#include "codec/key.hpp"
#include "pg/catalog/values.hpp"
#include "sql/catalog/deadlock_detector.hpp"
#include "sql/catalog/definition_locks.hpp"
#include "sql/row/key_literal.hpp"

namespace ddb::pg {

namespace {

using namespace catalog;

std::vector<proto::RowLock> known_locks(const Environment& environment, bool awaited) {
  if (!environment.row_locks) return {};
  auto locks = environment.row_locks(awaited).value_or(std::vector<proto::RowLock>{});
  for (proto::RowLock& one : locks) one.session = sql::shown_session(one.session);
  return locks;
}

/// So many are listed at most. Rows that somebody waits for are always among them.
std::vector<proto::RowLock> all_locks(const Environment& environment) {
  auto all = known_locks(environment, false);
  if (all.size() < row_locks_listed_max) return all;
  const Bytes last = all.back().key;
  std::erase_if(all, [&](const proto::RowLock& one) { return one.key == last; });
  for (proto::RowLock& one : known_locks(environment, true))
    if (one.key >= last) all.push_back(std::move(one));
  return all;
}

/// As PostgreSQL names the locks of rows.
std::string_view name_of(env::LockMode mode) {
  switch (mode) {
    case env::LockMode::key_share: return "AccessShareLock";
    case env::LockMode::share: return "RowShareLock";
    case env::LockMode::no_key_update: return "ExclusiveLock";
    default: return "AccessExclusiveLock";
  }
}

/// Whom one that waits waits for.
std::vector<int64_t> blockers(const std::vector<proto::RowLock>& all, const proto::RowLock& waiter) {
  std::vector<int64_t> out;
  for (const proto::RowLock* const one : sql::holders_against(all, waiter)) {
    const auto process = static_cast<int64_t>(one->session);
    if (std::ranges::find(out, process) == out.end()) out.push_back(process);
  }
  return out;
}

uint64_t table_of(BytesView key) {
  uint64_t table = 0, index = 0;
  return codec::take_key_prefix(key, table, index) ? table : 0;
}

void add_lock(Rows& out, std::string_view type, uint64_t session, std::string_view mode, bool granted, uint64_t transaction = 0) {
  out.add("locktype, database, pid, mode, granted, fastpath", {type, open_database, session, mode, granted, false});
  out.set("virtualtransaction", {std::to_string(session) + "/" + std::to_string(transaction)});
}

void add_advisory_lock(Rows& out, const std::string& name, uint32_t session, bool granted) {
  const auto part = [&](size_t begin) {
    int64_t value = 0;
    (void)std::from_chars(name.data() + begin, name.data() + name.size(), value);
    return value;
  };
  constexpr int64_t half = 0xffff'ffff;
  const size_t comma = name.find(',');
  const bool two = comma != std::string::npos;  // numbers, and not one of 64 bits
  add_lock(out, "advisory", session, name.ends_with(AdvisoryLocks::shared_suffix) ? "ShareLock" : "ExclusiveLock", granted);
  out.set("classid, objid, objsubid",
          {(two ? part(0) : part(0) >> 32) & half, (two ? part(comma + 1) : part(0)) & half, two ? 2 : 1});
}

void add_advisory_locks(Rows& out, const Environment& environment) {
  const auto taken = environment.locks->all_taken().value_or(std::vector<AdvisoryLocks::Taken>{});
  for (const AdvisoryLocks::Taken& one : taken) add_advisory_lock(out, one.name, one.owner, true);
  if (taken.empty() || !environment.activity) return;
  // Only gateways know who waits. A lock of the same name in another database has another holder.
  for (const Activity& waiter : environment.activity()) {
    const auto blocks = [&](const AdvisoryLocks::Taken& one) { return std::ranges::count(waiter.blocked_by, one.owner) > 0; };
    if (!waiter.advisory_lock.empty() && std::ranges::any_of(taken, blocks))
      add_advisory_lock(out, waiter.advisory_lock, waiter.process, false);
  }
}

void pg_locks(Rows& out, const Schema&) {
  constexpr std::array modes{"AccessShareLock", "RowShareLock",          "RowExclusiveLock", "ShareUpdateExclusiveLock",
                             "ShareLock",       "ShareRowExclusiveLock", "ExclusiveLock",    "AccessExclusiveLock"};
  for (const proto::RowLock& one : all_locks(out.environment)) {
    add_lock(out, sql::is_definition_key(one.key) ? "relation" : "tuple", one.session, name_of(one.mode), one.granted,
             one.id.value);
    out.set("relation", {oid_of(table_of(one.key))});
  }
  if (out.environment.locks == nullptr) return;
  for (const TableLocks::Listed& one : out.environment.locks->tables().all().value_or(std::vector<TableLocks::Listed>{})) {
    add_lock(out, "relation", one.owner, modes[std::min(static_cast<size_t>(one.lock.mode), modes.size() - 1)], one.granted);
    out.set("relation", {oid_of(one.lock.table)});
  }
  add_advisory_locks(out, out.environment);
}

/// The locks of rows for people: names, keys, and how long. Keys are values of columns, which not everybody may read.
void ddb_row_locks(Rows& out, const Schema& schema) {
  const bool sees_keys = is_superuser(out.environment);
  const auto all = all_locks(out.environment);
  for (const proto::RowLock& one : all) {
    const sql::KeyName name = sql::name_of_key(schema, one.key);
    Array held_up_by;
    if (!one.granted)
      for (const int64_t process : blockers(all, one)) held_up_by.emplace_back(std::to_string(process));
    out.add({or_null(name.table), only_if(sees_keys && !name.table.empty(), or_null(name.literals)), one.session,
             name_of(one.mode), one.granted, one.since_ms / 1000.0, held_up_by});
  }
}

}  // namespace

std::vector<int64_t> blocking(const Environment& environment, int64_t process) {
  std::vector<int64_t> out;
  for (const Activity& one : environment.activity ? environment.activity() : std::vector<Activity>{})
    if (one.process == process && !one.blocked_by.empty()) return {one.blocked_by.begin(), one.blocked_by.end()};
  const auto all = known_locks(environment, true);
  for (const proto::RowLock& one : all) {
    if (one.granted || static_cast<int64_t>(one.session) != process) continue;
    for (const int64_t other : blockers(all, one))
      if (std::ranges::find(out, other) == out.end()) out.push_back(other);
  }
  return out;
}

const Catalogs lock_views{
    {"pg_locks", pg_locks, Catalog::changes},
    {"ddb_row_locks", ddb_row_locks, Catalog::changes},
};

}  // namespace ddb::pg
