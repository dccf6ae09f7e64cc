#include "sql/execute/temporary_writer.hpp"

#include <sqlite3.h>

#include "base/assert.hpp"
#include "sql/execute/row_by_row.hpp"
#include "sql/read/statement_snapshot.hpp"

namespace ddb::sql {

namespace {

/// A definition has none.
const ChangePrograms& programs_or_none(const Plan& plan) {
  static const ChangePrograms none;
  return plan.programs() != nullptr ? *plan.programs() : none;
}

}  // namespace

SqlResult<Outcome> TemporaryWriter::run(const BoundPlan& bound) {
  const Plan& plan = *bound.plan;
  const auto checks_keys = begin(plan);
  if (!checks_keys) return std::unexpected(to_sql_error(checks_keys.error()));
  const std::string newest = plan.tag == "CREATE TABLE" ? work_.temporary().newest_table() : std::string{};
  const int64_t total_before = sqlite3_total_changes64(work_.db());
  ChangeCounters::Values& counted = counters_.values();
  sqlite3_set_last_insert_rowid(work_.db(), counted.last_insert_rowid);
  OwnedRows rows;
  const TriggerPassScope pass{settings_};
  const auto changed = change(bound, rows);
  if (sqlite3_get_autocommit(work_.db()) != 0) txn_.set_lost();
  auto done = !changed ? std::unexpected(changed.error()) : *checks_keys ? check_foreign_keys(plan) : SqlResult<void>{};
  if (*checks_keys && !changed) work_.temporary_keys().abandon_statement();
  if (*checks_keys && !txn_.is_lost()) {
    const auto ended = work_.run(done ? "RELEASE \"$temporary\"" : "ROLLBACK TO \"$temporary\"; RELEASE \"$temporary\"");
    DDB_ASSERT(ended.has_value());  // nothing is open that could refuse
  }
  if (changed && !done) work_.temporary_keys().forget();
  if (done && programs_or_none(plan).triggers) stack_.note_lasting_change();
  if (done) done = timing_.end_triggers();
  work_.triggers().statement() = {};
  if (!done) return std::unexpected(done.error());
  if (plan.tag == "CREATE TABLE") work_.temporary().note_made(newest);
  if (plan.tag == "ALTER TABLE") work_.temporary().note_altered(parse_statement(sqlite3_sql(plan.main.get())));
  const bool defines = plan.as<TemporaryDdlPlan>() != nullptr;
  if (auto followed = defines ? follow_definition() : Result<void>{}; !followed)
    return std::unexpected(to_sql_error(followed.error()));
  if (!defines)
    counted = {*changed, counted.total_changes + sqlite3_total_changes64(work_.db()) - total_before,
               sqlite3_last_insert_rowid(work_.db())};
  const StatementResult result{plan.kind, plan.tag, rows.size(), defines ? 0 : *changed, counted.last_insert_rowid};
  for (std::vector<Value>& row : rows) row.resize(plan.columns.size());  // without the result of a CHECK OPTION
  return Outcome{result, plan.columns, std::move(rows)};
}

/// Returns true if foreign keys have to be checked afterwards. Then it has set a savepoint.
Result<bool> TemporaryWriter::begin(const Plan& plan) {
  if (auto begun = work_.temporary().use(txn_->savepoint_names()); !begun) return std::unexpected(begun.error());
  if (stack_.is_nested() || programs_or_none(plan).each_row) stack_.note_lasting_change();
  if (plan.kind == StatementKind::drop) {  // or deferred violations would vanish with their table
    const Head head = parse_statement(sqlite3_sql(plan.main.get())).head;
    const auto checked = head.object.empty() ? Result<void>{} : work_.temporary_keys().check_deferred(head.object.back());
    if (!checked) return std::unexpected(checked.error());
  }
  if (!settings_.options.temporary_keys) return false;
  auto has_keys = settings_.foreign_keys ? work_.temporary_keys().any() : Result<bool>{false};
  if (!has_keys || (!*has_keys && plan.kind < StatementKind::create)) return has_keys;
  const auto set = work_.run("SAVEPOINT \"$temporary\"");
  return set ? Result<bool>{true} : std::unexpected(set.error());
}

SqlResult<int64_t> TemporaryWriter::change(const BoundPlan& bound, OwnedRows& rows) {
  const Plan& plan = *bound.plan;
  if (auto begun = timing_.begin_triggers(plan); !begun) return std::unexpected(begun.error());
  StackFrame& frame = stack_.frame();
  const Restore snapshot{frame.snapshot, frame.with != nullptr ? &*frame.with->snapshot : nullptr};
  const SnapshotReads reads{work_.tables(), frame.snapshot};
  if (const auto& each_row = programs_or_none(plan).each_row) return change_row_by_row(*this, bound, each_row->change, rows);
  const Restore needs_snapshot{frame.needs_snapshot, true};
  const auto writing = stack_.writing();
  const auto stepped = stepper_.run(plan.main, bound, plan.columns.empty() ? nullptr : &rows);
  return stepped ? SqlResult<int64_t>{sqlite3_changes64(work_.db())} : std::unexpected(stepped.error());
}

SqlResult<void> TemporaryWriter::check_foreign_keys(const Plan& plan) {
  TemporaryKeys& keys = work_.temporary_keys();
  if (plan.kind == StatementKind::create) return keys.check_new(*work_.schema());
  if (plan.kind > StatementKind::create) return with_sqlstate(keys.drop_orphans());
  auto checked = keys.end_statement(settings_.defer_foreign_keys);
  return with_sqlstate(checked && timing_.are_all_immediate() ? keys.check_deferred() : checked);
}

Result<void> TemporaryWriter::follow_definition() {
  work_.forget_plans();
  if (work_.temporary().triggers().has_changed(*work_.schema())) work_.invalidate();
  return work_.install(work_.schema());
}

}  // namespace ddb::sql
