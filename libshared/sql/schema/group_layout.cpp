#include "sql/schema/group_layout.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace ddb::sql {

namespace {

/// A tenant that is also in the primary key has one collation in both places: a row omits the value if either part yields it.
/// A language's order is left out, because the tables without the tenant in their key would not have it.
KeyColumn tenant_part(const Table& table, uint32_t column) {
  const auto declared = std::ranges::find(table.primary_key, column, &KeyColumn::column);
  if (declared != table.primary_key.end() && !has_byte_equality(declared->type_order))
    return {column, declared->collation, false, {}, declared->type_order};
  return {column, table.column(column)->collation, false, {}};
}

}  // namespace

void enter_group(Table& table, TableGroup group, uint64_t& next_id) {
  group.key.clear();
  if (group.tenant != 0 && table.declared_key().front() != tenant_part(table, group.tenant)) {
    group.key = table.declared_key();
    group.key.insert(group.key.begin(), tenant_part(table, group.tenant));
  }
  table.group = std::move(group);
  if (!table.prepends_tenant()) return;
  if (table.primary_key.empty()) {
    table.clustering = Clustering::primary_key;  // SC20 keeps its rowids unique without an index
    return;
  }
  add_key_index(table, next_id++, "sqlite_autoindex_" + table.name + "_0");  // SQLite numbers its own from 1
}

void add_key_index(Table& table, uint64_t id, const std::string& name) {
  Index index{.id = id,
              .name = name,
              .sql = {},
              .unique = true,
              .origin = IndexOrigin::primary_key,
              .columns = table.primary_key,
              .where = {},
              .knows_generated = true};
  index.identity = {ObjectKind::index, table.identity.schema, index.name};
  const auto place = std::ranges::lower_bound(table.indexes, index.id, {}, &Index::id);
  table.indexes.insert(place, std::move(index));
}

void leave_group(Table& table) {
  if (!table.group) return;
  std::erase_if(table.indexes, [](const Index& index) { return index.origin == IndexOrigin::primary_key; });
  if (table.primary_key.empty()) table.clustering = Clustering::rowid;
  table.group.reset();
}

Result<void> inherit_group(Table& table, const Table& before, uint64_t& next_id) {
  if (!before.group) return {};
  if (const Column* const was = before.column(before.group->tenant)) {
    const Column* const is = table.column(was->id);
    if (is == nullptr || is->generated != Generated::no || tenant_part(table, is->id) != before.key_columns().front())
      return fail(Code::refused,
                  "column " + was->name + " is the tenant of table " + before.name + " in group " + before.group->name,
                  "take the table out first, with PRAGMA ungroup_tables");
  }
  uint64_t kept = before.key_index() != nullptr ? before.key_index()->id : 0;
  enter_group(table, *before.group, kept != 0 ? kept : next_id);
  return {};
}

std::vector<const Table*> grouped_copies(const Table& table) {
  std::vector<const Table*> copies;
  if (table.group) copies.push_back(&table);
  if (!table.second.empty() && table.second.front().group) copies.push_back(&table.second.front());
  return copies;
}

bool is_regrouping(const Table& table) { return !table.second.empty() && table.second.front().primary_key == table.primary_key; }

const Table& newer_copy(const Table& table) {
  return !table.second.empty() && table.second.front().rows > table.rows ? table.second.front() : table;
}

std::optional<TableGroup> group_to_rejoin(const Table& was, const Schema& after) {
  const Table* const is = was.group && !after.tables.contains(was.id) ? after.find_table(was.name) : nullptr;
  if (is == nullptr || is->group) return std::nullopt;
  TableGroup group{was.group->id, was.group->name};
  if (was.group->tenant == 0) return group;
  const Column* const tenant = is->find_column(was.column(was.group->tenant)->name);
  if (tenant == nullptr) return std::nullopt;
  group.tenant = tenant->id;
  return group;
}

std::vector<uint64_t> ended_groups(const Schema& before, const Schema& after) {
  std::set<uint64_t> groups, rejoined;
  for (const auto& [id, table] : before.tables)
    for (const Table* copy : grouped_copies(table))
      (!after.tables.contains(id) && after.find_table(table.name) != nullptr ? rejoined : groups).insert(copy->group->id);
  if (groups.empty()) return {};
  for (const uint64_t id : rejoined) groups.erase(id);
  for (const auto& [id, table] : after.tables)
    for (const Table* copy : grouped_copies(table)) groups.erase(copy->group->id);
  return {groups.begin(), groups.end()};
}

}  // namespace ddb::sql
