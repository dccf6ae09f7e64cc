#include "status/sessions.hpp"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "sql/catalog/deadlock_detector.hpp"
#include "sql/catalog/definition_locks.hpp"
#include "status/schemas.hpp"

namespace ddb::status {

namespace {

using gateway::Activity;
using gateway::Awaits;

constexpr uint32_t awaited_locks_max = 20'000;

std::string lock_kind(const Activity& one) {
  if (one.awaits == Awaits::advisory) return "advisory";
  return one.awaits == Awaits::row ? "row" : one.awaits == Awaits::table ? "table" : "";
}

std::string lock_name(const Activity& one) {
  return one.awaits == Awaits::advisory && !one.advisory_lock.empty() ? "advisory " + one.advisory_lock : lock_kind(one);
}

/// Only the leaders of ranges know whom sessions wait for at rows.
void add_row_waits(std::vector<Session>& sessions, const std::vector<proto::RowLock>& locks, env::Meta& meta) {
  std::map<uint64_t, Session*> by_id;
  for (Session& one : sessions) by_id.emplace(one.activity.process, &one);
  Schemas schemas{meta};
  for (const proto::RowLock& lock : locks) {
    if (lock.granted || !by_id.contains(lock.session)) continue;
    auto& [waiter, waits_for, waits_at] = *by_id.at(lock.session);
    waiter.awaits = Awaits::row;
    for (const proto::RowLock* const holder : sql::holders_against(locks, lock))
      if (const uint32_t shown = sql::shown_session(holder->session); std::ranges::count(waiter.blocked_by, shown) == 0)
        waiter.blocked_by.push_back(shown);
    const sql::KeyName name = schemas.name_of(lock.key);
    const bool is_row = !sql::is_definition_key(lock.key);
    waits_for = waits_at = name.table.empty() ? lock_kind(waiter) : (is_row ? "row of " : "table ") + name.table;
    if (is_row && !name.table.empty()) waits_for += ": " + name.literals;
  }
}

}  // namespace

Result<SessionList> list_sessions(gateway::AllGateways& gateways, env::Meta& meta, const AwaitedLocks& awaited_locks,
                                  Duration wait_min) {
  auto heard = gateways.sessions();
  if (!heard.asked) return std::unexpected(heard.asked.error());
  std::ranges::sort(heard.rows, {}, [](const Activity& one) {
    return std::tuple{one.transaction_at == 0, one.transaction_at == 0 ? 0 : one.transaction_at - one.seen_at, one.process};
  });
  SessionList list{.silent = std::move(heard.silent)};
  for (const Activity& one : heard.rows) list.sessions.push_back({one, lock_name(one), lock_kind(one)});
  const auto waits_long = [&](const Activity& one) {
    return one.awaits == Awaits::row && std::max(Duration{one.seen_at - one.statement_at}, Duration{}) >= wait_min;
  };
  if (std::ranges::none_of(heard.rows, waits_long)) return list;
  const auto locks = awaited_locks(awaited_locks_max);
  if (locks) add_row_waits(list.sessions, *locks, meta);
  else list.row_locks = fail(locks.error().code, "cannot tell who has locked rows: " + locks.error().message, locks.error().hint);
  return list;
}

}  // namespace ddb::status
