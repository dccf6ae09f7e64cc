#include "sqlite/open_changes.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/node_search.hpp"
#include "sqlite/connection.hpp"

namespace ddb::sqlite {

namespace {

constexpr int held_attempts_max = 40;  // each one that fails is another transaction's commit

bool has_subquery(const Statement& statement) {
  const sql::ParsedStatement parsed = sql::parse_statement(statement.sql);
  return sql::may_have(parsed, parsed.all(), sql::NodeKind::select);
}

sql::SqlResult<sql::StatementResult> run_in_session(const Statement& statement, Answer& answer) {
  if (!statement.pointers.any()) return statement.connection.run(statement.sql, statement.arguments, answer);
  const BoundPointers::Run run{statement.pointers, statement.sql, statement.arguments};
  return statement.connection.run(run.sql, run.arguments, answer);
}

}  // namespace

int OpenChanges::step(Statement& statement, sqlite3_stmt* stmt) {
  sqlite3* const outer = connection_.outer();
  const Guard guard{outer};
  if (stepping_ != nullptr) return own.sqlite3_step(stmt);
  const auto open = find(statement);
  if (open == open_.end() && !holds()) connection_.interrupts.forget();
  is_final_ = open != open_.end() && open->is_final;
  was_interrupted_ = false;
  stepping_ = &statement;
  connection_.interrupts.defer();
  const int code = own.sqlite3_step(stmt);
  if (code != SQLITE_ROW && code != SQLITE_DONE) {
    const bool is_undoable = !is_final_ && find(statement) != open_.end();
    const bool interrupted = statement.writes && (code == SQLITE_INTERRUPT || was_interrupted_);
    is_final_ = true;  // nothing stops the rollback
    if (is_undoable || interrupted) roll_back();
  }
  if (code != SQLITE_ROW) forget(statement);
  if (!holds() && !connection_.in_transaction())
    for (Open& other : open_) make_final(other);
  stepping_ = nullptr;
  connection_.interrupts.resume();
  return code;
}

sql::SqlResult<sql::StatementResult> OpenChanges::run(Statement& statement, Answer& answer) {
  const bool is_own = stepping_ == &statement;
  const bool returns = is_own && changes_rows(statement.about.kind) && !statement.about.columns.empty();
  const bool alone = returns && !statement.instead && !connection_.in_transaction() && connection_.functions.running == 0;
  auto result = alone               ? hold(statement, answer)
                : statement.instead ? statement.instead(statement, answer)
                                    : run_in_session(statement, answer);
  if (!is_own) return result;
  was_interrupted_ = !result && is_interrupt(result.error());
  if (!result) return result;
  const bool has_rows = returns && answer.rows() > 0;
  if (has_rows) open_.push_back({.statement = &statement, .answer = &answer});
  if (has_rows && !holds() && !connection_.in_transaction()) make_final(open_.back());
  is_final_ = !has_rows || open_.back().is_final;
  return result;
}

sql::SqlResult<void> OpenChanges::advance(const Statement& statement, size_t rows) {
  auto open = find(statement);
  if (open == open_.end()) return {};
  if (held_ == &statement && rows == open->answer->rows()) {
    settle();
    open = find(statement);
  }
  if (open->failure) return std::unexpected(*std::exchange(open->failure, std::nullopt));
  open->rows_shown = rows + 1;
  return {};
}

sql::SqlResult<void> OpenChanges::end(const Statement& statement) {
  if (find(statement) == open_.end()) return {};
  if (held_ == &statement) {
    connection_.interrupts.forget();  // a reset commits in spite of it
    settle();
  }
  const auto failure = std::move(find(statement)->failure);
  forget(statement);
  return failure ? std::unexpected(*failure) : sql::SqlResult<void>{};
}

void OpenChanges::settle() {
  if (!holds()) return;
  const Statement& statement = *held_.exchange(nullptr);
  const auto open = find(statement);
  DDB_ASSERT(open != open_.end());
  make_final(*open);  // from here on SQLite hears of no interrupt, and an earlier one is seen below
  sql::SqlResult<void> ended = std::unexpected(interrupt_error());
  if (connection_.interrupts.asked()) undo();
  else ended = commit(statement, *open->answer, open->rows_shown);
  if (!ended) find(statement)->failure = std::move(ended.error());
  if (stepping_ == &statement) is_final_ = true;
}

bool OpenChanges::is_interrupted() const { return connection_.interrupts.asked() && !is_final(); }

void OpenChanges::roll_back() {
  if (holds() || !connection_.has_ended_transaction()) undo();  // a held transaction is the library's own
}

void OpenChanges::undo() {
  const Statement* const held = held_.exchange(nullptr);
  if (!connection_.in_transaction()) return;
  sqlite3* const outer = connection_.outer();
  const Trouble before = trouble_at(outer);
  (void)control("ROLLBACK");
  connection_.counts.set_changes(0);
  connection_.mirror().forget();
  (void)connection_.beside.follow(connection_, "ROLLBACK", sql::StatementKind::rollback);
  if (held != nullptr) find(*held)->failure = interrupt_error();
  if (before.code == SQLITE_INTERRUPT && sqlite3_errcode(outer) != SQLITE_INTERRUPT) set_error(outer, before);
}

std::vector<OpenChanges::Open>::iterator OpenChanges::find(const Statement& statement) {
  return std::ranges::find(open_, &statement, &Open::statement);
}

void OpenChanges::make_final(Open& open) {
  if (!std::exchange(open.is_final, true)) connection_.interrupts.defer();
}

void OpenChanges::forget(const Statement& statement) {
  const auto open = find(statement);
  if (open == open_.end()) return;
  if (open->is_final) connection_.interrupts.resume();
  open_.erase(open);
}

/// One row that a subquery has chosen, such as the next job of a queue, is committed before it is shown. Another writer could change that
/// choice, and a program that takes the row and resets the statement seldom looks whether the reset has failed.
sql::SqlResult<sql::StatementResult> OpenChanges::hold(const Statement& statement, Answer& answer) {
  auto result = begin_with(statement, answer);
  if (!result) return result;
  if (answer.rows() > 1 || (answer.rows() == 1 && !has_subquery(statement))) held_ = &statement;
  else if (const auto committed = commit(statement, answer, 0); !committed) return std::unexpected(committed.error());
  return result;
}

/// After an error no transaction is left.
sql::SqlResult<sql::StatementResult> OpenChanges::begin_with(const Statement& statement, Answer& answer) {
  if (auto begun = control("BEGIN"); !begun) return begun;
  auto result = run_in_session(statement, answer);
  if (result || !connection_.in_transaction()) return result;
  const bool keeps = keeps_changes(statement.sql, result.error(), connection_.counts.changes());
  if (auto committed = keeps ? control("COMMIT") : result; keeps && !committed) result = std::move(committed);
  if (connection_.in_transaction()) (void)control("ROLLBACK");
  return result;
}

/// After a conflict the statement runs again, as long as it begins with the rows that the program has had.
sql::SqlResult<void> OpenChanges::commit(const Statement& statement, Answer& answer, size_t rows_shown) {
  for (sql::RetryBudget budget{held_attempts_max};; budget.count_failure()) {
    const auto committed = control("COMMIT");
    if (committed) return {};
    if (connection_.in_transaction()) (void)control("ROLLBACK");
    connection_.counts.uncount_last_change();
    if (!is_conflict(committed.error()) || !budget.allows_retry()) return std::unexpected(committed.error());
    Answer again;
    if (const auto ran = begin_with(statement, again); !ran) return std::unexpected(ran.error());
    if (!again.begins_like(answer, rows_shown)) {
      (void)control("ROLLBACK");
      connection_.counts.uncount_last_change();
      return std::unexpected(committed.error());
    }
    answer = std::move(again);
  }
}

sql::SqlResult<sql::StatementResult> OpenChanges::control(std::string_view sql) {
  Answer none;
  return connection_.run(sql, {}, none);
}

}  // namespace ddb::sqlite
