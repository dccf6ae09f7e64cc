#include "sql/catalog/migration_steps.hpp"

#include <algorithm>
#include <utility>

#include "sql/catalog/change_checks.hpp"
#include "sql/numbering/given_numbers.hpp"
#include "sql/row/spans.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema/shadow_reader.hpp"
#include "sql/schema/sides.hpp"
#include "sql/schema_text/record_text.hpp"

namespace ddb::sql {

namespace {

/// What `to` has not that `from` has, indexes, rows and whole tables: nobody keeps it up any more.
std::vector<env::KeySpan> lost(const Schema& from, const Schema& to) {
  std::vector<env::KeySpan> spans;
  for (const auto& [id, table] : from.tables) {
    const auto at = to.tables.find(id);
    if (at == to.tables.end()) {
      add_spans(table, spans);
      continue;
    }
    if (at->second.rows != table.rows) spans.push_back(span_of_prefix(row_prefix(table)));
    for (const Index& index : table.indexes)
      if (at->second.index(index.id) == nullptr) spans.push_back(index_span(table, index));
  }
  return spans;
}

/// SC8, from the first version on: entries of its new indexes are removed, then made, then there for all rows.
Result<void> share_rows(Table& table, Table& was, uint64_t version) {
  if (auto hidden = bridge_columns(table, was); !hidden) return hidden;
  for (Column& column : was.columns)
    if (column.generated != Generated::no && table.column(column.id) == nullptr) column.unsure = true;
  for (Index& index : table.indexes) {
    if (was.index(index.id) != nullptr) continue;
    index.state = IndexState::delete_only;
    index.moved = version;
  }
  return {};
}

/// SC9: the same of its rows and all of its indexes.
void take_own_rows(Table& table, uint64_t version, uint64_t& next_id) {
  table.rows = next_id++;
  table.hidden.clear();
  table.unwritten.clear();
  for (Column& column : table.columns) column.unsure = false;
  for (Index& index : table.indexes) {
    index.id = next_id++;
    index.state = IndexState::public_;
    index.moved = version;
    index.knows_generated = true;
  }
}

/// SC10: tables whose foreign keys clients of the schema before have to learn of, also where it has no such table.
void note_new_keys(const Schema& before, OpenMigration& open) {
  Schema schema = before;
  schema.open = {open};
  const Sides sides = sides_of(sealed(std::move(schema)));
  for (const ForeignKey& key : keys_beyond(*sides.before, *sides.after)) {
    auto at = std::ranges::find(open.passages, key.child->id, &Passage::table);
    if (at == open.passages.end()) at = open.passages.insert(at, Passage{.table = key.child->id});
    at->refers = true;
  }
}

Result<OpenMigration> migration_of(const MigrationOrder& order, Schema& after) {
  auto next = order.next(after);
  if (!next) return std::unexpected(next.error());
  OpenMigration open{.name = order.name,
                     .files = order.files,
                     .next = difference(after, next->schema),
                     .passages = std::move(next->passages),
                     .seeds = std::move(next->seeds)};
  omit_records_if_large(open.next.objects);
  after.next_id = std::max(after.next_id, next->schema.next_id);
  for (Table& table : open.next.tables) {
    table.version = after.version;
    if (!after.tables.contains(table.id)) continue;
    Table& was = after.tables.edit(table.id);
    was.version = after.version;  // whoever writes it has more to keep up
    const auto passage = std::ranges::find(open.passages, table.id, &Passage::table);
    if (passage != open.passages.end() && passage->copy != IndexState::public_) {
      passage->moved = after.version;
      take_own_rows(table, after.version, after.next_id);
    } else if (auto shared = share_rows(table, was, after.version); !shared) {
      return std::unexpected(shared.error());
    }
  }
  note_new_keys(after, open);
  return open;
}

}  // namespace

Result<const OpenMigration*> find_migration(const Schema& schema, const MigrationAttempt& attempt) {
  if (auto current = attempt.check(); !current) return std::unexpected(current.error());
  const OpenMigration* const open = schema.find_open(attempt.name);
  if (open == nullptr) return not_open(attempt.name);
  return open;
}

/// An abort after the check changes the schema's version, so the write fails and the check is repeated.
Result<void> MigrationSteps::publish(const MigrationAttempt& attempt, const SchemaPublisher::EditSchema& edit) {
  return publisher_.publish([&](const Schema& before, Schema& after, BesideSchema& beside) -> Result<bool> {
    const auto open = find_migration(before, attempt);
    return open ? edit(before, after, beside) : std::unexpected(open.error());
  });
}

Result<void> MigrationSteps::open_migration(const MigrationOrder& order) {
  if (auto held = gateway_.ensure_lease(); !held) return held;
  return publisher_.publish([&](const Schema& before, Schema& after, BesideSchema& beside) -> Result<bool> {
    if (!order.next) return false;
    if (before.find_open(order.name) != nullptr) {
      const auto joined = order.join ? order.join() : Result<void>{};
      return joined ? Result<bool>{false} : std::unexpected(joined.error());
    }
    if (!before.open.empty())
      return fail(Code::try_again, "migration " + before.open.front().name + " is open", "finish it, or abort it, first");
    auto open = migration_of(order, after);
    if (!open) return std::unexpected(open.error());
    if (auto free = none_is_moving(before, after); !free) return std::unexpected(free.error());
    after.open = {*std::move(open)};
    beside.also.ops = order.record;
    return true;
  });
}

/// Who is filling it hears of that within a moment, and what he has filled counts for nothing.
Result<void> MigrationSteps::pause_migration(const MigrationAttempt& attempt, bool paused) {
  return publish(attempt, [&](const Schema&, Schema& after, BesideSchema&) -> Result<bool> {
    OpenMigration* const open = &after.open.front();
    return std::exchange(open->paused, paused) != paused;
  });
}

Result<void> MigrationSteps::forget_seeds(const MigrationAttempt& attempt) {
  return publish(attempt, [&](const Schema&, Schema& after, BesideSchema&) -> Result<bool> {
    OpenMigration* const open = &after.open.front();
    return !std::exchange(open->seeds, {}).empty();
  });
}

Result<void> MigrationSteps::serve_migration(const MigrationAttempt& attempt, const std::vector<std::string>& gateways,
                                             bool all) {
  return publish(attempt, [&](const Schema&, Schema& after, BesideSchema&) -> Result<bool> {
    OpenMigration* const open = &after.open.front();
    for (const Table& table : open->next.tables)
      if (std::ranges::any_of(table.indexes, [](const Index& index) { return index.state != IndexState::public_; }))
        return fail(Code::try_again, "migration " + open->name + " is not filled yet", "start it again to continue");
    if (open->step == MigrationStep::undoing || open->step == MigrationStep::leaving)
      return fail(Code::try_again, "migration " + open->name + " is on its way out", "finish it, or abort it, as it was begun");
    if (!open->seeds.empty())
      return fail(Code::try_again, "new tables of migration " + open->name + " have no rows yet", "start it again to continue");
    if (open->needs_proof() && !open->proven)
      return fail(Code::try_again, "whether all rows fit migration " + open->name + " is not known yet",
                  "start it again to continue");
    if (attempt.is_starting && can_read(after, Side::after)) return false;
    const OpenMigration was = *open;
    open->step = MigrationStep::serving;
    open->gateways = gateways;
    open->all = all;
    return was != *open;
  });
}

/// Whoever writes has something else to do from then on: transactions that have written a table before do not commit after.
Result<void> MigrationSteps::set_step(const MigrationAttempt& attempt, std::initializer_list<MigrationStep> from,
                                      MigrationStep to) {
  return publish(attempt, [&](const Schema&, Schema& after, BesideSchema&) -> Result<bool> {
    OpenMigration* const open = &after.open.front();
    if (open->step == to) return false;
    if (std::ranges::count(from, open->step) == 0)
      return fail(Code::try_again, "another process is working on migration " + open->name, "see ddb-migrate status");
    for (Table& table : open->next.tables) {
      table.version = after.version;
      if (after.tables.contains(table.id)) after.tables.edit(table.id).version = after.version;
    }
    open->step = to;
    if (to == MigrationStep::filling) open->proven = false;
    return true;
  });
}

/// Nobody reads the old schema any more before nobody adds to what it has of its own, and that before anybody lets go of it.
Result<void> MigrationSteps::finish_migration(const MigrationAttempt& attempt, const std::vector<env::MetaOp>& record) {
  using enum MigrationStep;
  auto closed = publish(attempt, [&](const Schema&, Schema& after, BesideSchema&) -> Result<bool> {
    OpenMigration* const open = &after.open.front();
    if (open->step == undoing) return fail(Code::try_again, "migration " + open->name + " is being aborted", "abort it again");
    if (open->step == filling || open->step == proving)
      return fail(Code::try_again, "migration " + open->name + " is not filled yet", "start it again");
    return open->step != leaving && std::exchange(open->step, closing) != closing;
  });
  if (!closed) return closed;
  if (auto left = set_step(attempt, {closing}, leaving); !left) return left;
  std::vector<uint64_t> gone;
  auto finished = publish(attempt, [&](const Schema& before, Schema& after, BesideSchema& beside) -> Result<bool> {
    OpenMigration* const open = &after.open.front();
    gone = open->next.gone;
    const std::vector<Table> changed = open->next.tables;
    after = sql::migrated(after);
    for (const Table& table : changed) after.tables.edit(table.id).version = after.version;
    beside.dropped = lost(before, after);
    beside.also.ops = record;
    return true;
  });
  if (!finished) return finished;
  for (const uint64_t id : gone) {
    row_ids_.forget(id);
    if (auto forgot = gateway_.store().forget_row_ids(id); !forgot) return forgot;
  }
  return publisher_.forget_bridges();
}

/// The same the other way. The old schema is as it was, but for ids that the new one has used: they never return.
Result<void> MigrationSteps::abort_migration(const MigrationAttempt& attempt, const std::vector<env::MetaOp>& record) {
  using enum MigrationStep;
  auto closed = publish(attempt, [&](const Schema&, Schema& after, BesideSchema&) -> Result<bool> {
    OpenMigration* const open = &after.open.front();
    if (open->step == leaving)
      return fail(Code::refused, "migration " + open->name + " is all but done", "finish it, and revert it then");
    return (open->step == serving || open->step == closing) && std::exchange(open->step, proving) != proving;
  });
  if (!closed) return closed;
  if (auto left = set_step(attempt, {filling, proving}, undoing); !left) return left;
  return publish(attempt, [&](const Schema& before, Schema& after, BesideSchema& beside) -> Result<bool> {
    OpenMigration* const open = &after.open.front();
    for (const Table& table : open->next.tables) {
      if (!after.tables.contains(table.id)) continue;
      Table& was = after.tables.edit(table.id);
      was.next_column_id = std::max(was.next_column_id, table.next_column_id);
      was.version = after.version;
    }
    after.open.clear();
    beside.dropped = lost(sql::migrated(before), after);
    beside.also.ops = record;
    return true;
  });
}

}  // namespace ddb::sql
