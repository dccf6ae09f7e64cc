#include "sql/session/transaction_commands.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <utility>

#include "sql/numbering/taken_keys.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/read/as_of.hpp"

namespace ddb::sql {

std::optional<SqlError> parse_error(sqlite3* db, std::string_view sql) {
  const auto query = Query::prepare(db, sql);
  const int offset = query ? -1 : sqlite3_error_offset(db);
  if (offset < 0) return std::nullopt;
  SqlError error = to_sql_error(query.error());
  error.position = position_at(sql, static_cast<size_t>(offset));
  return error;
}

Executed TransactionCommands::run(const ParsedStatement& s) {
  if (s.tokens.size() > 1) {
    const auto clause = s.head.kind == StatementKind::begin ? find_as_of(s) : std::nullopt;
    if (auto error = parse_error(work_.db(), clause ? without(s, *clause) : std::string{s.text}))
      return std::unexpected(*std::move(error));
  }
  if (stack_.is_running()) return run_nested(s);
  switch (s.head.kind) {
    case StatementKind::begin: return begin(s, TransactionBlock::Origin::begin);
    case StatementKind::commit: return commit(s);
    case StatementKind::rollback:
      if (!block_.is_open()) return refuse(SqlState::no_active_sql_transaction, "cannot rollback - no transaction is active");
      block_.close();
      return result_of(s);
    default: return savepoint(s);
  }
}

/// BEGIN keeps the transaction of the running statement open after it.
Executed TransactionCommands::run_nested(const ParsedStatement& s) {
  if (s.head.kind == StatementKind::commit || s.head.kind == StatementKind::rollback)
    return std::unexpected(SqlError{{Code::refused, "invalid transaction termination", {}, {}}, "2D000", std::nullopt});
  if (s.head.kind != StatementKind::begin) {
    if (auto changed = block_.change_savepoints(s.head.kind, s.head.transaction.savepoint); !changed)
      return std::unexpected(changed.error());
  } else if (!block_.is_open()) {
    block_.open(TransactionBlock::Origin::internal);
    txn_.keep_open();
  }
  return result_of(s);
}

Executed TransactionCommands::begin(const ParsedStatement& s, TransactionBlock::Origin origin) {
  if (block_.is_open()) return refuse(SqlState::active_sql_transaction, "cannot start a transaction within a transaction");
  const auto clause = find_as_of(s);
  const auto at = time_.resolve(clause ? clause->when : time_.fixed_setting());
  if (!at) return std::unexpected(at.error());
  block_.open(origin, *at);
  return result_of(s);
}

Executed TransactionCommands::savepoint(const ParsedStatement& s) {
  constexpr auto by_savepoint = TransactionBlock::Origin::savepoint;
  const std::string& name = s.head.transaction.savepoint;
  if (!block_.is_open()) {
    if (s.head.kind != StatementKind::savepoint) return refuse(no_such_savepoint(name));
    if (auto begun = begin(s, by_savepoint); !begun) return begun;
  }
  if (auto begun = block_.begin_statement(); !begun) return std::unexpected(begun.error());
  // If a deferred foreign key refuses this commit, the savepoint stays.
  if (s.head.kind == StatementKind::release && block_.is_opened_by(by_savepoint) && txn_->is_outermost(name)) return commit(s);
  if (auto changed = block_.change_savepoints(s.head.kind, name); !changed) return std::unexpected(changed.error());
  block_.log().add(name, result_of(s));
  return result_of(s);
}

Executed TransactionCommands::atomically(const std::function<Executed()>& body, TransactionBlock::Origin origin) {
  if (block_.is_open()) return body();
  for (RetryBudget budget{settings_.options.attempts_max};; budget.count_failure()) {
    if (auto begun = begin({}, origin); !begun) return begun;
    auto done = body();
    if (auto committed = done ? commit({}) : done; !committed) done = std::move(committed);
    block_.close();
    if (done || !is_retryable(done.error().error) || !budget.allows_retry()) return done;
  }
}

SqlResult<void> TransactionCommands::fire_deferred_triggers() {
  auto fired = control_.fire_deferred_triggers();
  if (!fired) block_.close();
  return fired;
}

Executed TransactionCommands::commit(const ParsedStatement& s) {
  if (!block_.is_open()) return refuse(SqlState::no_active_sql_transaction, "cannot commit - no transaction is active");
  // Deferred triggers run again after a replay, and the client must get only the notices of their last run.
  const AttemptScope scope{runner_.watcher()};
  if (auto fired = fire_deferred_triggers(); !fired) return std::unexpected(fired.error());
  if (auto checked = check_postponed_constraints(); !checked) return std::unexpected(checked.error());
  for (auto committed = control_.commit(); !committed; committed = control_.commit()) {
    SqlError& error = committed.error();
    if (txn_) return std::unexpected(error);  // the client may mend a deferred constraint
    // Statements have looked up all their new keys, except those with a generated rowid.
    const bool rowid_is_taken =
        error.error.code == Code::exists && settings_.options.unique_check == UniqueCheck::at_statement &&
        passes_over_taken_key(work_.schema()->find_table(error.error.about().table), Strictness::of(settings_.options.is_strict));
    const bool same_numbers = !rowid_is_taken && error.error.cause != Cause::rowid_clash;
    if (rowid_is_taken)
      error = to_sql_error({Code::conflict, "another gateway has used a rowid that this transaction drew", {}, {}});
    if (!is_retryable(error.error) || !scope.undo()) return block_.close(), std::unexpected(error);
    if (auto restarted = runner_.restart(error, same_numbers); !restarted) return std::unexpected(restarted.error());
    if (auto fired = fire_deferred_triggers(); !fired) return std::unexpected(fired.error());
  }
  StatementResult result = result_of(s);
  result.warnings = finish_commit();
  return result;
}

/// The transaction may have written rows that violate them since it has asked for them.
SqlResult<void> TransactionCommands::check_postponed_constraints() {
  for (const PostponedWork& work : block_.postponed().all()) {
    if (work.table.empty()) continue;
    if (const auto constraint = constraint_added_by(work.ddl))
      if (auto checked = checker_.check(*constraint, checker_.hold_reads()); !checked) return checked;
  }
  return {};
}

/// Returns the warnings. Clients take an error to mean that their rows are not there.
std::vector<std::string> TransactionCommands::finish_commit() {
  executor_.sequence_table().end_transaction(true);
  const std::vector<PostponedWork> postponed = block_.postponed().all();
  const std::string unfinished = control_.take_unfinished();
  block_.close();
  std::vector<std::string> warnings;
  for (const PostponedWork& work : postponed)
    if (const auto done = finish(work); !done) warnings.push_back(done.error().error.message);
  if (!unfinished.empty()) warnings.push_back(unfinished);
  for (std::string& warning : warnings) warning.insert(0, "the transaction was committed, but not completely: ");
  return warnings;
}

/// Other gateways may have written rows that violate a constraint until they knew of it. Then it is dropped again.
SqlResult<void> TransactionCommands::finish(const PostponedWork& work) {
  const auto schema = txn_.present_schema();
  if (!work.constraint) {
    const auto ddl = work.statement_for(*schema);
    if (!ddl || ddl->empty()) return ddl ? SqlResult<void>{} : std::unexpected(to_sql_error(ddl.error()));
    const auto ran = run_postponed_(parse_statement(*ddl));
    return ran ? SqlResult<void>{} : std::unexpected(ran.error());
  }
  const auto constraint = work.constraint->present(*schema);
  const auto found = constraint ? checker_.finds_violation(*constraint) : false;
  if (!found || !*found) return found ? SqlResult<void>{} : std::unexpected(found.error());
  const auto undone = executor_.schema_editor().define(undo(*constraint));
  return std::unexpected(undone ? violation_of(*constraint) : undone.error());
}

}  // namespace ddb::sql
