#include "sql/schema_text/schema_rows.hpp"

#include <map>
#include <utility>

#include "sql/schema_text/policy_text.hpp"

namespace ddb::sql {

std::vector<SchemaRow> schema_rows(const Schema& schema) {
  std::map<uint64_t, SchemaRow> rows;
  for (const auto& [id, table] : schema.tables) {
    rows[id] = {"table", table.name, table.name, table.text ? 0 : id, table.sql};
    if (table.primary_key_index != 0)
      rows[table.primary_key_index] = {"index", table.primary_key_index_name, table.name, table.primary_key_index, {}};
    if (table.text) continue;
    for (const auto& index : table.indexes)
      if (index.origin != IndexOrigin::primary_key && index.origin != IndexOrigin::partitions)
        rows[index.id] = {"index", index.name, table.name, index.id, index.sql.empty() ? std::nullopt : std::optional{index.sql}};
  }
  for (const auto& [id, object] : schema.objects()) rows[id] = {"view", object.name, object.name, 0, object.sql};
  for (const auto& [id, trigger] : stored_triggers(schema)) rows[id] = {"trigger", trigger.name, trigger.table, 0, trigger.sql};
  std::vector<SchemaRow> ordered;
  ordered.reserve(rows.size());
  for (auto& [id, row] : rows) ordered.push_back(std::move(row));
  return ordered;
}

}  // namespace ddb::sql
