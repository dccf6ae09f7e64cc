// What the program's hooks are told about a statement: its changed rows, its commit, its rollback.
#include "sql/parse/head.hpp"
#include "sqlite/connection.hpp"

namespace ddb::sqlite {

/// The rows are reported once the statement has succeeded, because the session may run it several times.
Connection::Ran Connection::run_reported(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer) {
  using enum RowLog::Detail;
  const RowLog::Detail detail = hooks.preupdate.hook != nullptr ? values : hooks.update.hook != nullptr ? rowids : none;
  if (!busy_) rows_.note_changes(inner_, detail);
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
void Connection::report(const RowChange& change, bool replaced) {
  const ReentrancyGuard outside{false};
  const char* const table = change.table.c_str();
  if (hooks.preupdate.hook != nullptr) {
    auto before = std::exchange(hooks.reported, {&change, {}});
    hooks.preupdate.hook(hooks.preupdate.app, outer_, change.operation, change.schema, table, change.old_rowid, change.new_rowid);
    for (sqlite3_value* value : std::exchange(hooks.reported, std::move(before)).values) sqlite3_value_free(value);
  }
  if (hooks.update.hook != nullptr && change.has_rowid && !replaced)
    hooks.update.hook(hooks.update.app, change.operation, change.schema, table, change.new_rowid);
}

Connection::Ran Connection::run_hooked(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer) {
  if (hooks.commit.hook == nullptr && hooks.rollback.hook == nullptr) return run_reported(sql, parameters, answer);
  const ReentrancyGuard outside{false};
  const auto unhooked = [&](std::string_view what) {
    Answer none;
    return run_plain(what, {}, none);
  };
  const sql::Head head = sql::parse_statement(sql).head;
  const sql::StatementKind kind = head.kind;
  const bool open = in_transaction_;
  // A change outside of a transaction gets one, so that the program is asked between the change and its commit.
  const bool alone = !open && may_write(head) && hooks.commit.hook != nullptr;
  const bool ends = open && kind == sql::StatementKind::commit;
  Ran result = alone ? unhooked("BEGIN") : Ran{};
  if (result && !ends) result = run_reported(sql, parameters, answer);
  const bool commits = result && (alone || ends);
  const bool asks = commits && hooks.commit.hook != nullptr && state_ == SQLITE_TXN_WRITE;
  const bool refused = asks && hooks.commit.hook(hooks.commit.app) != 0;
  if (refused) {
    result = std::unexpected(sql::SqlError{{Code::failed, std::string{commit_refused}, {}, {}}, "23000", std::nullopt});
  } else if (commits) {
    Ran committed = unhooked("COMMIT");
    if (!committed || ends) result = std::move(committed);
  }
  if (in_transaction_ && (refused || alone)) (void)unhooked("ROLLBACK");
  const bool rolled_back = (open || may_write(head)) && !in_transaction_ && (!result || kind == sql::StatementKind::rollback);
  if (rolled_back && hooks.rollback.hook != nullptr) hooks.rollback.hook(hooks.rollback.app);
  return result;
}

}  // namespace ddb::sqlite
