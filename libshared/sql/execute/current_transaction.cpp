#include "sql/execute/current_transaction.hpp"

#include <algorithm>

#include "sql/row/index_entries.hpp"
#include "sql/schema_text/partition_tree.hpp"

namespace ddb::sql {

/// Returns the table with this id, or the root of the partition that has it; nullptr: there is neither.
static const Table* table_with_rows_of(const Schema& schema, uint64_t id) {
  if (const auto table = schema.tables.find(id); table != schema.tables.end()) return &table->second;
  const auto view = schema.views.find(id);
  const auto partition = view == schema.views.end() ? std::nullopt : Partition::of(view->second);
  return partition ? schema.find_table(partition->root) : nullptr;
}

void CurrentTransaction::open(SchemaPin pin, const env::Past& as_of, bool one_statement) {
  txn_ = std::make_unique<Transaction>(kv(), std::move(pin), as_of, settings_.isolation, settings_.lock_limits, work_.spill());
  one_statement_ = one_statement;
  txn_->only_under(lease_);
  if (validates_all_) txn_->validate_reads(true);
  if (log_ != nullptr) txn_->trace(&log_->reads);
  work_.memory().begin_transaction();
  work_.tables().use_reader(&txn_->reader(), as_of.at);
  work_.stages().use_transaction(&txn_->reader(), &txn_->buffer(), settings_.options.transaction_bytes_max);
}

void CurrentTransaction::close(bool committed) {
  validates_all_ = depends_on_reads_ = false;
  if (!txn_) return;
  const Timestamp ended_at = txn_->seen();
  seen_ = std::max(seen_, ended_at);
  work_.tables().use_reader(nullptr);
  work_.stages().use_transaction(nullptr, nullptr, 0);
  work_.foreign_keys().end_transaction();
  if (work_.temporary().used()) work_.temporary_keys().end_transaction();
  else work_.temporary_keys().defer(false);
  work_.deferred_unique().end_transaction();
  settings_.defer_foreign_keys = false;
  if (draft_) catalog_.discard(*draft_, txn_->has_placed());
  txn_.reset();
  draft_.reset();
  work_.optimizer().end_transaction(committed);
  if (committed && !emptied_.empty()) catalog_.note_emptied(ended_at, emptied_);
  emptied_.clear();
  if (!work_.temporary().end(committed)) return;
  work_.invalidate();
  work_.temporary_keys().forget();
}

void CurrentTransaction::trace(RouteLog* log) {
  log_ = log;
  work_.tables().tell(log);
  if (txn_) txn_->trace(log == nullptr ? nullptr : &log->reads);
}

Result<void> CurrentTransaction::with_shadow(const std::function<Result<void>(sqlite3*)>& use) {
  return draft_ ? draft_->with_shadow(use) : catalog_.with_shadow(*present_schema(), use);
}

Result<void> CurrentTransaction::catch_up() {
  const bool begins = txn_->is_untouched();
  const bool may = begins || (settings_.is_read_committed() && !txn_->only_reads());
  if (draft_ || !may || (work_.schema() == catalog_.schema(settings_.migration) && !txn_->is_outdated())) return {};
  auto pin = catalog_.pin(settings_.migration);
  if (!pin) return std::unexpected(pin.error());
  const auto schema = pin->schema();
  if (!begins) {
    const auto adopted = txn_->adopt(*std::move(pin));
    if (!adopted) return adopted.error().code == Code::conflict ? Result<void>{} : adopted;
    return work_.install(schema);
  }
  if (auto installed = work_.install(schema); !installed) return installed;
  txn_->start_over(*std::move(pin));
  return {};
}

Draft& CurrentTransaction::open_draft() {
  if (draft_) return *draft_;
  draft_ = catalog_.draft(work_.schema());
  txn_->use(&draft_->ticket());
  has_written_since_draft_ = false;
  return *draft_;
}

void CurrentTransaction::note_emptied(uint64_t table) {
  if (table_with_rows_of(*work_.schema(), table) != nullptr && !has_created(table) && std::ranges::count(emptied_, table) == 0)
    emptied_.push_back(table);
}

void CurrentTransaction::forget_refilled() {
  const Schema& schema = *work_.schema();
  std::erase_if(emptied_, [&](uint64_t table) {
    const Table* const found = table_with_rows_of(schema, table);
    return found == nullptr || !txn_->buffer().changes_stored(row_prefix(*found));
  });
}

void CurrentTransaction::raise_snapshot_isolation() {
  if (settings_.isolation != env::Isolation::snapshot) return;
  settings_.isolation = env::Isolation::serializable;
  if (txn_) txn_->validate_reads(true);
}

void CurrentTransaction::validate_all_reads() {
  depends_on_reads_ = true;
  if (!settings_.is_read_committed()) return raise_snapshot_isolation();
  validates_all_ = true;
  if (txn_) txn_->validate_reads(true);
}

void CurrentTransaction::end_validation_of_all() {
  if (!std::exchange(validates_all_, false)) return;
  depends_on_reads_ = false;
  txn_->validate_reads(is_validating_);
}

bool CurrentTransaction::postpones_check(uint64_t child, bool begins) {
  const bool postpones = settings_.is_read_committed() && (draft_ ? !draft_->owns(child) : validates_all_);
  if (postpones) txn_->validate_reads(!begins && (is_validating_ || validates_all_));
  return postpones;
}

}  // namespace ddb::sql
