#include "sql/catalog/past.hpp"

#include <algorithm>

namespace ddb::sql {

namespace {

/// SQLite makes the same of each stored row. A default is for new ones.
bool reads_alike(const Table& was, const Table& is) {
  const auto same = [](const Column& a, Column b) {
    b.default_sql = a.default_sql;
    return a == b;
  };
  return was.rows == is.rows && was.name == is.name && was.clustering == is.clustering && was.primary_key == is.primary_key &&
         was.rowid_alias == is.rowid_alias && was.strict == is.strict && std::ranges::equal(was.columns, is.columns, same);
}

void keep(Table& table, uint64_t rows_or_index, Timestamp since) {
  const auto at = std::ranges::find(table.readable, rows_or_index, &ReadableSince::rows_or_index);
  if (at == table.readable.end()) {
    table.readable.push_back({rows_or_index, since});
  } else {
    at->since = std::min(at->since, since);
  }
}

void keep_past(const Table& was, Table& is) {
  if (!reads_alike(was, is)) return;
  keep(is, is.rows, was.readable_since(was.rows));
  for (const Index& index : is.indexes) {
    const Index* const before = was.index(index.id);
    const bool is_same = before != nullptr && before->state == IndexState::public_ && index.state == IndexState::public_ &&
                         before->knows_generated == index.knows_generated;
    if (is_same) keep(is, index.id, was.readable_since(index.id));
  }
}

/// Where a migration has copies of rows they are all there.
bool is_filled(const OpenMigration& open) {
  return open.step == MigrationStep::serving || open.step == MigrationStep::closing || open.step == MigrationStep::leaving;
}

}  // namespace

void stamp(const Schema& before, Schema& after, Timestamp now) {
  const auto changed = [&](Table& table) {
    if (table.version != after.version) return;
    table.since = now;
    table.readable.clear();
    if (const auto was = before.tables.find(table.id); was != before.tables.end()) keep_past(was->second, table);
    for (const OpenMigration& open : before.open) {
      const auto was = std::ranges::find(open.next.tables, table.id, &Table::id);
      if (was != open.next.tables.end() && is_filled(open)) keep_past(*was, table);
    }
  };
  for (const auto& [id, table] : after.tables)
    if (table.version == after.version) changed(after.tables.edit(id));
  for (OpenMigration& open : after.open) std::ranges::for_each(open.next.tables, changed);
}

}  // namespace ddb::sql
