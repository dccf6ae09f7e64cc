#include "sql/execute/direct_writer.hpp"

#include <sqlite3.h>

#include "base/cause.hpp"
#include "sql/write/plain_stage.hpp"

namespace ddb::sql {

std::optional<SqlResult<int64_t>> DirectWriter::run(const BoundPlan& bound, OwnedRows& rows) {
  const auto* const change = bound.plan->as<TableChangePlan>();
  if (change == nullptr || txn_.is_traced()) return std::nullopt;
  const auto* const insertion = std::get_if<Insertion>(&change->rows);
  const bool by_key = change->by_key && bound.runs == 1;
  if ((!by_key && (insertion == nullptr || !insertion->plain)) || work_.foreign_keys().acts_at_once(change->table))
    return std::nullopt;
  if (by_key)
    return insertion != nullptr ? write(bound, *change->by_key, nullptr, rows) : change_by_key(bound, *change->by_key, rows);
  const PlainInsert& insert = *insertion->plain;
  const auto insert_if_plain = [&](std::span<const ValueView> values) {
    return insert.takes(values) ? std::optional{insert_all(insert, values)} : std::nullopt;
  };
  if (!insert.has_types()) return insert_if_plain(bound.values);
  auto typed = insert.converted(bound.values);
  return typed ? insert_if_plain(views(Row{.rowid = 0, .values = *std::move(typed)})) : std::nullopt;
}

std::optional<SqlResult<int64_t>> DirectWriter::change_by_key(const BoundPlan& bound, ByKey& plan, OwnedRows& rows) {
  const env::LockMode lock_mode = bound.plan->lock_mode();
  const auto key = plan.key(bound.values);
  if (!key) return std::nullopt;
  const auto value = txn_->reader().get_locked(*key, lock_mode);
  if (!value) return errors_.of_store(value.error());
  if (auto goes_on = progress_.check_interrupt(); !goes_on) return std::unexpected(goes_on.error());
  if (!*value) return 0;
  const auto before = decode_stored(plan.table(), *key, **value);
  if (!before || !is_plain(plan.table(), *before)) return std::nullopt;
  if (stack_.statement().locks_found_rows)
    if (auto locked = txn_->reader().lock({&*key, 1}, lock_mode); !locked) return errors_.of_store(locked.error());
  const Stages::Found found{.key = *key, .value = **value, .row = *before};
  return write(bound, plan, &found, rows);
}

/// `before`: nullptr for an INSERT.
SqlResult<int64_t> DirectWriter::write(const BoundPlan& bound, const ByKey& plan, const Stages::Found* before, OwnedRows& rows) {
  const Table& table = plan.table();
  const bool erases = bound.plan->kind == StatementKind::erase;
  settings_.announce(TriggerPass::changes);
  Row row = before != nullptr ? before->row : Row{.rowid = 0, .values = std::vector<Value>(table.columns.size())};
  if (!erases && !plan.assign(bound.values, row)) return errors_.of_step();
  const bool needs_rowid = before == nullptr && table.has_rowid();
  if (auto assigned = needs_rowid ? assign_rowid(table, row) : SqlResult<void>{}; !assigned)
    return std::unexpected(assigned.error());
  if (auto checked = plan.check(row); !checked) return std::unexpected(checked.error());
  const std::optional<bool> passes = plan.passes_checks(row);
  if (!passes) return errors_.of_step();
  if (auto staged = *passes ? Result<void>{} : try_on_stage(table, row); !staged) return refuse(staged.error());
  if (needs_rowid) sqlite3_set_last_insert_rowid(work_.db(), row.rowid);
  if (auto written = work_.stages().change_row(table.id, before, erases ? nullptr : &row, settings_.foreign_keys); !written)
    return errors_.of_store(written.error());
  if (bound.plan->main.columns() == 0) return 1;  // it may have a check that the client does not get
  auto returned = plan.returned(bound.values, row);
  if (!returned) return errors_.of_step();
  if (!bound.plan->columns.empty()) rows.push_back(*std::move(returned));
  return 1;
}

/// Lets SQLite name the CHECK that the row violates. Nothing is written, because the pass is not the real one.
Result<void> DirectWriter::try_on_stage(const Table& table, const Row& row) {
  std::string text = "INSERT INTO main." + quote_name(stage_name(table.name)) + " VALUES (?";
  for (size_t i = 1; i < row.values.size(); ++i) text += ", ?";
  const auto insert = Query::prepare(work_.db(), text + ")");
  if (!insert) return std::unexpected(insert.error());
  if (auto begun = work_.stages().begin_run(false, settings_.foreign_keys); !begun) return begun;
  auto inserted = insert->run(views(row));
  work_.stages().end_run();
  return inserted;
}

SqlResult<int64_t> DirectWriter::insert_all(const PlainInsert& plan, std::span<const ValueView> values) {
  const Table& table = plan.table();
  Stages& stages = work_.stages();
  settings_.announce(TriggerPass::changes);
  std::vector<ValueView> row(table.columns.size());
  ValueView unnamed;
  ValueView& rowid = table.rowid_alias != 0 ? row[table.position(table.rowid_alias)] : unnamed;
  int64_t inserted = 0;
  for (; !values.empty(); values = values.subspan(plan.width()), ++inserted) {
    stack_.statement().rows_before_failure = inserted;
    if (auto goes_on = progress_.count_rows(1); !goes_on) return std::unexpected(goes_on.error());
    rowid = {};
    plan.spread(values.first(plan.width()), row);
    const auto number = !table.has_rowid()      ? Result<int64_t>{0}
                        : codec::is_null(rowid) ? stages.draw_rowid(table.id)
                                                : std::get<int64_t>(rowid);
    if (!number) return errors_.of_store(number.error());
    rowid = *number;
    if (auto written = stages.insert_row(table.id, {*number, row}, settings_.foreign_keys); !written)
      return errors_.of_store(written.error());
    if (table.has_rowid()) sqlite3_set_last_insert_rowid(work_.db(), *number);
  }
  return inserted;
}

/// Takes it from the row's INTEGER PRIMARY KEY, or generates one.
SqlResult<void> DirectWriter::assign_rowid(const Table& table, Row& row) {
  Value unnamed;
  Value& rowid = table.rowid_alias != 0 ? row.values[table.position(table.rowid_alias)] : unnamed;
  if (codec::is_null(rowid)) {
    const auto generated = work_.stages().draw_rowid(table.id);
    if (!generated) return errors_.of_store(generated.error());
    rowid = *generated;
  }
  const auto* const real = std::get_if<double>(&rowid);
  if (real != nullptr && *real == -0x1p63 && sqlite3_libversion_number() >= 3'054'000) rowid = int64_t{INT64_MIN};  // BK1
  const auto* const number = std::get_if<int64_t>(&rowid);
  if (number == nullptr)
    return refuse(Error{SqlState::invalid_character_value_for_cast, "datatype mismatch"}.with(Cause::rowid_not_integer));
  row.rowid = *number;
  return {};
}

}  // namespace ddb::sql
