#include "sqlite/hook_calls.hpp"

#include <utility>

#include "sql/parse/head.hpp"
#include "sql/parse/sql_error.hpp"
#include "sqlite/connection.hpp"

namespace ddb::sqlite {

HookCalls::Ran HookCalls::run_plain(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer) {
  return connection_.use([&] { return runner_.run(sql, parameters, answer); });
}

/// The rows are reported once the statement has succeeded, because the session may run it several times.
HookCalls::Ran HookCalls::run_reported(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer) {
  const Hooks& hooks = connection_.hooks;
  using enum RowLog::Detail;
  const RowLog::Detail detail = hooks.preupdate.hook != nullptr ? values : hooks.update.hook != nullptr ? rowids : none;
  if (!seat_.is_busy()) rows_.note_changes(seat_.inner(), detail);
  Ran result = run_plain(sql, parameters, answer);
  if (detail == none || !result || !changes_rows(result->kind)) return result;
  const std::string target = sql::parse_statement(sql).head.dml.table;
  for (const RowChange& change : rows_.take_changes()) {
    const bool deleted = change.operation == SQLITE_DELETE && change.depth == 0 && sql::same_name(change.table, target);
    report(change, deleted && result->kind != sql::StatementKind::erase);
  }
  return result;
}

/// As in SQLite, the update hook hears nothing of WITHOUT ROWID tables, nor of rows that REPLACE removes.
void HookCalls::report(const RowChange& change, bool replaced) {
  Hooks& hooks = connection_.hooks;
  const ReentrancyGuard outside{false};
  const char* const table = change.table.c_str();
  if (hooks.preupdate.hook != nullptr) {
    auto before = std::exchange(hooks.reported, {&change, {}});
    hooks.preupdate.hook(hooks.preupdate.app, connection_.outer(), change.operation, change.schema, table, change.old_rowid,
                         change.new_rowid);
    for (sqlite3_value* value : std::exchange(hooks.reported, std::move(before)).values) sqlite3_value_free(value);
  }
  if (hooks.update.hook != nullptr && change.has_rowid && !replaced)
    hooks.update.hook(hooks.update.app, change.operation, change.schema, table, change.new_rowid);
}

HookCalls::Ran HookCalls::run(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer) {
  const Hooks& hooks = connection_.hooks;
  if (hooks.commit.hook == nullptr && hooks.rollback.hook == nullptr) return run_reported(sql, parameters, answer);
  const ReentrancyGuard outside{false};
  const auto unhooked = [&](std::string_view what) {
    Answer none;
    return run_plain(what, {}, none);
  };
  const sql::Head head = sql::parse_statement(sql).head;
  const bool open = transaction_.is_open();
  bool writes = false;
  (void)connection_.with_inner(
      [&](sqlite3*) { writes = is_write(runner_.effect_here(sql)) && head.kind != sql::StatementKind::begin; });
  // A change outside of a transaction gets one, so that the program is asked between the change and its commit.
  const bool alone = !open && writes && hooks.commit.hook != nullptr;
  const bool ends = open && transaction_.savepoints().commits(head);
  Ran result = alone ? unhooked("BEGIN") : Ran{};
  if (result && !ends) result = run_reported(sql, parameters, answer);
  const bool keeps_rows = !result && changes_rows(head.kind) && keeps_changes(sql, result.error(), connection_.counts.changes());
  bool committed = !open && !alone && (result || keeps_rows);
  if (ends || (alone && transaction_.is_open() && (result || keeps_rows))) {
    const auto allowed = ask_commit_hook();
    Ran ended = allowed ? unhooked(ends ? sql : "COMMIT") : std::unexpected(allowed.error());
    if (!allowed && allowed.error().error.cause == Cause::commit_hook) (void)unhooked("ROLLBACK");
    committed = ended.has_value();
    if (!committed && alone && changes_rows(head.kind)) connection_.counts.uncount_last_change();
    if (!committed || ends) result = std::move(ended);
  }
  if (alone && transaction_.is_open()) (void)unhooked("ROLLBACK");
  // SQLite refuses a wrong definition when it is prepared, before any transaction.
  const bool has_begun =
      writes && !result && !is_passing(result.error()) && (changes_rows(head.kind) || result.error().sqlstate.starts_with("23"));
  if ((open || has_begun) && !transaction_.is_open() && !committed && hooks.rollback.hook != nullptr)
    hooks.rollback.hook(hooks.rollback.app);
  return result;
}

/// As in SQLite, the hook hears of no commit that a deferred foreign key refuses.
sql::SqlResult<void> HookCalls::ask_commit_hook() {
  const Hooks& hooks = connection_.hooks;
  if (hooks.commit.hook == nullptr || (transaction_.state() != SQLITE_TXN_WRITE && !has_written_attached())) return {};
  const auto checked = connection_.use([&] { return seat_.session().check_deferred(); });
  if (!checked && checked.error().sqlstate.starts_with("23")) return checked;
  if (hooks.commit.hook(hooks.commit.app) == 0) return {};
  return sql::refuse(Error{SqlState::integrity_constraint_violation, "constraint failed"}.with(Cause::commit_hook));
}

bool HookCalls::has_written_attached() const {
  for (int i = 2; const char* const name = sqlite3_db_name(connection_.outer(), i); ++i)  // after main and temp
    if (own.sqlite3_txn_state(connection_.outer(), name) == SQLITE_TXN_WRITE) return true;
  return false;
}

int HookCalls::step_attached(sqlite3_stmt* stmt) {
  const Guard guard{connection_.outer()};
  const bool before = std::exchange(steps_attached_, !transaction_.is_open());
  const int code = connection_.beside.step(connection_, stmt);
  steps_attached_ = before;
  if (code != SQLITE_ROW && code != SQLITE_DONE && changes_rows(sql::parse_statement(own.sqlite3_sql(stmt)).head.kind))
    connection_.counts.set_changes(own.sqlite3_changes64(connection_.outer()));
  return code;
}

/// The outer connection also commits for the library, and after the cluster: the program hears only of its own statements outside of a
/// transaction.
void HookCalls::relay() {
  const auto commit = [](void* data) {
    const auto& self = *static_cast<const HookCalls*>(data);
    const Hooks& hooks = self.connection_.hooks;
    const bool asks = self.steps_attached_ && hooks.commit.hook != nullptr && self.has_written_attached();
    return asks ? hooks.commit.hook(hooks.commit.app) : 0;
  };
  const auto rollback = [](void* data) {
    const auto& self = *static_cast<const HookCalls*>(data);
    const Hooks& hooks = self.connection_.hooks;
    if (self.steps_attached_ && hooks.rollback.hook != nullptr) hooks.rollback.hook(hooks.rollback.app);
  };
  own.sqlite3_commit_hook(connection_.outer(), commit, this);
  own.sqlite3_rollback_hook(connection_.outer(), rollback, this);
}

}  // namespace ddb::sqlite
