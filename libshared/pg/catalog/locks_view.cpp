#include "pg/catalog/locks_view.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <iterator>

#include "pg/catalog/named_rows.hpp"
#include "pg/catalog/row_locks.hpp"
#include "pg/catalog/values.hpp"

namespace ddb::pg {

namespace {

using namespace catalog;

void add_lock(NamedRows& out, std::string_view type, uint32_t session, std::string_view mode, bool granted) {
  out.add({{"locktype", text(type)},
           {"database", number(open_database)},
           {"virtualtransaction", text(std::to_string(session) + "/0")},
           {"pid", number(session)},
           {"mode", text(mode)},
           {"granted", boolean(granted)},
           {"fastpath", boolean(false)}});
}

void add_advisory_lock(NamedRows& out, const std::string& name, uint32_t session, bool granted) {
  const auto part = [&](size_t begin) {
    int64_t value = 0;
    (void)std::from_chars(name.data() + begin, name.data() + name.size(), value);
    return value;
  };
  constexpr int64_t half = 0xffff'ffff;
  const size_t comma = name.find(',');
  const bool two = comma != std::string::npos;  // numbers, and not one of 64 bits
  add_lock(out, "advisory", session, "ExclusiveLock", granted);
  out.set("classid", number((two ? part(0) : part(0) >> 32) & half));
  out.set("objid", number((two ? part(comma + 1) : part(0)) & half));
  out.set("objsubid", number(two ? 2 : 1));
}

void add_advisory_locks(NamedRows& out, const Environment& environment) {
  const auto taken = environment.locks->all_taken().value_or(std::vector<AdvisoryLocks::Taken>{});
  for (const AdvisoryLocks::Taken& one : taken) add_advisory_lock(out, one.name, one.owner, true);
  if (taken.empty() || !environment.activity) return;
  // Only gateways know who waits. A lock of the same name in another database has another holder.
  for (const Activity& waiter : environment.activity()) {
    const auto lock = std::ranges::find(taken, waiter.advisory_lock, &AdvisoryLocks::Taken::name);
    if (lock != taken.end() && std::ranges::count(waiter.blocked_by, lock->owner) > 0)
      add_advisory_lock(out, lock->name, waiter.process, false);
  }
}

void add_table_locks(NamedRows& out, const TableLocks& locks) {
  constexpr std::array modes{"AccessShareLock", "RowShareLock",          "RowExclusiveLock", "ShareUpdateExclusiveLock",
                             "ShareLock",       "ShareRowExclusiveLock", "ExclusiveLock",    "AccessExclusiveLock"};
  for (const TableLocks::Listed& one : locks.all().value_or(std::vector<TableLocks::Listed>{})) {
    add_lock(out, "relation", one.owner, modes[std::min(static_cast<size_t>(one.lock.mode), modes.size() - 1)], one.granted);
    out.set("relation", number(oid_of(one.lock.table)));
  }
}

}  // namespace

std::vector<CatalogRow> pg_locks(const Environment& environment, const sql::Schema&, sqlite3*) {
  std::vector<CatalogRow> rows = locked_rows(environment);
  if (environment.locks == nullptr) return rows;
  NamedRows out{"pg_locks"};
  add_table_locks(out, environment.locks->tables());
  add_advisory_locks(out, environment);
  std::ranges::move(out.take(), std::back_inserter(rows));
  return rows;
}

}  // namespace ddb::pg
