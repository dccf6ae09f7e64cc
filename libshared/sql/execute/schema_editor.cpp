#include "sql/execute/schema_editor.hpp"

#include "sql/catalog/definition_locks.hpp"
#include "sql/catalog/stored_access.hpp"
#include "sql/change/rebuild_table.hpp"
#include "sql/execute/draft_indexes.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/row_decoder.hpp"
#include "sql/row/spans.hpp"
#include "sql/schema_text/identities.hpp"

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

/// Of a statement outside a transaction. A rebuild keeps writers waiting from one attempt to the next (SC16).
env::LockMode mode_alone(const ParsedStatement& s, const Schema& schema) {
  const auto rebuild = rebuild_for(s.cut({0, s.tokens.size()}), schema);
  return rebuild && *rebuild ? env::LockMode::update : mode_outside_transaction(s);
}

/// Takes the lock in a transaction of its own, which it leaves in `txn`.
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

StatedIdentities identities_in(const SessionOptions& options) {
  return options.identities != nullptr ? *options.identities : StatedIdentities{};
}

}  // namespace

/// After a wait the name may be another object's.
SqlResult<std::unique_ptr<env::KvTxn>> SchemaEditor::lock(const ParsedStatement& s) {
  settings_.lock_limits.interrupted = false;
  const auto newest = [this] { return catalog_.schema(settings_.migration); };
  std::unique_ptr<env::KvTxn> own;
  for (uint64_t locked = 0;;) {
    const auto before = txn_.draft() != nullptr ? txn_.draft()->shared_base() : txn_.present_schema();
    const uint64_t object = object_changed_by(s, *txn_.present_schema());
    if (object == 0 || object == locked || txn_.has_created(object)) return own;
    const auto waited =
        txn_ ? txn_->lock_definition(object) : lock_alone(kv_, settings_.lock_limits, object, mode_alone(s, *before), own);
    // SC12 ends the wait with a conflict if the holder has committed rows too, and this gateway has heard of that before the lock came.
    const bool may_go_on = txn_ && txn_.draft() == nullptr && settings_.is_read_committed();
    if (!waited && waited.error().code == Code::conflict && may_go_on && before->version < newest()->version) {
      if (auto adopted = adopt_newest_schema(); !adopted) return errors_.of_store(adopted.error());
      continue;
    }
    // The schema is in the oracle, so a table can be dropped although its range does not answer.
    if (!waited && waited.error().code != Code::unavailable) return errors_.of_store(waited.error());
    if (const auto loaded = catalog_.newest_schema(); !loaded) return std::unexpected(to_sql_error(loaded.error()));
    if (txn_ && is_redefined(object, *before, *newest()))
      if (auto adopted = adopt_newest_schema(); !adopted) return errors_.of_store(adopted.error());
    locked = object;
  }
}

/// What the newer schema describes, such as the entries of a new index, may not have been there at the old timestamp.
Result<void> SchemaEditor::adopt_newest_schema() {
  auto pin = catalog_.pin(settings_.migration);
  if (!pin) return std::unexpected(pin.error());
  const auto newest = pin->schema();
  if (auto adopted = txn_->adopt(*std::move(pin)); !adopted) return adopted;
  Draft* const draft = txn_.draft();
  auto done = draft != nullptr ? draft->rebase(newest) : Result<void>{};
  if (done) done = work_.install(draft != nullptr ? draft->schema() : newest);
  if (done) txn_->read_anew();
  else control_.rollback(), txn_.set_lost();
  return done;
}

SqlResult<void> SchemaEditor::define(std::string_view ddl) {
  const StatedIdentities stated = identities_in(settings_.options);
  const auto sample = [this](const Table& table) { return any_row(*txn_, table); };
  if (txn_) return edit([&](Draft& draft) { return draft.execute(ddl, sample, stated); });
  const auto complete = [&](const Schema& before, Schema& after) -> Result<void> {
    if (auto placed = check_stated_places(before, after, stated); !placed) return placed;
    const auto change = privileges_.draft().implied_by(before, after, *access_of(before), privileges_.role());
    if (!change || change->edits.empty()) return change ? Result<void>{} : std::unexpected(change.error());
    if (auto there = privileges_.draft().check_roles_exist(catalog_, *change); !there) return there;
    Access access = *access_of(before);
    auto applied = apply_change(*change, access);
    set_access(after, std::move(access));
    return applied;
  };
  const auto done = catalog_.execute(ddl, {&stated, complete});
  return done ? SqlResult<void>{} : std::unexpected(to_sql_error(done.error()));
}

SqlResult<void> SchemaEditor::alter(const AlterTable& wanted) {
  return edit([&](Draft& draft) { return draft.alter(wanted); });
}

SqlResult<void> SchemaEditor::restate(std::span<const Restatement> restatements) {
  return edit([&](Draft& draft) { return draft.restate(restatements, identities_in(settings_.options)); });
}

SqlResult<void> SchemaEditor::edit(const std::function<Result<void>(Draft& draft)>& change) {
  if (auto checked = timing_.check_postponed(); !checked)
    return errors_.of_store(checked.error());  // while their keys are defined
  Draft& draft = txn_.open_draft();
  const Draft::Mark mark = draft.mark();
  const auto before = txn_.present_schema();
  if (auto changed = change(draft); !changed) return std::unexpected(to_sql_error(changed.error()));
  auto done = with_sqlstate(work_.install(draft.schema()));
  if (done) done = with_sqlstate(check_stated_places(*before, *draft.schema(), identities_in(settings_.options)));
  if (done) done = DraftIndexes{*this}.add_new(*before);
  if (done) done = with_sqlstate(privileges_.own_new_objects(*before, *draft.schema()));
  if (done) return done;
  const auto undone = control_.undo_definitions(mark);
  return undone ? done : with_sqlstate(undone);
}

void SchemaEditor::forget_marks() {
  if (txn_.draft() != nullptr) txn_.draft()->keep_marks(txn_->definitions_of_savepoints());
}

}  // namespace ddb::sql
