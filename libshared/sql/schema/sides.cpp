#include "sql/schema/sides.hpp"

#include <algorithm>
#include <utility>

#include "sql/schema/foreign_key.hpp"
#include "sql/schema/schema_merge.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "sql/schema_text/policy_text.hpp"

namespace ddb::sql {

namespace {

/// SC8, SC9: `table`'s side keeps up what only the other has.
void keep_up(Table& table, Table other, Upkeep upkeep, bool is_leaving) {
  if (other.rows == table.rows)
    std::erase_if(other.indexes, [&](const Index& index) { return table.index(index.id) != nullptr; });
  if (is_leaving) {
    upkeep.rows = IndexState::delete_only;
    for (Index& index : other.indexes) index.state = IndexState::delete_only;
  }
  if (other.rows == table.rows && other.indexes.empty() && !upkeep.must_fit) return;
  table.other = {std::move(other)};
  table.upkeep = std::move(upkeep);
}

const Passage& passage_of(const OpenMigration& open, uint64_t table) {
  static const Passage shared;
  const auto at = std::ranges::find(open.passages, table, &Passage::table);
  return at == open.passages.end() ? shared : *at;
}

/// SC10: what who writes `own` has to read of the other side.
void keep_keys(Schema& own, const Schema& other) {
  Schema beyond;
  for (const ForeignKey& key : keys_beyond(own, other))
    for (const Table* const table : {key.child, key.parent}) {
      Table read = *table;
      read.other.clear();
      read.upkeep = {};
      beyond.tables.insert_or_assign(table->id, std::move(read));
    }
  if (!beyond.tables.empty()) own.beyond = sealed(std::move(beyond));
}

std::unexpected<Error> in_migration(const std::string& name, const OpenMigration& open) {
  return fail(Code::try_again, name + " is part of migration " + open.name + ", which is open",
              "finish the migration, or abort it, first");
}

}  // namespace

Schema migrated(const Schema& schema) {
  Schema after = schema;
  after.open.clear();
  for (const OpenMigration& open : schema.open) after = changed(std::move(after), open.next);
  return after;
}

Sides sides_of(std::shared_ptr<const Schema> schema) {
  if (schema->open.empty()) return {schema, schema};
  Schema before = *schema;
  before.open.clear();
  Schema after = migrated(*schema);
  after.migrated = true;
  const OpenMigration& open = schema->open.front();
  using enum MigrationStep;
  const bool both_ways = open.step == serving || open.step == closing || open.step == proving;
  for (const auto& [id, was] : schema->tables) {
    if (!after.tables.contains(id)) continue;
    Table& table = after.tables.edit(id);
    const Passage& passage = passage_of(open, id);
    const bool copied = table.rows != was.rows;
    const Table is = table;
    keep_up(table, was, {.made = passage.down, .must_fit = both_ways && (copied || passage.looser)}, open.step == leaving);
    keep_up(before.tables.edit(id), is,
            {.made = passage.up, .rows = passage.copy, .must_fit = both_ways && (copied || passage.tighter)},
            open.step == undoing);
  }
  if (both_ways) {
    keep_keys(before, after);
    keep_keys(after, before);
  }
  return {sealed(std::move(before)), sealed(std::move(after))};
}

Result<void> can_read(const Schema& schema, Side side, bool ahead) {
  if (schema.open.empty()) return {};
  const OpenMigration& open = schema.open.front();
  using enum MigrationStep;
  if (side == Side::after && !ahead && (open.step == filling || open.step == proving || open.step == undoing))
    return fail(Code::try_again, "the schema of migration " + open.name + " cannot be read yet",
                "ddb-migrate status shows its progress");
  if (side == Side::before && (open.step == closing || open.step == leaving))
    return fail(Code::refused, "migration " + open.name + " has closed the schema before it",
                "use a client that was written for it");
  return {};
}

Result<Side> side_for(const Schema& schema, const std::string& named, const std::string& gateway, bool ahead) {
  if (schema.open.empty()) return Side::before;
  const OpenMigration& open = schema.open.front();
  const bool new_here = open.step == MigrationStep::closing || open.step == MigrationStep::leaving ||
                        (open.step == MigrationStep::serving && open.is_read_by(gateway));
  const bool knows = std::ranges::find(open.files, named) != open.files.end();
  const Side side = (named.empty() ? new_here : knows) ? Side::after : Side::before;
  if (auto may = can_read(schema, side, ahead); !may) return std::unexpected(may.error());
  return side;
}

Result<void> leaves_migration_alone(const Schema& before, const Schema& after) {
  if (before.open.empty()) return {};
  const OpenMigration& open = before.open.front();
  const auto kept = [&](const auto& was, const auto& is, uint64_t id) -> Result<void> {
    const auto old = was.find(id);
    const auto now = is.find(id);
    if (old == was.end() || (now != is.end() && now->second == old->second)) return {};
    return in_migration(old->second.name, open);
  };
  std::vector<uint64_t> ids = open.next.gone;
  for (const Table& table : open.next.tables) ids.push_back(table.id);
  for (const SchemaObject& object : open.next.objects) ids.push_back(object.id);
  for (const Trigger& trigger : open.next.triggers) ids.push_back(trigger.id);
  const Schema next = migrated(before);
  for (const auto& keys : {keys_beyond(before, next), keys_beyond(next, before)})
    for (const ForeignKey& key : keys) ids.push_back(key.parent->id);
  const TriggerMap triggers_before = stored_triggers(before), triggers_after = stored_triggers(after);
  for (const uint64_t id : ids) {
    if (auto done = kept(before.tables, after.tables, id); !done) return done;
    if (auto done = kept(before.objects(), after.objects(), id); !done) return done;
    if (auto done = kept(triggers_before, triggers_after, id); !done) return done;
  }
  if (const auto both = ShadowCatalog::open(migrated(after)); !both)
    return fail(Code::try_again, "this does not go with migration " + open.name + ", which is open: " + both.error().message,
                "finish the migration, or abort it, first");
  return {};
}

std::unexpected<Error> not_open(std::string_view migration) {
  return fail(Code::not_found, "migration " + std::string{migration} + " is not open");
}

Result<void> goes_on(const Schema& schema) {
  const bool paused = !schema.open.empty() && schema.open.front().paused;
  return paused ? fail(Code::try_again, "migration " + schema.open.front().name + " is paused", "ddb-migrate resume continues it")
                : Result<void>{};
}

}  // namespace ddb::sql
