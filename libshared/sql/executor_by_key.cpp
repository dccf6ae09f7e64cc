// Statements by key (by_key.hpp) and plain inserts (write/plain_insert.hpp): from their parameters to the transaction's reader and write buffer.
#include <sqlite3.h>

#include "sql/by_key.hpp"
#include "sql/executor.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/write/plain_stage.hpp"

namespace ddb::sql {

namespace {

SqlError was_interrupted() { return to_sql_error({Code::failed, "interrupted", {}, {}}, SQLITE_INTERRUPT); }

}  // namespace

/// SQLite's machine, which would hear of an interrupt() during the wait, does not run.
SqlResult<std::optional<Bytes>> Executor::unless_interrupted(Result<std::optional<Bytes>> read) const {
  if (!read) return std::unexpected(in_words(std::move(read.error())));
  if (lock_limits.interrupted) return std::unexpected(was_interrupted());
  return *std::move(read);
}

SqlResult<uint64_t> Executor::query_by_key(ByKey& plan, const Bytes& key, RowSink& sink) {
  Reader& reader = txn_->reader();
  const auto value = unless_interrupted(one_statement_ && !is_nested() ? reader.get_now(key) : reader.get(key));
  if (!value) return std::unexpected(value.error());
  if (!*value) return 0;
  const auto row = plan.selected(key, **value);
  if (auto taken = row ? sink.row(*row) : std::unexpected(row.error()); !taken)
    return std::unexpected(to_sql_error(taken.error()));
  return 1;
}

SqlResult<int64_t> Executor::change_rows(const Bound& bound, std::vector<std::vector<Value>>& rows) {
  const Plan& plan = *bound.plan;
  if (plan.rows) return change_each_row(bound, *plan.rows, rows);
  if (!plan.large_text.empty() && !checks_.acts_at_once(plan.table)) return on_stage_if_fits(bound, rows);
  if (log_ != nullptr || (!plan.by_key && !plan.plain_insert) || checks_.acts_at_once(plan.table)) return on_stage(bound, rows);
  if (!plan.by_key || bound.runs != 1) {
    const bool plain = plan.plain_insert && plan.plain_insert->takes(bound.values);
    return plain ? insert_plain(*plan.plain_insert, bound.values) : on_stage(bound, rows);
  }
  if (plan.kind == StatementKind::insert) return write_by_key(bound, nullptr, rows);
  const auto key = plan.by_key->key(bound.values);
  if (!key) return on_stage(bound, rows);
  const env::LockMode mode = plan.lock_mode();
  const auto value = unless_interrupted(txn_->reader().get_locked(*key, mode));
  if (!value) return std::unexpected(value.error());
  if (!*value) return 0;
  const auto before = decode_stored(plan.by_key->table(), *key, **value);
  if (!before || !is_plain(plan.by_key->table(), *before)) return on_stage(bound, rows);
  if (auto locked = locks_found_ ? txn_->reader().lock({&*key, 1}, mode) : Result<void>{}; !locked)
    return std::unexpected(in_words(locked.error()));
  const Stages::Found found{.key = *key, .value = **value, .row = *before};
  return write_by_key(bound, &found, rows);
}

/// `before`: nullptr for an INSERT.
SqlResult<int64_t> Executor::write_by_key(const Bound& bound, const Stages::Found* before,
                                          std::vector<std::vector<Value>>& rows) {
  const ByKey& plan = *bound.plan->by_key;
  const Table& table = plan.table();
  const bool erases = bound.plan->kind == StatementKind::erase;
  if (options_.triggers_run) options_.triggers_run(TriggerPass::changes);
  Row row = before != nullptr ? before->row : Row{.rowid = 0, .values = std::vector<Value>(table.columns.size())};
  if (!erases && !plan.assign(bound.values, row)) return std::unexpected(failure());
  const bool numbers = before == nullptr && table.has_rowid();
  if (auto numbered = numbers ? give_rowid(table, row) : SqlResult<void>{}; !numbered) return std::unexpected(numbered.error());
  if (auto checked = plan.check(row); !checked) return std::unexpected(checked.error());
  if (numbers) sqlite3_set_last_insert_rowid(db_.get(), row.rowid);
  if (auto written = stages_.change_row(table.id, before, erases ? nullptr : &row, foreign_keys); !written)
    return std::unexpected(in_words(written.error()));
  if (!bound.plan->columns.empty()) rows.push_back(plan.returned(row));
  return 1;
}

SqlResult<int64_t> Executor::insert_plain(const PlainInsert& plan, std::span<const ValueView> values) {
  const Table& table = plan.table();
  if (options_.triggers_run) options_.triggers_run(TriggerPass::changes);
  std::vector<ValueView> row(table.columns.size());
  ValueView unnamed;
  ValueView& rowid = table.rowid_alias != 0 ? row[table.position(table.rowid_alias)] : unnamed;
  int64_t inserted = 0;
  for (; !values.empty(); values = values.subspan(plan.width()), ++inserted) {
    kept_rows_ = inserted;
    if (auto may = take_turns(1); !may) return std::unexpected(may.error());
    rowid = {};
    plan.spread(values.first(plan.width()), row);
    const auto number = !table.has_rowid()      ? Result<int64_t>{0}
                        : codec::is_null(rowid) ? stages_.draw_rowid(table.id)
                                                : std::get<int64_t>(rowid);
    if (!number) return std::unexpected(in_words(number.error()));
    rowid = *number;
    if (auto written = stages_.insert_row(table.id, {*number, row}, foreign_keys); !written)
      return std::unexpected(in_words(written.error()));
    if (table.has_rowid()) sqlite3_set_last_insert_rowid(db_.get(), *number);
  }
  return inserted;
}

/// What SQLite's machine does every so many steps, for rows that it does not see: other sessions get their turn, and an interrupt() is heard.
SqlResult<void> Executor::take_turns(size_t rows) {
  constexpr size_t rows_per_turn = 1024;  // about a millisecond
  rows_in_turn_ += rows;
  if (rows_in_turn_ < rows_per_turn) return {};
  rows_in_turn_ = 0;
  if (options_.yield) options_.yield();
  return lock_limits.interrupted ? std::unexpected(was_interrupted()) : SqlResult<void>{};
}

/// The one that the new row brings in its INTEGER PRIMARY KEY, or a fresh one.
SqlResult<void> Executor::give_rowid(const Table& table, Row& row) {
  Value unnamed;
  Value& rowid = table.rowid_alias != 0 ? row.values[table.position(table.rowid_alias)] : unnamed;
  if (codec::is_null(rowid)) {
    const auto drawn = stages_.draw_rowid(table.id);
    if (!drawn) return std::unexpected(in_words(drawn.error()));
    rowid = *drawn;
  }
  const auto* const real = std::get_if<double>(&rowid);
  if (real != nullptr && *real == -0x1p63 && sqlite3_libversion_number() >= 3'054'000) rowid = int64_t{INT64_MIN};  // BK1
  const auto* const number = std::get_if<int64_t>(&rowid);
  if (number == nullptr) return std::unexpected(to_sql_error({Code::failed, "datatype mismatch", {}, {}}, SQLITE_MISMATCH));
  row.rowid = *number;
  return {};
}

}  // namespace ddb::sql
