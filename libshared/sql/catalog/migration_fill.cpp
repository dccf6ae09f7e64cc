#include "sql/catalog/migration_fill.hpp"

#include <algorithm>
#include <optional>
#include <string>

#include "sql/catalog/index_states.hpp"
#include "sql/change/fit_rows.hpp"
#include "sql/schema/sides.hpp"

namespace ddb::sql {

namespace {

std::unexpected<Error> overtaken(const MigrationAttempt& attempt) {
  return fail(Code::try_again, "another process is working on migration " + attempt.name, "ddb-migrate wait");
}

}  // namespace

Result<void> MigrationFiller::fill_migration(const MigrationAttempt& attempt) {
  for (;;) {
    Schema schema = *gateway_.schema();
    const auto found = find_migration(schema, attempt);
    if (!found) return std::unexpected(found.error());
    const OpenMigration* const open = *found;
    if (open->step == MigrationStep::undoing)
      return fail(Code::try_again, "migration " + open->name + " is being aborted", "abort it again");
    if (auto may = goes_on(schema); !may) return may;
    const auto copy =
        std::ranges::find_if(open->passages, [](const Passage& passage) { return passage.copy != IndexState::public_; });
    if (copy != open->passages.end()) {
      if (copy->copy == IndexState::delete_only) {
        if (auto set = set_copy(attempt, copy->table, IndexState::delete_only, IndexState::write_only); !set) return set;
      }
      if (auto filled = fill_copy(attempt, copy->table); !filled) return filled;
      continue;
    }
    std::optional<IndexRef> next;
    for (const Table& table : open->next.tables)
      for (const Index& index : table.indexes)
        if (index.state != IndexState::public_) next = IndexRef{table.id, index.id};
    if (!next) {
      if (!open->needs_proof() || open->proven) return {};
      if (!open->seeds.empty()) return look_at_all(attempt);
      if (auto proved = prove(attempt); !proved) return proved;
      continue;
    }
    if (find_index(schema, *next)->state == IndexState::delete_only) {
      if (auto done = step_index(publisher_, *next, IndexState::delete_only, IndexState::write_only); !done)
        return std::unexpected(done.error());
    }
    if (auto filled = builder_.fill(*next); !filled) return filled;
  }
}

Result<void> MigrationFiller::set_copy(const MigrationAttempt& attempt, uint64_t table, IndexState from, IndexState to) {
  return steps_.publish(attempt, [&](const Schema&, Schema& after, BesideSchema&) -> Result<bool> {
    OpenMigration* const open = &after.open.front();
    const auto passage = std::ranges::find(open->passages, table, &Passage::table);
    if (passage->copy != from) return false;
    passage->copy = to;
    passage->moved = after.version;
    after.tables.edit(table).version = std::ranges::find(open->next.tables, table, &Table::id)->version = after.version;
    return true;
  });
}

/// The guard's last word counts: what was filled while nobody kept it up is filled again.
Result<void> MigrationFiller::fill_copy(const MigrationAttempt& attempt, uint64_t id) {
  if (auto done = look_at_rows(attempt, id); !done) return done;
  return set_copy(attempt, id, IndexState::write_only, IndexState::public_);
}

/// Of one table: gives every row its counterpart, or looks whether it fits as it is.
Result<void> MigrationFiller::look_at_rows(const MigrationAttempt& attempt, uint64_t id) {
  const auto settled = drafts_.settled();  // SC1: whoever writes keeps it up by now
  if (!settled) return std::unexpected(settled.error());
  const auto found = find_migration(settled->schema, attempt);
  if (!found) return std::unexpected(found.error());
  const OpenMigration* const open = *found;
  uint64_t checked = settled->schema.version;
  const MigrationStep step = open->step;
  const Passage passage = *std::ranges::find(open->passages, id, &Passage::table);
  const auto guard = [&]() -> Result<void> {
    if (auto held = gateway_.ensure_lease(); !held) return held;
    const auto latest = gateway_.schema();
    if (latest->version == checked) return goes_on(*latest);
    const auto now = find_migration(*latest, attempt);
    if (!now) return std::unexpected(now.error());
    if (auto may = goes_on(*latest); !may) return may;
    const auto still = std::ranges::find((*now)->passages, id, &Passage::table);
    if ((*now)->step != step || still == (*now)->passages.end() || still->moved != passage.moved) return overtaken(attempt);
    checked = latest->version;
    return {};
  };
  const Sides sides = sides_of(sealed(settled->schema));
  const bool seeded = open->seeds.empty();
  const bool is_new = !sides.before->tables.contains(id);
  if (is_new && !seeded) return {};
  const Table& after = sides.after->tables.at(id);
  const Table& table = is_new ? after : sides.before->tables.at(id);
  const bool copies = after.rows != table.rows;
  const auto watch = watches_.watched((passage.copy == IndexState::public_ ? "check " : "copy ") + table.name, table, 1, guard,
                                      copies ? &after : nullptr);
  return watch
             ? fit_rows(kv_, sides, passage, seeded, row_ids_.numbering(id, after.autoincrement), options_.backfill_rows, *watch)
             : std::unexpected(watch.error());
}

Result<void> MigrationFiller::look_at_all(const MigrationAttempt& attempt) {
  const auto schema = gateway_.schema();
  const auto open = find_migration(*schema, attempt);
  if (!open) return std::unexpected(open.error());
  for (const Passage& passage : (*open)->passages) {
    if (!passage.tighter && !passage.refers) continue;
    if (auto done = look_at_rows(attempt, passage.table); !done) return done;
  }
  return {};
}

/// Takes one step: from filling to proving, or from there to proven.
Result<void> MigrationFiller::prove(const MigrationAttempt& attempt) {
  const auto schema = gateway_.schema();
  const auto open = find_migration(*schema, attempt);
  if (!open) return std::unexpected(open.error());
  using enum MigrationStep;
  if ((*open)->step == filling) {
    if (auto fit = look_at_all(attempt); !fit) return fit;
    return steps_.set_step(attempt, {filling}, proving);
  }
  if (auto fit = look_at_all(attempt); !fit) {
    if (fit.error().code == Code::failed) (void)steps_.set_step(attempt, {proving}, filling);
    return fit;
  }
  return steps_.publish(attempt, [&](const Schema&, Schema& after, BesideSchema&) -> Result<bool> {
    OpenMigration& now = after.open.front();
    if (now.proven) return false;
    // Each step gives the tables a new version. The proof counts only if writers had to fit all the time.
    if (now.step != proving || !std::ranges::equal(now.next.tables, (*open)->next.tables, {}, &Table::version, &Table::version))
      return overtaken(attempt);
    now.proven = true;
    return true;
  });
}

}  // namespace ddb::sql
