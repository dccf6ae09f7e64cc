#include "sql/catalog/schema_publisher.hpp"

#include <algorithm>
#include <utility>

#include "sql/catalog/change_checks.hpp"
#include "sql/catalog/definition_locks.hpp"
#include "sql/row/attempts.hpp"

namespace ddb::sql {

namespace {

/// Either side's table that `edit` has changed; nullptr: none.
Table* edited(Schema& schema, uint64_t id, const std::function<bool(Table&, uint64_t version)>& edit) {
  if (schema.tables.contains(id) && edit(schema.tables.edit(id), schema.version)) return &schema.tables.edit(id);
  for (OpenMigration& open : schema.open)
    for (Table& table : open.next.tables)
      if (table.id == id && edit(table, schema.version)) return &table;
  return nullptr;
}

}  // namespace

/// A change that the shadow did not make, and that it learns of by being opened anew.
Result<void> SchemaPublisher::publish(const EditSchema& edit) {
  Place place;
  return with_attempts(change_attempts_max, [&](int attempt) -> Attempted<> {
    place = queue_after(attempt);
    const auto before = drafts_.settled();
    if (!before) return std::unexpected(before.error());
    Schema after = before->schema;
    ++after.version;
    BesideSchema beside;
    const auto changes = edit(before->schema, after, beside);
    if (!changes) return std::unexpected(changes.error());
    if (!*changes) return {};
    if (auto stamped = stamp_now(kv_, before->schema, after); !stamped) return stamped;
    const auto saved = gateway_.save(*before, after, beside.dropped, std::move(beside.also));
    if (!saved) return std::unexpected(saved.error());
    if (!*saved) return schema_keeps_changing();
    shadow_.discard();
    return gateway_.wait_for(after.version);
  });
}

Result<void> SchemaPublisher::alter(uint64_t id, const Edit& edit, const std::vector<env::KeySpan>& dropped) {
  Place place;
  return with_attempts(change_attempts_max, [&](int attempt) -> Attempted<> {
    place = queue_after(attempt);
    const auto before = drafts_.settled();
    if (!before) return std::unexpected(before.error());
    Schema after = before->schema;
    ++after.version;
    Table* const changed = edited(after, id, edit);
    if (changed == nullptr) return {};
    changed->version = after.version;
    const auto table = after.tables.find(id);
    if (table != after.tables.end()) after.tables.edit(id).version = after.version;  // it keeps up what the other side has
    if (auto stamped = stamp_now(kv_, before->schema, after); !stamped) return stamped;
    const auto saved = gateway_.save(*before, after, dropped);
    if (!saved) return std::unexpected(saved.error());
    if (!*saved) return schema_keeps_changing();
    const bool same_text = table == after.tables.end() || table->second.sql == before->schema.tables.at(id).sql;
    if (same_text) shadow_.follow(before->schema, after);
    else shadow_.discard();
    return gateway_.wait_for(after.version);
  });
}

Result<bool> SchemaPublisher::doubt_dropped(const Schema& before, const Schema& after) {
  const auto dropped = sure_columns_dropped(before, after);
  for (const auto& [table, column] : dropped) {
    const auto doubt = [id = column](Table& changed, uint64_t) {
      const auto at = std::ranges::find(changed.columns, id, &Column::id);
      return at != changed.columns.end() && !std::exchange(at->unsure, true);
    };
    if (auto done = alter(table, doubt, {}); !done) return std::unexpected(done.error());
  }
  return !dropped.empty();
}

Result<void> SchemaPublisher::forget_bridges() {
  const auto has_some = [](const Schema& schema) {
    return std::ranges::any_of(schema.tables,
                               [](const auto& entry) { return !entry.second.hidden.empty() || !entry.second.unwritten.empty(); });
  };
  if (!has_some(*gateway_.schema())) return {};
  return publish([&](const Schema& before, Schema& after, BesideSchema&) -> Result<bool> {
    for (const auto& [id, table] : before.tables) {  // for users it is the same table: its version stays
      if (!table.hidden.empty()) after.tables.edit(id).hidden.clear();
      if (!table.unwritten.empty()) after.tables.edit(id).unwritten.clear();
    }
    return has_some(before);
  });
}

SchemaPublisher::Place SchemaPublisher::queue_after(int attempts) {
  Place place = place_.lock();
  if (!place && attempts > 0) place_ = place = queue_for_schema(kv_);
  return place;
}

}  // namespace ddb::sql
