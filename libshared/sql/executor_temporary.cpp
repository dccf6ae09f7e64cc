// Changes of temporary tables, and their definitions.
#include <sqlite3.h>

#include "base/assert.hpp"
#include "sql/executor.hpp"
#include "sql/executor_frame.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/read/statement_snapshot.hpp"

namespace ddb::sql {

/// What SQLite has not looked at, of a change of temporary objects that it has made.
SqlResult<void> Executor::keep_temporary(const Plan& plan) {
  if (plan.kind == StatementKind::create) return temporary_keys_.check_new(*schema_);
  if (plan.kind > StatementKind::create) {
    const auto dropped = temporary_keys_.drop_orphans();
    return dropped ? SqlResult<void>{} : std::unexpected(to_sql_error(dropped.error()));
  }
  auto kept = temporary_keys_.end_statement(defer_foreign_keys);
  if (kept && no_deferring) kept = temporary_keys_.check_deferred();
  return kept ? SqlResult<void>{} : std::unexpected(to_sql_error(kept.error()));
}

/// SQLite does all of it but foreign keys; the functions of the session count it as any other change.
SqlResult<Outcome> Executor::change_temporary(const Bound& bound) {
  const Plan& plan = *bound.plan;
  if (auto begun = temporary_.use(txn_->savepoint_names()); !begun) return std::unexpected(to_sql_error(begun.error()));
  const bool defines = plan.kind >= StatementKind::create;
  if (is_nested() || plan.rows) ++lasting_changes_;
  if (plan.kind == StatementKind::drop) {  // what the table's rows lack is not to go with them unsaid
    const Head head = parse_statement(sqlite3_sql(plan.main.get())).head;
    const auto kept = head.object.empty() ? Result<void>{} : temporary_keys_.check_deferred(head.object.back());
    if (!kept) return std::unexpected(to_sql_error(kept.error()));
  }
  const auto has_keys = options_.temporary_keys && foreign_keys ? temporary_keys_.any() : Result<bool>{false};
  if (!has_keys) return std::unexpected(to_sql_error(has_keys.error()));
  const bool keeps = *has_keys || (defines && options_.temporary_keys);
  if (const auto begun = keeps ? db_.run("SAVEPOINT \"$temporary\"") : Result<void>{}; !begun)
    return std::unexpected(to_sql_error(begun.error()));
  const std::string newest = plan.tag == "CREATE TABLE" ? temporary_.newest_table() : std::string{};
  const int64_t total_before = sqlite3_total_changes64(db_.get());
  sqlite3_set_last_insert_rowid(db_.get(), counters.last_insert_rowid);
  Outcome outcome;
  const PassTold told{options_.triggers_run};
  const auto ran = [&]() -> SqlResult<int64_t> {
    if (auto begun = begin_triggers(plan); !begun) return std::unexpected(begun.error());
    const Restore snapshot{now_.snapshot, now_.with != nullptr ? &*now_.with->snapshot : nullptr};
    const SnapshotReads reads{*read_tables_, now_.snapshot};
    if (plan.rows) return change_each_row(bound, *plan.rows, outcome.rows);
    const Restore writing{is_writing_, true}, rests{now_.rests, false};
    bind_run(plan.main, bound, 0);
    const auto stepped = step_to_end(plan.main, plan.columns.empty() ? nullptr : &outcome.rows);
    return stepped ? SqlResult<int64_t>{sqlite3_changes64(db_.get())} : std::unexpected(stepped.error());
  }();
  transaction_lost_ |= sqlite3_get_autocommit(db_.get()) != 0;
  const auto kept = keeps && ran ? keep_temporary(plan) : SqlResult<void>{};
  if (keeps && !ran) temporary_keys_.abandon_statement();
  if (keeps && !transaction_lost_) {
    const auto ended = db_.run(ran && kept ? "RELEASE \"$temporary\"" : "ROLLBACK TO \"$temporary\"; RELEASE \"$temporary\"");
    DDB_ASSERT(ended.has_value());  // nothing is open that could refuse
  }
  if (ran && kept && plan.triggers) ++lasting_changes_;
  const auto fired = ran && kept ? end_triggers() : SqlResult<void>{};
  triggers_.statement() = {};
  if (!ran || !fired) return std::unexpected(ran ? fired.error() : ran.error());
  if (!kept) {
    temporary_keys_.forget();
    return std::unexpected(kept.error());
  }
  if (plan.tag == "CREATE TABLE") temporary_.note_made(newest);
  if (plan.kind >= StatementKind::create) {
    forget_plans();
    if (temporary_.triggers().has_changed(*schema_)) installed_ = false;
    if (auto installed = install(schema_); !installed) return std::unexpected(to_sql_error(installed.error()));
  } else {
    counters.changes = *ran;
    counters.total_changes += sqlite3_total_changes64(db_.get()) - total_before;
    counters.last_insert_rowid = sqlite3_last_insert_rowid(db_.get());
  }
  const int64_t changes = plan.kind >= StatementKind::create ? 0 : counters.changes;
  outcome.result = {plan.kind, plan.tag, outcome.rows.size(), changes, counters.last_insert_rowid};
  outcome.columns = plan.columns;
  return outcome;
}

/// Such triggers change temporary tables in the runs of stages, which must keep these changes, and a failure must undo them.
SqlResult<Outcome> Executor::change_with_temporary_triggers(const Bound& bound, bool check_unique) {
  if (!temporary_.triggers().any()) return change(bound, check_unique);
  auto ready = temporary_.use(txn_->savepoint_names());
  if (ready) ready = db_.run("SAVEPOINT \"$triggers\"");
  if (!ready) return std::unexpected(to_sql_error(ready.error()));
  read_tables_->expect_other_values(true);
  const bool kept = stages_.keep_temporary(true);
  auto outcome = change(bound, check_unique);
  stages_.keep_temporary(kept);
  if (!txn_ || transaction_lost_) return outcome;
  const bool keeps = outcome || kept_changes_;
  const auto end = [&] { return db_.run(keeps ? "RELEASE \"$triggers\"" : "ROLLBACK TO \"$triggers\"; RELEASE \"$triggers\""); };
  const bool ended = end() || end();  // the first may meet an interrupt
  DDB_ASSERT(ended);
  if (keeps) return outcome;
  installed_ = false;  // stages that the statement has made are gone
  if (!install(schema_)) transaction_lost_ = true, rollback();
  return outcome;
}

Result<std::shared_ptr<const ListRows>> Executor::temporary_schema() {
  const auto query = Query::prepare(db_.get(), temporary_.triggers().schema_query());
  if (!query) return std::unexpected(query.error());
  ListRows rows;
  while (query->step() == SQLITE_ROW) {
    auto& row = rows.emplace_back();
    for (int i = 0; i < query->columns(); ++i) row.push_back(codec::to_owned(query->column(i)));
  }
  return list_of(std::move(rows));
}

}  // namespace ddb::sql
