#include "sqlite/listed_statistics.hpp"

#include <fmt/format.h>

#include "sql/catalog/catalog.hpp"
#include "sql/read/list_table.hpp"
#include "sql/statistics/stored_statistics.hpp"

namespace ddb::sqlite {

namespace {

/// "1000 10 1": the table's rows, and how many of them share a value of the index's first column, of its first two, and so on.
void list_table_statistics(const sql::Table& table, const sql::TableStatistics& statistics, sql::ListRows& rows) {
  const size_t before = rows.size();
  const auto add_index = [&](const std::string& name, uint64_t id, const std::vector<sql::KeyColumn>& key) {
    std::string stat = std::to_string(statistics.rows);
    for (size_t count = 1; count <= key.size(); ++count) {
      const sql::Distribution* const only = key.size() == 1 ? statistics.find(key[0].column, key[0].expression) : nullptr;
      const uint64_t distinct = only != nullptr ? only->distinct + (only->nulls > 0 ? 1 : 0) : statistics.distinct(id, count);
      if (distinct == 0) return;
      stat += fmt::format(" {}", (statistics.rows + distinct - 1) / distinct);
    }
    rows.push_back({table.name, name, std::move(stat)});
  };
  for (const sql::Index& index : table.indexes)
    if (index.where.empty() && index.origin != sql::IndexOrigin::partitions) add_index(index.name, index.id, index.columns);
  if (table.clustering != sql::Clustering::rowid && !table.primary_key.empty())
    add_index(table.has_rowid() ? table.primary_key_index_name : table.name, 0, table.primary_key);
  if (rows.size() == before) rows.push_back({table.name, sql::Value{}, std::to_string(statistics.rows)});
}

}  // namespace

void list_statistics(sqlite3* inner, sql::Catalog& catalog) {
  sql::register_list_table(inner, "sqlite_stat1", "tbl, idx, stat", [&catalog]() -> Result<std::shared_ptr<const sql::ListRows>> {
    const auto stored = sql::StoredStatistics::list(catalog.meta());
    if (!stored) return std::unexpected(stored.error());
    const auto schema = catalog.schema();
    sql::ListRows rows;
    for (const auto& [id, listed] : *stored) {
      const auto table = schema->tables.find(id);
      const auto statistics = sql::StoredStatistics::decode_data(listed.data);
      if (table != schema->tables.end() && statistics && statistics->rows > 0)
        list_table_statistics(table->second, *statistics, rows);
    }
    return sql::list_of(std::move(rows));
  });
}

}  // namespace ddb::sqlite
