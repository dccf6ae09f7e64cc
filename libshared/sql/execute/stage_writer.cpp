#include "sql/execute/stage_writer.hpp"

#include <sqlite3.h>

#include <algorithm>

#include "base/cause.hpp"
#include "sql/execute/draft_indexes.hpp"
#include "sql/rewrite/stage_change.hpp"
#include "sql/write/dry_pass.hpp"
#include "sql/write/pieces.hpp"

namespace ddb::sql {

StageWriter::StageWriter(const ExecutionContext& context) : ExecutionContext{context} {
  work_.stages().act_by([this] { return act_on_children(); });
}

SqlResult<int64_t> StageWriter::run(const BoundPlan& bound, OwnedRows& rows) {
  const Plan& plan = *bound.plan;
  Stages& stages = work_.stages();
  StackFrame& frame = stack_.frame();
  stages.forget_noted();
  const uint64_t table = plan.table();
  const bool at_once = settings_.foreign_keys && table != 0 && work_.foreign_keys().acts_at_once(table);
  const Restore defers{frame.defers_actions, frame.defers_actions || (at_once && has_programs_below(table))};
  const Restore needs_snapshot{frame.needs_snapshot, true};
  const auto writing = stack_.writing();
  const bool children_follow = at_once && !frame.defers_actions;
  const Search::Pieces pieces = plan.search() != nullptr ? plan.search()->pieces : Search::Pieces::none;
  const bool by_keys = pieces == Search::Pieces::by_keys && stages.note_keys(table, settings_.foreign_keys);
  if (pieces != Search::Pieces::none && !children_follow && !by_keys) stages.page_at_most(piece_rows);
  int64_t changed = 0;
  SqlResult<void> done;
  do {
    if (auto begun = stages.begin_run(plan.staging()->claims, settings_.foreign_keys); !begun)
      return std::unexpected(to_sql_error(begun.error()));
    done = run_piece(bound, children_follow, rows, changed);
    if (stages.end_run()) txn_.set_lost();
    work_.foreign_keys().forget_children();
  } while (done && stages.has_noted());
  stages.forget_noted();
  if (done) return changed;
  if (txn_.is_lost()) stack_.statement().keeps_changes = false;
  stack_.statement().rows_before_failure = changed;
  return std::unexpected(done.error());
}

/// Such children follow at the end of the statement, because their triggers may write (RT2).
bool StageWriter::has_programs_below(uint64_t parent) const {
  const ProgramTriggers& triggers = work_.triggers();
  const auto has_programs = [&](const ForeignKey* key) { return triggers.of(key->child->name, false) != nullptr; };
  return triggers.any() && std::ranges::any_of(work_.foreign_keys().acting_below(parent), has_programs);
}

SqlResult<void> StageWriter::run_piece(const BoundPlan& bound, bool children_follow, OwnedRows& rows, int64_t& changed) {
  const Plan& plan = *bound.plan;
  Stages& stages = work_.stages();
  const Staging& staging = *plan.staging();
  const Insertion* const insertion = plan.insertion();
  if (const Search* const search = plan.search()) {
    const bool deletes = children_follow && plan.kind == StatementKind::erase;
    stages.set_pass(Stages::Pass::paging);
    stages.expect_deletes(deletes);
    auto paged = stages.has_noted() ? page_in_next_piece(*search, changed) : page_in(bound);
    stages.expect_deletes(false);
    if (paged && deletes) paged = page_in_children();
    if (!paged) return paged;
  }
  work_.tables().expect_other_values(true);
  stages.lock_claims(staging.claim_mode(), stack_.statement().locks_found_rows);
  if (staging.claims && insertion != nullptr)
    if (auto paged = page_in_conflicts(bound, *insertion); !paged) return paged;
  stages.limit_memory(SIZE_MAX);  // once a row has changed, the statement cannot begin anew row by row
  stages.set_pass(Stages::Pass::real);
  settings_.announce(TriggerPass::changes);
  for (size_t run = 0; run < bound.runs; ++run) {
    stages.begin_row(insertion != nullptr && insertion->one_row);
    stepper_.bind(plan.main, bound, run);
    auto ran = stepper_.finish(plan.main, plan.columns.empty() ? nullptr : &rows);
    const int64_t count = sqlite3_changes64(work_.db());
    changed += count;
    if (ran) continue;
    // Only ON CONFLICT FAIL leaves changes behind. SQLite does not count what triggers did before it.
    const int error = sqlite3_extended_errcode(work_.db());
    const bool is_violation = (error & 0xff) == SQLITE_CONSTRAINT && error != SQLITE_CONSTRAINT_DATATYPE;
    const bool says_fail = staging.on_conflict == OnConflict::fail && error != SQLITE_CONSTRAINT_TRIGGER;
    stack_.statement().keeps_changes = is_violation && bound.runs == 1 && (count > 0 || says_fail);
    return ran;
  }
  return {};
}

/// The rows that an UPDATE or DELETE will change, or their first piece.
SqlResult<void> StageWriter::page_in(const BoundPlan& bound) {
  const Plan& plan = *bound.plan;
  Stages& stages = work_.stages();
  const bool locks = stack_.statement().locks_found_rows;
  const Query& load = plan.search()->load;
  stepper_.bind(load, bound);
  work_.tables().reads_for_update(plan.table(), plan.lock_mode());
  stages.lock_found(locks ? plan.lock_mode() : env::LockMode::none);
  stages.load_as_of(stack_.frame().with != nullptr ? stack_.frame().snapshot : nullptr);
  auto paged = stepper_.finish(load);
  stages.load_as_of(nullptr);
  work_.tables().reads_for_update(0);
  return paged && locks ? errors_.checked(stages.lock_now()) : paged;
}

/// Rows that are deleted without the stage count in `changed` at once.
SqlResult<void> StageWriter::page_in_next_piece(const Search& search, int64_t& changed) {
  const auto erased = work_.stages().page_noted(piece_rows, search.pieces == Search::Pieces::by_keys);
  if (!erased) return errors_.of_store(erased.error());
  changed += static_cast<int64_t>(*erased);
  return progress_.count_rows(*erased);
}

/// Of the rows that a DELETE has paged in.
SqlResult<void> StageWriter::page_in_children() {
  const auto load = [this](const Table& child, const std::string& where, bool deletes) -> Result<void> {
    work_.stages().expect_deletes(deletes);
    const auto query = Query::prepare(work_.db(), load_rows(child, where));
    return query ? query->run() : std::unexpected(query.error());
  };
  const auto fetched = txn_.validating([&] { return work_.foreign_keys().fetch_children(load); });
  work_.stages().expect_deletes(false);
  if (fetched) return {};
  const auto of_read = work_.tables().take_error();
  return errors_.of_store(work_.stages().take_error().value_or(of_read.value_or(fetched.error())));
}

/// ST2: a dry pass learns the keys of the new rows, and one request fetches the rows that have them.
SqlResult<void> StageWriter::page_in_conflicts(const BoundPlan& bound, const Insertion& rows) {
  const Plan& plan = *bound.plan;
  if (auto paged = DraftIndexes{*this}.page_in_for_conflicts(plan.table()); !paged) return paged;
  work_.random().record();
  // A statement that commits by itself may guess: its locks end with it, and it is retried after a conflict.
  if (settings_.foreign_keys && !settings_.defers_all_foreign_keys() && work_.uses(Mechanism::batch_checks))
    work_.stages().expect_parents(txn_.is_one_statement() ? rows.maybe_proposed : rows.proposed);
  work_.stages().set_pass(Stages::Pass::dry);
  settings_.announce(TriggerPass::dry);
  for (size_t run = 0; run < bound.runs; ++run) {
    stepper_.bind(plan.main, bound, run);
    auto collected = stepper_.finish(plan.main);
    if (!collected && collected.error().error.cause == Cause::ends_dry_pass) break;
    if (!collected) return collected;
  }
  if (auto resolved = work_.stages().resolve_claims(); !resolved) return errors_.of_store(resolved.error());
  work_.random().repeat();  // so that the real pass makes the same rows
  return {};
}

/// As a part of the run that is open.
SqlResult<void> StageWriter::run_between_rows(const BoundPlan& bound, bool pages_in) {
  const Stages::Pass pass = work_.stages().set_pass(Stages::Pass::paging);
  auto done = pages_in ? page_in(bound) : SqlResult<void>{};
  work_.stages().set_pass(Stages::Pass::real);
  if (done) done = stepper_.run(bound.plan->main, bound);
  work_.stages().set_pass(pass);
  return done;
}

Result<void> StageWriter::act_on_children() {
  if (stack_.frame().defers_actions) return {};
  const auto act = [this](const ForeignKeyChecks::Change& change) -> Result<void> {
    auto plan = work_.internal_plans().of_action(change, true);
    if (!plan) return std::unexpected(plan.error());
    const auto done = run_between_rows({*std::move(plan), {change.parameters.begin(), change.parameters.end()}}, !change.loaded);
    return done ? Result<void>{} : std::unexpected(done.error().error);
  };
  return txn_.validating([&] { return work_.foreign_keys().act_now(act, settings_.defers_all_foreign_keys()); });
}

SqlResult<StatementResult> StageWriter::change_shadow_table(std::string_view sql, std::span<const Parameter> parameters) {
  const CallStack::BetweenSteps between{stack_};
  const Restore nested{stack_.frame().is_nested, true};
  auto made = preparer_.plan(sql);
  const auto bound = made ? preparer_.bind(*std::move(made), parameters) : std::unexpected(made.error());
  if (!bound) return std::unexpected(bound.error());
  const Plan& plan = *bound->plan;
  work_.tables().expect_any();
  work_.tables().expect_other_values(true);
  const ChangeCounters::Saved counted{counters_};
  if (auto done = run_between_rows(*bound, plan.search() != nullptr); !done) return std::unexpected(done.error());
  return StatementResult{plan.kind, plan.tag, 0, sqlite3_changes64(work_.db()), work_.stages().last_insert_rowid()};
}

}  // namespace ddb::sql
