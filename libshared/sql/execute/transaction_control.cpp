#include "sql/execute/transaction_control.hpp"

#include <sqlite3.h>

#include <algorithm>

#include "sql/catalog/frozen_tables.hpp"
#include "sql/catalog/joint_commit.hpp"
#include "sql/catalog/named_txn.hpp"
#include "sql/execute/draft_indexes.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/text/totals.hpp"

namespace ddb::sql {

Result<void> TransactionControl::begin(const env::Past& as_of, bool one_statement) {
  if (stack_.is_running() && txn_) return {};
  txn_.set_lost(false);
  const bool has_role = privileges_.role() != everybody;
  if (has_role)  // an open transaction may have lost privileges since its last statement (SE10)
    if (const auto known = privileges_.rights(); !known) return std::unexpected(known.error());
  if (txn_) return queries_.is_suspended() ? Result<void>{} : txn_.catch_up();
  auto pin = catalog_.pin(settings_.migration);
  if (!pin) return std::unexpected(pin.error());
  if (as_of.at) {
    const auto then = privileges_.with_dropped_tables(pin->schema(), as_of);
    if (auto installed = then ? work_.install(*then) : std::unexpected(then.error()); !installed) return installed;
  } else if (auto installed = work_.install(pin->schema()); !installed) {
    return installed;
  }
  txn_.open(*std::move(pin), as_of, one_statement);
  if (has_role) txn_->ask_before_going_on([this] { return privileges_.check_watched(); });
  txn_->mind([this](const InDoubtSchema& doubt) { return is_concerned_by(doubt); });
  auto begun = work_.temporary().begin();
  if (!begun) rollback();
  return begun;
}

/// SC12. If later statements read at the same timestamp, any definition may concern the transaction.
bool TransactionControl::is_concerned_by(const InDoubtSchema& doubt) const {
  const bool reads_on = !txn_.is_one_statement() && !settings_.is_read_committed();
  const std::string_view sql = stack_.statement().sql;
  const bool hides_names = stack_.statement().hides_views || calls_routine(sql) || work_.triggers().any();
  return reads_on || stack_.is_nested() || hides_names || doubt.concerns(sql);
}

SqlResult<void> TransactionControl::commit() {
  if (!txn_) return {};
  if (const auto checked = timing_.check_deferred(); !checked) {
    const auto read_error = work_.tables().take_error();
    if (read_error) rollback();
    return errors_.of_store(read_error.value_or(checked.error()));
  }
  const auto abort = [this](const Error& why) { return end(false), errors_.of_store(why); };
  if (const auto emptied = work_.temporary().empty_tables(); !emptied) return abort(emptied.error());
  const bool edits_access = !privileges_.draft().empty();
  if (edits_access)
    if (const auto edited = txn_.open_draft().edit_access(access_edit_for(catalog_)); !edited) return abort(edited.error());
  if (txn_.draft() != nullptr)
    if (const auto forgotten = txn_->forget_rows_without_table(*work_.schema()); !forgotten) return abort(forgotten.error());
  const bool defines = txn_.draft() != nullptr && (txn_.draft()->changes() || edits_access);
  if (auto unique = defines ? DraftIndexes{*this}.check_unfilled() : SqlResult<void>{}; !unique) return unique;
  if (const auto unique = work_.stages().used_rowids().certify(*txn_, *work_.schema(), kv_); !unique)
    return abort(unique.error());
  if (defines) return commit_with_definitions();
  if (const auto checked = timing_.check_postponed(); !checked) return abort(checked.error());
  if (const auto committed = txn_->commit(); !committed) return abort(committed.error());
  end(true);
  for (const Bytes& index : work_.stages().take_folds()) (void)fold_totals(kv_, index);  // or a later session does it
  return {};
}

Draft::EditAccess TransactionControl::access_edit_for(Catalog& database) {
  return [this, &database](Draft& draft, Schema& after) { return privileges_.draft().complete(database, draft, after); };
}

SqlResult<void> TransactionControl::commit_with_definitions() {
  const auto others = privileges_.draft().other_databases();
  Draft& draft = *txn_.draft();
  const bool freezes = needs_freeze(draft.base(), *draft.schema(), txn_->used());     // SC15
  const bool concerns_others = !others.empty() || privileges_.draft().drops_roles();  // SC23, SE20
  const bool needs_marker = txn_->writes_shared() || txn_.depends_on_reads() || freezes || txn_.is_named() || concerns_others;
  // A11: DROP TABLE does not erase its rows, though its foreign keys may write others. Erasing a marker that never exists says that it makes room.
  const auto is_dropped = [&](const auto& table) { return !draft.schema()->tables.contains(table.first); };
  if (txn_->writes_shared() && std::ranges::any_of(draft.base().tables, is_dropped))
    txn_->buffer().erase(committed_marker(draft.ticket().name() + "/drop", {}).key);
  draft.set_scanned(txn_->scanned());
  auto done = needs_marker && !txn_->has_placed() ? Result<void>{} : txn_->place_own(true);  // few rows go with the others
  JointCommit joint{catalog_, draft};
  for (const auto& other : others)
    if (done) done = joint.add(other, access_edit_for(*other));
  if (done) done = txn_->renew();
  for (const std::string& name : joint.names())
    if (done && needs_marker) done = txn_->watch(name);
  if (done) txn_->leave_schema();  // dropping an index waits for all who may read it
  JointCommit::Rows rows;
  if (needs_marker) rows = std::bind_front(&TransactionControl::commit_rows_with, this);
  if (done) done = joint.commit(rows, txn_->has_placed());
  if (!done) {
    auto failure = errors_.of_store(done.error());
    if (done.error().code == Code::unknown_outcome) (void)txn_.release_draft();  // the next definition finds out
    end(false);
    joint.discard();
    return failure;
  }
  const auto committed = txn_.release_draft();
  end(true);
  if (const auto followed = joint.follow(); !followed) unfinished_ = followed.error().message;
  return {};
}

Result<void> TransactionControl::commit_rows_with(std::vector<env::Write> markers) {
  if (auto unused = privileges_.draft().check_dropped_roles(); !unused) return unused;
  auto pin = catalog_.pin(settings_.migration);
  if (!pin) return std::unexpected(pin.error());
  auto done = txn_->renew(*std::move(pin));
  if (done) done = timing_.check_postponed();
  if (done) done = txn_->commit(std::move(markers));
  if (!done) txn_->leave_schema();  // or opening its dropped indexes again would wait for its own version
  return done;
}

/// Nodes make a commit wait for the rows that it writes, but do not know which row an entry of an index belongs to.
SqlError TransactionControl::conflict_if_freed(SqlError error) {
  const Bytes& key = error.error.detail;
  if (error.error.code != Code::exists || txn_ || !is_entry_key(*work_.schema(), key) || !begin()) return error;
  const auto absent = txn_->check_absent({key}, true);
  rollback();
  if (absent) return to_sql_error({Code::conflict, "another transaction has freed a unique value", {}, {}});
  return absent.error().code == Code::exists ? error : errors_.of_store(absent.error()).error();
}

void TransactionControl::rollback() {
  if (stack_.is_running()) txn_.set_lost();
  else end(false);
}

void TransactionControl::end(bool committed) {
  timing_.set_modes({});
  savepoints_.clear();
  ProgramTriggers& triggers = work_.triggers();
  triggers.deferred() = {};
  triggers.parts(false).reset();
  if (triggers.statement().parts != nullptr || triggers.parts(true) != nullptr)
    triggers.statement() = {};  // they refer to the buffer
  privileges_.watched() = {};
  if (!privileges_.draft().empty()) privileges_.undo_to(0);
  if (queries_.is_suspended()) {
    const SqlError gone = to_sql_error({SqlState::invalid_cursor_state, "the transaction of the query has ended"});
    queries_.close_cursor(&gone);
  }
  txn_.close(committed);
  pragmas_.end_transaction(committed);
}

Result<bool> TransactionControl::change_savepoints(StatementKind kind, const std::string& name) {
  Result<void> done;
  if (kind == StatementKind::rollback_to) {
    const auto definitions = txn_->roll_back_to(name);
    if (!definitions) return false;
    done = roll_back_to(name);
    if (done) done = undo_definitions(*definitions);
  } else {
    if (kind == StatementKind::release) {
      if (!txn_->release(name)) return false;
      savepoints_.release(name);
    } else {
      // K7. A later statement may make the checks that earlier definitions and FK6 still need, and nothing would repeat them.
      const bool undoes_reads = definition_mark() == 0 && !work_.foreign_keys().has_postponed();
      txn_->add_savepoint(name, definition_mark(), undoes_reads);
      savepoints_.set(name, {timing_.modes(), work_.triggers().deferred().mark(), work_.temporary().uses(),
                             undoes_reads && !txn_.depends_on_reads(), privileges_.draft().mark()});
    }
    if (stack_.is_writing()) return true;  // RT2: no temporary table changes before the savepoint ends
    stack_.leave_stage();
    done = kind == StatementKind::release ? work_.temporary().release(name) : work_.temporary().savepoint(name);
  }
  return done ? Result<bool>{true} : std::unexpected(done.error());
}

Result<void> TransactionControl::roll_back_to(const std::string& name) {
  const AtSavepoint* const then = savepoints_.roll_back_to(name);
  work_.triggers().parts(true).reset();
  if (!stack_.is_running()) work_.triggers().parts(false).reset();
  if (then != nullptr) timing_.set_modes(then->modes), work_.triggers().deferred().undo_to(then->deferred_triggers);
  if (then != nullptr && then->access < privileges_.draft().mark()) privileges_.undo_to(then->access);
  if (then != nullptr && then->ends_validation) txn_.end_validation_of_all();
  if (stack_.is_writing()) return {};
  stack_.leave_stage();
  txn_.forget_refilled();
  return then != nullptr && then->temporary_uses == work_.temporary().uses() ? Result<void>{} : roll_back_temporary(name);
}

Result<void> TransactionControl::roll_back_temporary(std::string_view name) {
  const auto version = [this] {
    const auto query = Query::prepare(work_.db(), "PRAGMA main.schema_version");
    return query && query->step() == SQLITE_ROW ? query->integer(0) : -1;
  };
  const int64_t before = version();
  const auto undone = work_.temporary().roll_back_to(name);
  if (!undone) return std::unexpected(undone.error());
  if (!*undone) return {};
  work_.temporary_keys().forget();
  if (stack_.is_running() && version() == before) return work_.forget_plans(), Result<void>{};
  if (!stack_.is_running() || !stack_.frame().pins_schema) return work_.reinstall();
  txn_.set_lost();
  return fail(Code::refused,
              "a function cannot undo changes of temporary and other tables while the calling statement reads rows",
              "call it from a loop of PL/pgSQL: FOR r IN SELECT ... LOOP");
}

Result<void> TransactionControl::undo_definitions(Draft::Mark mark) {
  Draft* const draft = txn_.draft();
  if (draft == nullptr || mark == draft->mark()) return {};
  draft->undo_to(mark);
  return work_.install(draft->schema());
}

SqlResult<void> TransactionControl::fire_deferred_triggers(bool all) {
  if (work_.triggers().deferred().empty()) return {};
  const auto slices = progress_.time_slices();
  if (stack_.is_running()) return timing_.fire_deferred_triggers(all);
  stack_.statement().sql = "COMMIT";
  settings_.lock_limits.interrupted = false;
  stack_.frame() = {.check_unique = true};
  auto done = timing_.fire_deferred_triggers(all);
  stack_.statement().sql = {};
  if (txn_.is_lost()) rollback();
  return done;
}

Result<bool> TransactionControl::lock_rows(std::span<const Bytes> keys, env::LockMode mode, bool waits) {
  LockLimits& limits = settings_.lock_limits;
  const Restore timeout{limits.timeout, waits ? limits.timeout : Duration{}};
  if (!stack_.is_running()) limits.interrupted = false;
  auto locked = txn_->reader().lock(keys, mode);
  if (locked) return true;
  errors_.name_keys(locked.error());
  return locked.error().code == Code::busy && !waits ? Result<bool>{false} : std::unexpected(std::move(locked.error()));
}

}  // namespace ddb::sql
