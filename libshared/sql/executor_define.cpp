// CREATE, ALTER and DROP within a transaction, and its commit with what they did.
#include <sqlite3.h>

#include <algorithm>

#include "sql/catalog/definition_locks.hpp"
#include "sql/catalog/frozen_tables.hpp"
#include "sql/catalog/named_txn.hpp"
#include "sql/change/rebuild_table.hpp"
#include "sql/executor.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/read/statement_snapshot.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/row_decoder.hpp"
#include "sql/row/spans.hpp"
#include "sql/write/own_index.hpp"

namespace ddb::sql {

namespace {

Result<std::optional<Row>> any_row(Transaction& txn, const Table& table) {
  txn.sample(true);
  const auto page = txn.reader().scan({.span = span_of_prefix(row_prefix(table)), .reverse = false, .rows_max = 1});
  txn.sample(false);
  if (!page) return std::unexpected(page.error());
  if (page->rows.empty()) return std::optional<Row>{};
  auto row = decode_row(table, page->rows.front().key, page->rows.front().value);
  if (!row) return std::unexpected(row.error());
  return std::optional{*std::move(row)};
}

/// Finds two rows that a unique index forbids.
std::string duplicates_query(const Table& table, const Index& index) {
  std::string columns;
  std::string where = index.where.empty() ? "1" : "(" + index.where + ")";
  for (const KeyColumn& part : index.columns) {
    const Column* const column = table.column(part.column);
    const std::string value = column != nullptr         ? quote_name(column->name)
                              : part.expression.empty() ? "rowid"
                                                        : "(" + part.expression + ")";
    columns += (columns.empty() ? "" : ", ") + value + " COLLATE " + std::string{collation_name(part.collation)};
    where += " AND " + value + " IS NOT NULL";
  }
  return "SELECT 1 FROM main." + quote_name(table.name) + " WHERE " + where + " GROUP BY " + columns +
         " HAVING count(*) > 1 LIMIT 1";
}

/// Of a statement outside a transaction. A rebuild keeps writers waiting from one attempt to the next (SC16).
env::LockMode mode_alone(const ParsedStatement& s, const Schema& schema) {
  const auto rebuild = rebuild_for(s.cut({0, s.tokens.size()}), schema);
  return rebuild && *rebuild ? env::LockMode::update : mode_outside_transaction(s);
}

/// In a transaction of its own, which it leaves in `txn`.
Result<void> lock_alone(env::Kv& kv, const LockLimits& limits, uint64_t object, env::LockMode mode,
                        std::unique_ptr<env::KvTxn>& txn) {
  txn.reset();
  auto begun = kv.begin({.session = limits.session, .interrupted = &limits.interrupted, .waiting = &limits.waiting});
  if (!begun) return std::unexpected(begun.error());
  txn = *std::move(begun);
  txn->lock_timeout(limits.timeout);
  const Bytes key = definition_key(object);
  const auto locked = txn->lock({&key, 1}, definition_lock(mode));
  return locked ? Result<void>{} : std::unexpected(locked.error());
}

}  // namespace

/// After a wait the name may be another object's.
SqlResult<std::unique_ptr<env::KvTxn>> Executor::lock_definition(const ParsedStatement& s) {
  lock_limits.interrupted = false;
  std::unique_ptr<env::KvTxn> own;
  for (uint64_t locked = 0;;) {
    const auto before = draft_ ? draft_->shared_base() : present_schema();
    const uint64_t object = object_changed_by(s, *present_schema());
    if (object == 0 || object == locked || (draft_ && draft_->owns(object))) return own;
    auto waited = txn_ ? txn_->lock_definition(object) : lock_alone(kv_, lock_limits, object, mode_alone(s, *before), own);
    // SC12 ends the wait with a conflict if the holder has committed rows too, and this gateway has heard of that before the lock came.
    const bool may_go_on = txn_ && !draft_ && isolation == env::Isolation::read_committed;
    if (!waited && waited.error().code == Code::conflict && may_go_on && before->version < catalog_.schema(migration)->version) {
      if (auto adopted = adopt_newest(); !adopted) return std::unexpected(in_words(adopted.error()));
      continue;
    }
    // The schema is in the oracle, so a table can be dropped although its range does not answer.
    if (!waited && waited.error().code != Code::unavailable) return std::unexpected(in_words(waited.error()));
    const auto newest = catalog_.newest_schema();
    if (!newest) return std::unexpected(to_sql_error(newest.error()));
    if (txn_ && is_redefined(object, *before, *catalog_.schema(migration)))
      if (auto adopted = adopt_newest(); !adopted) return std::unexpected(in_words(adopted.error()));
    locked = object;
  }
}

/// What the newer schema describes, such as the entries of a new index, may not have been there at the old timestamp.
Result<void> Executor::adopt_newest() {
  auto pin = catalog_.pin(migration);
  if (!pin) return std::unexpected(pin.error());
  const auto newest = pin->schema();
  if (auto adopted = txn_->adopt(*std::move(pin)); !adopted) return adopted;
  auto done = draft_ ? draft_->rebase(newest) : Result<void>{};
  if (done) done = install(draft_ ? draft_->schema() : newest);
  if (done) txn_->read_anew();
  else rollback(), transaction_lost_ = true;
  return done;
}

SqlResult<void> Executor::define(std::string_view ddl) {
  if (!txn_) {
    const auto done = catalog_.execute(ddl);
    return done ? SqlResult<void>{} : std::unexpected(to_sql_error(done.error()));
  }
  return in_draft([&](Draft& draft) { return draft.execute(ddl, [&](const Table& table) { return any_row(*txn_, table); }); });
}

SqlResult<void> Executor::alter(const AlterTable& wanted) {
  return in_draft([&](Draft& draft) { return draft.alter(wanted); });
}

SqlResult<void> Executor::restate(std::span<const Restatement> restatements) {
  return in_draft([&](Draft& draft) { return draft.restate(restatements); });
}

/// Gives the transaction a schema of its own.
void Executor::open_draft() {
  if (draft_) return;
  draft_ = catalog_.draft(schema_);
  txn_->use(&draft_->ticket());
  rows_since_ = false;
}

SqlResult<void> Executor::in_draft(const std::function<Result<void>(Draft& draft)>& change) {
  if (auto checked = check_postponed(); !checked) return std::unexpected(in_words(checked.error()));  // while its keys are there
  open_draft();
  const Draft::Mark mark = draft_->mark();
  const auto before = schema_;
  if (auto changed = change(*draft_); !changed) return std::unexpected(to_sql_error(changed.error()));
  const auto installed = install(draft_->schema());
  auto done = installed ? fill_own_indexes(*before) : std::unexpected(to_sql_error(installed.error()));
  if (done) return done;
  if (auto undone = undo_definitions(mark); !undone) return std::unexpected(to_sql_error(undone.error()));
  return done;
}

Result<void> Executor::undo_definitions(Draft::Mark mark) {
  if (!draft_ || mark == draft_->mark()) return {};
  draft_->undo_to(mark);
  return install(draft_->schema());
}

void Executor::forget_definitions() {
  if (draft_) draft_->keep_marks(txn_->definitions_of_savepoints());
}

/// New indexes on tables of the transaction's own, of which nobody else can write a row meanwhile. Those of others' tables are filled
/// once it has committed (Catalog::follow); whether that can succeed is known now, but for rows that come in between.
SqlResult<void> Executor::fill_own_indexes(const Schema& before) {
  for (const auto& [id, was] : before.tables) {
    const auto is = schema_->tables.find(id);
    if (is == schema_->tables.end()) continue;
    for (const Index& index : is->second.indexes) {
      if (was.index(index.id) != nullptr || !index.has_entries()) continue;
      if (!draft_->owns(id)) {
        if (index.unique) lock_all_reads();
        if (auto unique = index.unique ? check_no_duplicates(is->second, index) : SqlResult<void>{}; !unique) return unique;
        continue;
      }
      if (auto filled = fill_own_index(named_ != nullptr ? *named_ : kv_, *txn_, is->second, index); !filled) {
        return std::unexpected(in_words(filled.error()));
      }
    }
  }
  return {};
}

SqlResult<void> Executor::check_no_duplicates(const Table& table, const Index& index) {
  auto query = Query::prepare(db_.get(), duplicates_query(table, index));
  if (!query) return std::unexpected(to_sql_error(query.error()));
  const int rc = query->step();
  query->reset();
  read_tables_->end_statement();
  if (rc == SQLITE_DONE) return {};
  if (rc != SQLITE_ROW) return std::unexpected(failure());
  return std::unexpected(to_sql_error(
      {Code::exists, "UNIQUE constraint failed: " + shown_columns(table, index), "two rows have the same values", {}}));
}

/// One that the transaction has made on a table that was there before: what rows it forbids is in no entry yet.
bool Executor::is_unfilled(const Table& table, const Index& index) const {
  const auto was = draft_->base().tables.find(table.id);
  return index.unique && was != draft_->base().tables.end() && was->second.index(index.id) == nullptr;
}

/// The transaction may have written rows that they forbid, since it made them.
SqlResult<void> Executor::check_unfilled_indexes() {
  if (!rows_since_) return {};
  for (const auto& [id, table] : schema_->tables) {
    for (const Index& index : table.indexes) {
      if (!is_unfilled(table, index)) continue;
      if (auto unique = check_no_duplicates(table, index); !unique) return unique;
    }
  }
  return {};
}

/// For INSERT OR IGNORE and its like: without entries to look up, SQLite finds the rows in their way among all.
SqlResult<void> Executor::load_all(uint64_t id) {
  const auto found = schema_->tables.find(id);
  if (!draft_ || found == schema_->tables.end()) return {};
  const Table& table = found->second;
  if (std::ranges::none_of(table.indexes, [&](const Index& index) { return is_unfilled(table, index); })) return {};
  const auto all = plan("DELETE FROM " + quote_name(table.name));
  if (!all) return std::unexpected(all.error());
  stages_.set_pass(Stages::Pass::paging);
  const SnapshotReads present{*read_tables_, nullptr};
  return step_to_end((*all)->load, nullptr);
}

Result<void> Executor::with_shadow(const std::function<Result<void>(sqlite3*)>& use) {
  return draft_ ? draft_->with_shadow(use) : catalog_.with_shadow(*present_schema(), use);
}

/// What is there already cannot be taken back by itself: two rows of one key end the transaction.
SqlResult<void> Executor::place_own() {
  const auto placed = txn_->place_own(false);
  if (placed) return {};
  SqlError error = in_words(placed.error());
  transaction_lost_ = true;
  rollback();
  return std::unexpected(std::move(error));
}

SqlResult<void> Executor::commit_draft() {
  const bool freezes = needs_freeze(draft_->base(), *draft_->schema(), txn_->used());           // SC15
  const bool shared = txn_->writes_shared() || hangs_on_rows_ || freezes || named_ != nullptr;  // whose marker has to go with it
  // A11: DROP TABLE does not erase its rows, though its foreign keys may write others. Erasing a marker that never exists says that it makes room.
  const auto is_dropped = [&](const auto& table) { return !draft_->schema()->tables.contains(table.first); };
  if (txn_->writes_shared() && std::ranges::any_of(draft_->base().tables, is_dropped))
    txn_->buffer().erase(committed_marker(draft_->ticket().name() + "/drop", {}).key);
  draft_->set_scanned(txn_->scanned());
  auto done = shared && !txn_->has_placed() ? Result<void>{} : txn_->place_own(true);  // few rows go with the others
  if (done) done = txn_->renew();
  if (done && shared) done = txn_->watch(draft_->ticket().name());
  if (done) txn_->leave_schema();  // where an index is dropped, everybody who may read it is waited for
  CommitRows rows;
  if (done && shared) {
    rows = [&](env::Write marker) -> Result<void> {
      auto pin = catalog_.pin(migration);
      if (!pin) return std::unexpected(pin.error());
      auto renewed = txn_->renew(*std::move(pin));
      if (renewed) renewed = check_postponed();
      const auto committed = renewed ? txn_->commit(std::move(marker)) : renewed;
      if (!committed) txn_->leave_schema();  // or opening its dropped indexes again would wait for its own version
      return committed;
    };
  }
  if (done) done = catalog_.commit(*draft_, rows, txn_->has_placed());
  if (!done) {
    SqlError error = in_words(done.error());
    if (done.error().code == Code::unknown_outcome) draft_.reset();  // whoever comes next finds out
    end(false);
    return std::unexpected(std::move(error));
  }
  const auto committed = std::exchange(draft_, nullptr);
  end(true);
  if (const auto followed = catalog_.follow(*committed); !followed) unfinished_ = followed.error().message;
  return {};
}

}  // namespace ddb::sql
