#include "pg/catalog/row_locks.hpp"

#include <algorithm>

#include "codec/key.hpp"
#include "pg/catalog/named_rows.hpp"
#include "pg/catalog/values.hpp"
#include "pg/type/array.hpp"
#include "sql/catalog/deadlock_detector.hpp"
#include "sql/catalog/definition_locks.hpp"
#include "sql/row/key_literal.hpp"

namespace ddb::pg {

namespace {

using codec::Value;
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

std::vector<CatalogRow> locked_rows(const Environment& environment) {
  NamedRows out{"pg_locks"};
  for (const proto::RowLock& one : all_locks(environment)) {
    out.add({{"locktype", text(sql::is_definition_key(one.key) ? "relation" : "tuple")},
             {"database", number(open_database)},
             {"relation", number(oid_of(table_of(one.key)))},
             {"virtualtransaction", text(std::to_string(one.session) + "/" + std::to_string(one.id.value))},
             {"pid", number(static_cast<int64_t>(one.session))},
             {"mode", text(name_of(one.mode))},
             {"granted", boolean(one.granted)},
             {"fastpath", boolean(false)}});
  }
  return out.take();
}

/// Keys are values of columns, which not everybody may read.
std::vector<CatalogRow> ddb_row_locks(const Environment& environment, const sql::Schema& schema, sqlite3*) {
  NamedRows out{"ddb_row_locks"};
  const bool sees_keys = is_superuser(environment);
  const auto all = all_locks(environment);
  for (const proto::RowLock& one : all) {
    const sql::KeyName name = sql::name_of_key(schema, one.key);
    Array held_up_by;
    if (!one.granted)
      for (const int64_t process : blockers(all, one)) held_up_by.emplace_back(std::to_string(process));
    out.add({{"relation", name.table.empty() ? null() : text(name.table)},
             {"key", name.table.empty() || name.literals.empty() || !sees_keys ? null() : text(name.literals)},
             {"pid", number(static_cast<int64_t>(one.session))},
             {"mode", text(name_of(one.mode))},
             {"granted", boolean(one.granted)},
             {"seconds", Value{one.since_ms / 1000.0}},
             {"blocked_by", text(array_text(held_up_by))}});
  }
  return out.take();
}

}  // namespace ddb::pg
