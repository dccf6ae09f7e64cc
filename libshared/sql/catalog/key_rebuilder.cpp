#include "sql/catalog/key_rebuilder.hpp"

#include <algorithm>
#include <utility>

#include "sql/catalog/change_checks.hpp"
#include "sql/row/attempts.hpp"
#include "sql/row/spans.hpp"
#include "sql/schema/group_layout.hpp"
#include "sql/schema/sides.hpp"

namespace ddb::sql {

namespace {

std::unexpected<Error> given_up() {
  return fail(SqlState::object_in_use, "the table was dropped, or another gateway gave its new key up");
}

bool has_exchanged(const Table& table) { return !table.primary_key.empty(); }

}  // namespace

bool KeyRebuilder::Rebuild::owns(const Table& now) const { return newer_copy(now).rows == rows; }

Result<void> KeyRebuilder::add_primary_key(const AddPrimaryKey& key) {
  if (auto held = gateway_.ensure_lease(); !held) return held;
  const auto rebuild = add_second(key);
  if (!rebuild) return std::unexpected(rebuild.error());
  const auto filled = fill_second(*rebuild);
  const auto exchanged = filled ? exchange(*rebuild, *filled) : std::unexpected(filled.error());
  if (auto done = drop_second(*rebuild); !done) return done;
  return exchanged;
}

Result<void> KeyRebuilder::resume(const Table& table) {
  const Rebuild rebuild{table.id, newer_copy(table).rows};
  const auto filled = fill_second(rebuild);
  auto exchanged = filled ? exchange(rebuild, *filled) : std::unexpected(filled.error());
  if (!exchanged && !is_lasting_failure(exchanged.error())) return exchanged;
  const auto dropped = drop_second(rebuild);
  return dropped ? exchanged : dropped;
}

Result<KeyRebuilder::Rebuild> KeyRebuilder::add_second(const AddPrimaryKey& key) {
  uint64_t id = 0, rows = 0;
  const auto added = publisher_.publish([&](const Schema& before, Schema& after, BesideSchema&) -> Result<bool> {
    const Table* table = before.find_table(key.table);
    if (table != nullptr) id = table->id;
    if (table != nullptr && !table->second.empty() && table->second.front().primary_key != table->primary_key) {
      const Table& begun = newer_copy(*table);
      const auto is_named = [&](const std::string& name, const KeyColumn& part) {
        return same_name(name, begun.column(part.column)->name);
      };
      rows = begun.rows;
      if (std::equal(key.columns.begin(), key.columns.end(), begun.primary_key.begin(), begun.primary_key.end(), is_named))
        return false;
    }
    auto second = clustered_by(key, before, after.next_id);
    if (!second) return std::unexpected(second.error());
    Table& changed = after.tables.edit(id);
    changed.version = second->version = after.version;
    rows = second->rows;
    changed.second = {std::move(*second)};
    changed.second_state = IndexState::delete_only;
    if (const auto free = none_is_moving(before, after); !free) return std::unexpected(free.error());
    if (const auto free = leaves_migration_alone(before, after); !free) return std::unexpected(free.error());
    return true;
  });
  if (!added) return std::unexpected(added.error());
  return Rebuild{id, rows};
}

Result<void> KeyRebuilder::set_second(Rebuild rebuild, IndexState state) {
  return publisher_.alter(
      rebuild.table,
      [&](Table& t, uint64_t) { return rebuild.owns(t) && !t.second.empty() && std::exchange(t.second_state, state) != state; },
      {});
}

/// The table's version all the while: nobody has let go of what is filled.
Result<uint64_t> KeyRebuilder::fill_second(Rebuild rebuild) {
  const uint64_t id = rebuild.table;
  const auto now = [&] {
    const auto schema = gateway_.schema();
    return schema->tables.contains(id) && rebuild.owns(schema->tables.at(id)) ? schema->tables.at(id) : Table{};
  };
  if (has_exchanged(now())) return now().version;
  if (auto done = set_second(rebuild, IndexState::write_only); !done) return std::unexpected(done.error());
  const auto schema = gateway_.schema();
  const Table table = now();
  if (has_exchanged(table)) return table.version;
  if (table.second.empty() || table.second_state != IndexState::write_only) return given_up();
  const auto guard = [&]() -> Result<void> {
    if (auto held = gateway_.ensure_lease(); !held) return held;
    return now().version == table.version ? Result<void>{} : given_up();
  };
  const auto watch = watches_.resumed("rebuild of " + table.name, table, 1, guard, table.second.front().rows, table.version);
  const auto filled =
      watch ? backfill_second(kv_, *schema, table, options_.backfill_rows, *watch) : std::unexpected(watch.error());
  if (!filled && !has_exchanged(now())) return std::unexpected(filled.error());  // else another gateway was faster
  return table.version;
}

Result<void> KeyRebuilder::exchange(Rebuild rebuild, uint64_t filled) {
  bool exchanged = false;
  const auto edit = [&](Table& t, uint64_t) {
    exchanged = t.rows == rebuild.rows;
    if (exchanged || t.version != filled || t.second.empty()) return false;
    Table old = std::exchange(t, Table{t.second.front()});
    old.second.clear();
    t.second = {std::move(old)};
    t.second_state = IndexState::write_only;
    return exchanged = true;
  };
  if (auto done = publisher_.alter(rebuild.table, edit, {}); !done) return done;
  return exchanged ? Result<void>{} : given_up();
}

/// Down the ladder, as an index. What is dropped is what was looked at: after an exchange the second one is what was the table.
Result<void> KeyRebuilder::drop_second(Rebuild rebuild) {
  const uint64_t id = rebuild.table;
  return with_attempts(change_attempts_max, [&](int) -> Attempted<> {
    if (auto done = set_second(rebuild, IndexState::delete_only); !done) return done;
    const auto schema = gateway_.schema();
    const auto table = schema->tables.find(id);
    if (table == schema->tables.end() || table->second.second.empty() || !rebuild.owns(table->second)) return {};
    bool dropped = false;
    const auto edit = [&](Table& t, uint64_t) {
      dropped = t.version == table->second.version && t.second_state == IndexState::delete_only;
      if (dropped) t.second.clear();
      return dropped;
    };
    if (auto done = publisher_.alter(id, edit, row_and_index_spans(table->second.second.front())); !done) return done;
    if (dropped) return {};
    return schema_keeps_changing();
  });
}

}  // namespace ddb::sql
