#include "sql/execute/change_writer.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <memory_resource>

#include "base/append.hpp"
#include "sql/execute/batch_runner.hpp"
#include "sql/execute/retry_policy.hpp"
#include "sql/execute/row_by_row.hpp"
#include "sql/execute/temporary_writer.hpp"
#include "sql/execute/way_chooser.hpp"
#include "sql/write/pieces.hpp"

namespace ddb::sql {

namespace {

/// The same value, with its bytes in `arena`.
ValueView kept_in(std::pmr::memory_resource& arena, ValueView value) {
  BytesView* bytes = std::get_if<std::string_view>(&value);
  if (auto* const blob = std::get_if<codec::BlobView>(&value)) bytes = &blob->bytes;
  if (bytes == nullptr) return value;
  char* const copy = static_cast<char*>(arena.allocate(bytes->size() + 1, 1));  // an empty one needs an address, too
  *bytes = {copy, copy_to(copy, *bytes)};
  return value;
}

}  // namespace

SqlResult<int64_t> ChangeWriter::change_rows(const BoundPlan& bound, OwnedRows& returned) {
  const Plan& plan = *bound.plan;
  if (const auto& each_row = plan.programs()->each_row) return change_row_by_row(*this, bound, each_row->change, returned);
  if (const auto* const change = plan.as<TableChangePlan>();
      change != nullptr && change->overflow && !work_.foreign_keys().acts_at_once(change->table))
    return on_stage_if_fits(bound, *change->overflow, returned);
  if (auto changed = direct_.run(bound, returned)) return *std::move(changed);
  return on_stage(bound, returned);
}

SqlResult<Outcome> ChangeWriter::change_temporary(const BoundPlan& bound) { return TemporaryWriter{*this}.run(bound); }

SqlResult<int64_t> ChangeWriter::on_stage(const BoundPlan& bound, OwnedRows& returned) {
  const Insertion* const rows = bound.plan->insertion();
  if (rows == nullptr || !rows->source) return stage_.run(bound, returned);
  // SE13: such a text has its policies already, and their check in RETURNING, which needs no privilege and is not for the client.
  const bool is_secured = bound.plan->clearance.has_policies();
  const PrintedStatement& row = rows->source->row;
  auto into = is_secured ? work_.internal_plans().of(row, true) : preparer_.plan(row.text(), row.kept_tree());
  row.drop_tree();
  if (!into) return std::unexpected(into.error());
  if (is_secured) (*into)->columns = bound.plan->columns;
  const auto remainder = source_in_batches(bound);
  if (!remainder) return std::unexpected(remainder.error());
  const Query& source = *remainder ? (*remainder)->plan->main : rows->source->query;
  const ResetGuard guard{source};
  stepper_.bind(source, *remainder ? **remainder : bound);
  // The end of a run on the stage would end a scan of a temporary table.
  if (bound.plan->reads_temporary) return insert_after_reading(source, {*into}, returned);
  return insert_while_reading(source, {*into}, returned);
}

/// Returns the query that gives the rows of an INSERT's source; nullopt: the source has to give them itself.
SqlResult<std::optional<BoundPlan>> ChangeWriter::source_in_batches(const BoundPlan& bound) {
  const Way way = WayChooser{*this, bound, work_.tables().row_locks(), WayChooser::Purpose::run, txn_.route_log()}.next();
  if (auto goes_on = progress_.check_interrupt(); !goes_on) return std::unexpected(goes_on.error());
  const auto* const batches = std::get_if<InBatches>(&way);
  return batches != nullptr ? BatchRunner{*this, bound}.run(batches->report) : std::nullopt;
}

/// The stage is faster, but holds all rows in memory. Whether they fit is known before the first one changes.
SqlResult<int64_t> ChangeWriter::on_stage_if_fits(const BoundPlan& bound, const TableChangePlan::Overflow& overflow,
                                                  OwnedRows& returned) {
  Stages& stages = work_.stages();
  const bool in_memory = work_.uses(Mechanism::write_in_memory);
  stages.limit_memory(in_memory ? std::max(piece_bytes, MemoryBudget::of_process().available() / 4) : work_.spill().bytes_max);
  auto changed = on_stage(bound, returned);
  stages.limit_memory(SIZE_MAX);
  if (!stages.take_outgrown() || txn_.is_lost()) return changed;
  work_.random().repeat();  // numbers that the dry pass has taken from sequences are not lost
  const Table& table = work_.planner().schema().tables.at(bound.plan->table());
  // Unique keys and triggers show the order of the rows.
  const auto order = overflow.has_late_values ? RowChange::Order::with_late_values : RowChange::Order::as_on_stage;
  const auto change = RowChange::of(parse_statement(overflow.text), RowChange::Target::table, &table, work_.db(), order);
  if (!change) return on_stage(bound, returned);
  // SET may name a column as main.t.a.
  if (overflow.has_late_values && !work_.internal_plans().of(change->source)) return on_stage(bound, returned);
  settings_.announce(TriggerPass::changes);
  return change_row_by_row(*this, bound, *change, returned);
}

/// For a source that cannot see the new rows.
SqlResult<int64_t> ChangeWriter::insert_while_reading(const Query& source, BoundPlan piece, OwnedRows& returned) {
  RunningStatement& statement = stack_.statement();
  const int columns = source.columns();
  int64_t changed = 0;
  Bytes last_placed;
  for (int rc = SQLITE_ROW; rc == SQLITE_ROW;) {
    piece.runs = 0;
    piece.values.clear();
    std::pmr::monotonic_buffer_resource arena;
    for (size_t bytes = 0; piece.runs < piece_rows && bytes < piece_bytes && (rc = progress_.step(source)) == SQLITE_ROW;
         ++piece.runs)
      for (int i = 0; i < columns; ++i) bytes += owned_bytes(piece.values.emplace_back(kept_in(arena, source.column(i))));
    if (rc != SQLITE_ROW && rc != SQLITE_DONE) {
      statement.rows_before_failure = changed;
      auto failure = errors_.of_step();
      // The statement cannot be retried by itself: its first rows are stored.
      if (statement.fills_new_table && txn_->has_placed() && is_retryable(failure.error().error)) txn_.set_lost();
      return failure;
    }
    if (piece.runs == 0) break;
    auto inserted = change_rows(piece, returned);
    if (!inserted) return statement.rows_before_failure += changed, inserted;
    changed += *inserted;
    if (auto placed = statement.fills_new_table ? txn_->stream_own(last_placed) : Result<void>{}; !placed) {
      txn_.set_lost();
      return errors_.of_store(placed.error());
    }
  }
  return changed;
}

SqlResult<int64_t> ChangeWriter::insert_after_reading(const Query& source, BoundPlan piece, OwnedRows& returned) {
  SpillQueue waiting{MemoryUse::transaction};
  int rc = progress_.step(source);
  for (; rc == SQLITE_ROW; rc = progress_.step(source))
    if (auto pushed = waiting.push_row(owned_row(source)); !pushed) return std::unexpected(to_sql_error(pushed.error()));
  if (rc != SQLITE_DONE) return errors_.of_step();
  int64_t changed = 0;
  while (!waiting.empty()) {
    const auto next = waiting.pop_rows(piece_rows);
    if (!next) return std::unexpected(to_sql_error(next.error()));
    piece.runs = next->size();
    piece.values.clear();
    for (const std::vector<Value>& row : *next)
      for (const Value& value : row) piece.values.push_back(codec::to_view(value));
    auto inserted = change_rows(piece, returned);
    if (!inserted) return stack_.statement().rows_before_failure += changed, inserted;
    changed += *inserted;
  }
  return changed;
}

Result<void> ChangeWriter::run_action(const ForeignKeyChecks::Change& change) {
  if (auto ready = work_.stages().prepare(change.child.name, false); !ready) return ready;
  if (work_.triggers().of(change.child.name, false) != nullptr) {
    const auto changed = run_action_with_triggers(change);
    if (changed) return {};
    stack_.frame().raised = changed.error();
    return std::unexpected(changed.error().error);
  }
  auto plan = work_.internal_plans().of_action(change, false);
  if (!plan) return std::unexpected(plan.error());
  OwnedRows none;
  const auto changed = stage_.run({*std::move(plan), {change.parameters.begin(), change.parameters.end()}}, none);
  return changed ? Result<void>{} : std::unexpected(changed.error().error);
}

SqlResult<int64_t> ChangeWriter::run_action_with_triggers(const ForeignKeyChecks::Change& change) {
  const std::string table = "main." + quote_name(change.child.name);
  const std::string verb = change.set.empty() ? "DELETE FROM " + table : "UPDATE OR ABORT " + table + " SET " + change.set;
  auto plan = work_.internal_plans().of(verb + " WHERE " + change.where, true);
  if (!plan) return std::unexpected(plan.error());
  const BoundPlan bound{*std::move(plan), {change.parameters.begin(), change.parameters.end()}};
  const Restore is_running{bound.plan->is_running, true}, needs_snapshot{stack_.frame().needs_snapshot, true};
  const auto schema = txn_.present_schema();  // a trigger may replace it, once the children are found
  {
    const Restore pins{stack_.frame().pins_schema, true};
    if (auto begun = timing_.begin_triggers(*bound.plan); !begun) return std::unexpected(begun.error());
  }
  OwnedRows none;
  return change_rows(bound, none);
}

}  // namespace ddb::sql
