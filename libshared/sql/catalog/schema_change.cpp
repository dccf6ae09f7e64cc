#include "sql/catalog/schema_change.hpp"

#include <algorithm>
#include <utility>

#include "sql/catalog/schema_level.hpp"
#include "sql/catalog/stored_access.hpp"
#include "sql/catalog/turn.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/statement.hpp"
#include "sql/schema/group_layout.hpp"
#include "sql/schema/sides.hpp"

namespace ddb::sql {

Result<void> SchemaChanger::with_shadow(const Schema& seen, const std::function<Result<void>(sqlite3*)>& use) {
  return shadow_.with_shadow(seen, use);
}

Result<void> SchemaChanger::execute(std::string_view ddl, const DefinitionFields& fields) {
  const Turn turn{changing_, options_};
  if (const auto key = parse_add_primary_key(ddl)) return rebuilder_.add_primary_key(*key);
  if (const auto column = parse_alter_table(ddl)) return alter_table(*column);
  if (const auto index = builder_.find_unfinished(ddl)) return builder_.build(*index);
  if (const ParsedStatement s = parse_statement(ddl); s.is(0, "REINDEX"))
    return builder_.reindex(s.tokens.size() > 1 ? s.name(s.tokens.size() - 1) : "");
  const auto done = definitions_.run(ddl, fields);
  if (!done) return std::unexpected(done.error());
  for (const uint64_t table : done->dropped_tables) {
    row_ids_.forget(table);
    if (auto forgot = gateway_.store().forget_row_ids(table); !forgot) return forgot;
  }
  for (const auto& index : done->new_indexes)
    if (auto built = builder_.build(index); !built) return built;
  return publisher_.forget_bridges();
}

/// The rows stay as they are.
Result<void> SchemaChanger::alter_table(const AlterTable& wanted) {
  if (auto held = gateway_.ensure_lease(); !held) return held;
  return publisher_.publish([&](const Schema& before, Schema& after, BesideSchema&) -> Result<bool> {
    auto table = altered(wanted, before);
    if (!table) return std::unexpected(table.error());
    Table& changed = after.tables.edit(table->id);
    if (table->sql == changed.sql && std::ranges::equal(table->indexes, changed.indexes, {}, &Index::sql, &Index::sql))
      return false;
    table->version = after.version;
    changed = std::move(*table);
    if (const auto free = none_is_moving(before, after); !free) return std::unexpected(free.error());
    if (const auto free = leaves_migration_alone(before, after); !free) return std::unexpected(free.error());
    return true;
  });
}

/// As any other change: gateways keep rights under the lease that they keep the schema under.
Result<void> SchemaChanger::change_access(const std::function<Result<void>(const Schema& now, Access& access)>& edit) {
  const Turn turn{changing_, options_};
  if (auto held = gateway_.ensure_lease(); !held) return held;
  return publisher_.publish([&](const Schema& before, Schema& after, BesideSchema&) -> Result<bool> {
    Access next = *access_of(before);
    if (auto edited = edit(before, next); !edited) return std::unexpected(edited.error());
    return set_access(after, std::move(next));
  });
}

Result<void> SchemaChanger::change_tables(const EditTables& edit) {
  const Turn turn{changing_, options_};
  if (auto held = gateway_.ensure_lease(); !held) return held;
  return publisher_.publish([&](const Schema& before, Schema& after, BesideSchema& beside) -> Result<bool> {
    const auto changes = edit(after, beside.dropped);
    const auto free = changes && *changes ? leaves_migration_alone(before, after) : Result<void>{};
    return free ? changes : std::unexpected(free.error());
  });
}

Result<void> SchemaChanger::resume(uint64_t id) {
  const Turn turn{changing_, options_};
  const auto settled = drafts_.settled();  // SC1: all gateways write what is to be filled
  if (!settled) return std::unexpected(settled.error());
  if (!settled->schema.tables.contains(id)) return {};
  const Table& table = settled->schema.tables.at(id);
  if (!table.second.empty() && !is_regrouping(table)) return rebuilder_.resume(table);
  Result<void> done;
  for (const Index& index : table.indexes) {
    auto built = index.state == IndexState::public_ ? Result<void>{} : builder_.resume({id, index.id});
    if (done) done = std::move(built);
  }
  return done;
}

Result<void> SchemaChanger::commit(Draft& draft, const CommitRows& rows, bool placed) {
  if (auto free = none_is_moving(draft.base(), *draft.schema()); !free) return free;  // before any index is closed
  auto scanned = scanned_and_frozen(kv_, draft);
  if (!scanned) return std::unexpected(scanned.error());
  if (auto known = scanned->empty() ? Result<void>{} : gateway_.all_know(level_of_frozen_tables); !known) return known;
  const CommitRows checked_rows = [&](env::Write marker) {
    const auto unchanged = scanned->check_unchanged();
    return unchanged ? rows(std::move(marker)) : unchanged;
  };
  const Turn turn{changing_, options_};
  return committer_.commit(draft, rows ? checked_rows : rows, placed);
}

Result<void> SchemaChanger::follow(const Draft& draft) {
  const Turn turn{changing_, options_};
  return committer_.follow(draft);
}

Result<void> SchemaChanger::open_migration(const MigrationOrder& order) {
  const Turn turn{changing_, options_};
  const auto opened = steps_.open_migration(order);
  return opened ? filler_.fill_migration({order.name, order.fence}) : opened;
}

Result<void> SchemaChanger::pause_migration(const MigrationAttempt& attempt, bool paused) {
  const Turn turn{changing_, options_};
  return steps_.pause_migration(attempt, paused);
}

Result<void> SchemaChanger::forget_seeds(const MigrationAttempt& attempt) {
  const Turn turn{changing_, options_};
  return steps_.forget_seeds(attempt);
}

Result<void> SchemaChanger::serve_migration(const MigrationAttempt& attempt, const std::vector<std::string>& gateways, bool all) {
  const Turn turn{changing_, options_};
  return steps_.serve_migration(attempt, gateways, all);
}

Result<void> SchemaChanger::finish_migration(const MigrationAttempt& attempt, const std::vector<env::MetaOp>& record) {
  const Turn turn{changing_, options_};
  return steps_.finish_migration(attempt, record);
}

Result<void> SchemaChanger::abort_migration(const MigrationAttempt& attempt, const std::vector<env::MetaOp>& record) {
  const Turn turn{changing_, options_};
  return steps_.abort_migration(attempt, record);
}

}  // namespace ddb::sql
