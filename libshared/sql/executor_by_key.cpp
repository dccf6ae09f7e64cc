// Statements by key (by_key.hpp): from their parameters to the transaction's reader and write buffer.
#include <sqlite3.h>

#include "sql/by_key.hpp"
#include "sql/executor.hpp"
#include "sql/parse/sql_error.hpp"

namespace ddb::sql {

/// SQLite's machine, which would hear of an interrupt() during the wait, does not run.
SqlResult<std::optional<Bytes>> Executor::unless_interrupted(Result<std::optional<Bytes>> read) const {
  if (!read) return std::unexpected(in_words(std::move(read.error())));
  if (lock_limits.interrupted) return std::unexpected(to_sql_error({Code::failed, "interrupted", {}, {}}, SQLITE_INTERRUPT));
  return *std::move(read);
}

SqlResult<uint64_t> Executor::query_by_key(ByKey& plan, const Bytes& key, RowSink& sink) {
  Reader& reader = txn_->reader();
  const auto value = unless_interrupted(one_statement_ ? reader.get_now(key) : reader.get(key));
  if (!value) return std::unexpected(value.error());
  if (!*value) return 0;
  const auto row = plan.selected(key, **value);
  if (auto taken = row ? sink.row(*row) : std::unexpected(row.error()); !taken)
    return std::unexpected(to_sql_error(taken.error()));
  return 1;
}

SqlResult<int64_t> Executor::change_rows(const Bound& bound, std::vector<std::vector<Value>>& rows) {
  const Plan& plan = *bound.plan;
  if (!plan.by_key || bound.runs != 1 || log_ != nullptr || checks_.acts_at_once(plan.table)) return on_stage(bound, rows);
  if (plan.kind == StatementKind::insert) return write_by_key(bound, nullptr, rows);
  const auto key = plan.by_key->key(bound.values);
  if (!key) return on_stage(bound, rows);
  const env::LockMode mode = plan.lock_mode();
  const auto value = unless_interrupted(txn_->reader().get_locked(*key, mode));
  if (!value) return std::unexpected(value.error());
  if (!*value) return 0;
  const auto before = decode_stored(plan.by_key->table(), *key, **value);
  if (!before || !plan.by_key->is_plain(*before)) return on_stage(bound, rows);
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

/// The one that the new row brings in its INTEGER PRIMARY KEY, or a fresh one.
SqlResult<void> Executor::give_rowid(const Table& table, Row& row) {
  Value unnamed;
  Value& rowid = table.rowid_alias != 0 ? row.values[table.position(table.rowid_alias)] : unnamed;
  if (codec::is_null(rowid)) {
    const auto drawn = stages_.draw_rowid(table.id);
    if (!drawn) return std::unexpected(in_words(drawn.error()));
    rowid = *drawn;
  }
  const auto* const number = std::get_if<int64_t>(&rowid);
  if (number == nullptr) return std::unexpected(to_sql_error({Code::failed, "datatype mismatch", {}, {}}, SQLITE_MISMATCH));
  row.rowid = *number;
  return {};
}

}  // namespace ddb::sql
