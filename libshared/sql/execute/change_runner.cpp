#include "sql/execute/change_runner.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "sql/execute/retry_policy.hpp"
#include "sql/read/statement_snapshot.hpp"

namespace ddb::sql {

SqlResult<Outcome> ChangeRunner::run(const BoundPlan& bound, bool check_unique) {
  if (bound.plan->is_temporary()) return writer_.change_temporary(bound);
  return work_.temporary().triggers().any() ? run_with_temporary_triggers(bound, check_unique) : run_stored(bound, check_unique);
}

/// Such triggers change temporary tables in the runs of stages, which must keep these changes, and a failure must undo them.
SqlResult<Outcome> ChangeRunner::run_with_temporary_triggers(const BoundPlan& bound, bool check_unique) {
  auto ready = work_.temporary().use(txn_->savepoint_names());
  if (ready) ready = work_.run("SAVEPOINT \"$triggers\"");
  if (!ready) return std::unexpected(to_sql_error(ready.error()));
  work_.tables().expect_other_values(true);
  const bool kept = work_.stages().keep_temporary(true);
  auto outcome = run_stored(bound, check_unique);
  work_.stages().keep_temporary(kept);
  if (txn_.is_lost()) return outcome;
  const bool keeps = outcome || stack_.statement().keeps_changes;
  const auto end = [&] {
    return work_.run(keeps ? "RELEASE \"$triggers\"" : "ROLLBACK TO \"$triggers\"; RELEASE \"$triggers\"");
  };
  const bool ended = end() || end();  // the first may meet an interrupt
  DDB_ASSERT(ended);
  if (!keeps && !work_.reinstall()) txn_.set_lost();  // the stages that the statement has made are gone
  return outcome;
}

void ChangeRunner::register_as_writer(uint64_t table) {
  catalog_.open_writers().add(txn_->writer(), static_cast<uint32_t>(settings_.lock_limits.session), table,
                              !txn_.is_one_statement());
}

SqlResult<Outcome> ChangeRunner::run_stored(const BoundPlan& bound, bool check_unique) {
  const Plan& plan = *bound.plan;
  if (txn_->only_reads()) return std::unexpected(only_reads());
  const uint64_t target = plan.table();
  if (target != 0) {  // before it locks a row that a TRUNCATE would wait for
    if (auto passed = txn_->pass_gate(catalog_.open_writers(), target); !passed) return errors_.of_store(passed.error());
    register_as_writer(target);
  }
  WriteBuffer& buffer = txn_->buffer();
  RunningStatement& statement = stack_.statement();
  const bool is_nested = stack_.is_nested();
  const WriteBuffer::Mark mark = buffer.mark();
  Outcome outcome{{}, plan.columns};
  const Restore returning{stack_.frame().returning, &outcome};
  stack_.frame().returned_bytes = 0;
  std::optional<ForeignKeyChecks::Suspended> of_caller;
  if (is_nested) of_caller.emplace(work_.foreign_keys()), work_.stages().forget_absent();
  else work_.stages().begin_statement(!txn_.is_one_statement()), sequence_table_.written_by_triggers().clear();
  const auto schema = plan.calls || work_.triggers().any() ? work_.schema() : nullptr;  // a function may replace it
  statement.rows_before_failure = 0;
  counters_.begin_change();
  const TriggerPassScope pass{settings_};

  const auto begun = timing_.begin_triggers(plan);
  const auto changed = begun ? change_in_snapshot(bound, outcome.rows) : std::unexpected(begun.error());
  const bool keeps = changed || statement.keeps_changes;
  auto finished = keeps ? check_constraints(mark, check_unique) : SqlResult<void>{};
  if (keeps && finished) finished = timing_.end_triggers();

  if (work_.triggers().any()) work_.triggers().statement() = {};
  if (!changed && !statement.keeps_changes) work_.foreign_keys().abandon_statement();
  if (!changed && !finished) statement.keeps_changes = false;
  const auto all_rows = static_cast<uint64_t>(std::max(counters_.changed_so_far(), changed.value_or(0)));  // with cascades
  count(changed, finished);
  if (!keeps || !finished) buffer.undo_to(mark);
  if (!txn_->has_savepoints() && !is_nested) buffer.forget_marks();
  for (const uint64_t table : work_.stages().take_written()) {
    if (txn_.is_lost()) break;
    txn_->touch(table);
    if (table != target) register_as_writer(table);
    work_.optimizer().note_changes(table, all_rows);
  }
  txn_.note_write();
  if (!finished) return std::unexpected(finished.error());  // also of what ON CONFLICT FAIL has kept
  if (!changed) return std::unexpected(changed.error());

  // Rows of new tables go to the store at once. That cannot be undone, and the snapshot of a WITH could not hide them.
  if (txn_.draft() != nullptr && !is_nested && stack_.frame().with == nullptr)
    if (auto placed = txn_->place_own(false); !placed) return txn_.set_lost(), errors_.of_store(placed.error());
  if (const Search* const search = plan.search(); search != nullptr && search->emptied != 0 && *changed > 0)
    txn_.note_emptied(search->emptied);
  const ChangeCounters::Values& counted = counters_.values();
  outcome.result = {plan.kind, plan.tag, outcome.result.rows + outcome.rows.size(), counted.changes, counted.last_insert_rowid};
  for (std::vector<Value>& row : outcome.rows) row.resize(plan.columns.size());
  return outcome;
}

/// SN1 to SN3.
SqlResult<int64_t> ChangeRunner::change_in_snapshot(const BoundPlan& bound, OwnedRows& returned) {
  const Staging::Snapshot use = bound.plan->staging()->snapshot;
  const bool has_snapshot = use != Staging::Snapshot::none;
  StackFrame& frame = stack_.frame();
  WithParts* const with = frame.with;
  const Restore defers{frame.defers_actions, frame.defers_actions || has_snapshot};
  if (with == nullptr && use != Staging::Snapshot::needed) return writer_.change_rows(bound, returned);
  std::optional<WriteBuffer::Past> own;
  const Restore snapshot{frame.snapshot, !has_snapshot     ? nullptr
                                         : with != nullptr ? &*with->snapshot
                                                           : &own.emplace(txn_->buffer())};
  const SnapshotReads reads{work_.tables(), frame.snapshot};
  if (with != nullptr && (with->has_later_change || with->held.size() > 0)) work_.foreign_keys().hold_in(&with->held);
  auto changed = writer_.change_rows(bound, returned);
  work_.foreign_keys().hold_in(nullptr);
  return changed;
}

/// Foreign keys with their actions, rowids and unique keys.
SqlResult<void> ChangeRunner::check_constraints(const WriteBuffer::Mark& mark, bool check_unique) {
  ForeignKeyChecks& keys = work_.foreign_keys();
  // SN3: the last change of a WITH takes on the foreign keys of all its parts.
  if (WithParts* const with = stack_.frame().with; with != nullptr && !with->has_later_change && with->held.size() > 0)
    if (const auto caught_up = keys.catch_up(with->held); !caught_up)
      return keys.abandon_statement(), errors_.of_store(caught_up.error());
  const auto check_keys = [&] {
    return keys.end_statement([this](const ForeignKeyChecks::Change& change) { return writer_.run_action(change); },
                              settings_.defers_all_foreign_keys(), timing_.parent_finder(check_unique ? &mark : nullptr));
  };
  SqlResult<void> checked;
  if (const auto kept = settings_.foreign_keys ? txn_.validating(check_keys) : Result<void>{}; !kept) {
    keys.abandon_statement();
    checked = errors_.of_action(kept.error());
  } else if (!stack_.frame().within_change) {
    checked = timing_.check_immediate();
  }
  // SQLite and PostgreSQL find a duplicate key at its row, so that error comes before the violation of a foreign key.
  if (!checked && checked.error().error.state != SqlState::foreign_key_violation) return checked;
  if (const auto ended = checked ? work_.stages().end_statement() : Result<void>{}; !ended)
    return std::unexpected(to_sql_error(ended.error()));
  if (auto clash = txn_->buffer().take_clash()) return errors_.of_store({Code::exists, "the key exists", {}, *std::move(clash)});
  if (const auto locked = checked ? work_.stages().lock_freed() : Result<void>{}; !locked)
    return errors_.of_store(locked.error());
  const auto unique = check_unique || !checked ? errors_.checked(timing_.check_new_keys(mark)) : SqlResult<void>{};
  return unique ? checked : unique;
}

/// As in SQLite, a statement that fails among its rows counts what its triggers have done, and sets the last rowid. One that fails
/// afterwards has inserted nothing.
void ChangeRunner::count(const SqlResult<int64_t>& changed, const SqlResult<void>& finished) {
  const RunningStatement& statement = stack_.statement();
  const bool is_kept = (changed || statement.keeps_changes) && finished;
  const Error* const error = !changed ? &changed.error().error : !finished ? &finished.error().error : nullptr;
  const int64_t own_rows = changed.value_or(statement.rows_before_failure);
  ChangeCounters::Values& counted = counters_.values();
  if (error == nullptr || !is_retryable(*error)) {
    if (finished) counted.last_insert_rowid = work_.stages().last_insert_rowid();
    counted.total_changes += counters_.changed_so_far() - (is_kept ? 0 : own_rows);
  }
  counted.changes = is_kept ? own_rows : 0;
  counters_.end_change();
}

}  // namespace ddb::sql
