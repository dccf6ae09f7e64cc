#include "backup/renumbering.hpp"

#include <functional>
#include <memory>
#include <vector>

#include "codec/group_key.hpp"
#include "codec/key.hpp"
#include "sql/access/grants.hpp"

namespace ddb::backup {

namespace {

void each_table(sql::Schema& schema, const std::function<void(sql::Table&)>& visit) {
  const auto with_second = [&](sql::Table& table) {
    visit(table);
    for (sql::Table& second : table.second) visit(second);
  };
  for (const auto& entry : schema.tables) with_second(schema.tables.edit(entry.first));
  for (sql::OpenMigration& open : schema.open) {
    for (sql::Table& table : open.next.tables) with_second(table);
  }
}

/// Every field of a descriptor that holds the id of an object. The keys of the schema's maps are left alone.
void each_id(sql::Schema& schema, const std::function<void(uint64_t&)>& visit) {
  each_table(schema, [&](sql::Table& table) {
    visit(table.id);
    if (table.group) visit(table.group->id);
    if (table.rows != 0) visit(table.rows);
    if (table.primary_key_index != 0) visit(table.primary_key_index);
    for (sql::Index& index : table.indexes) visit(index.id);
  });
  for (const auto objects : sql::object_maps)
    for (auto& [id, object] : schema.*objects) visit(object.id);
  for (auto& [id, trigger] : schema.triggers) visit(trigger.id);
  for (auto& [id, policy] : schema.policies) visit(policy.id), visit(policy.table);
  for (sql::OpenMigration& open : schema.open) {
    for (sql::SchemaObject& object : open.next.objects) visit(object.id);
    for (sql::Trigger& trigger : open.next.triggers) visit(trigger.id);
    for (uint64_t& id : open.next.gone) visit(id);
    for (sql::Passage& passage : open.passages) visit(passage.table);
  }
}

template <class Map>
void sort_by_id(Map& objects) {
  Map sorted;
  for (const auto& [old_id, object] : objects) sorted.emplace(object.id, object);
  objects = std::move(sorted);
}

/// Rights on objects that were dropped go: their ids may mean others now.
sql::Access renumbered(sql::Access access, const std::map<uint64_t, uint64_t>& ids) {
  sql::renumber_objects(access, [&](uint64_t object) -> std::optional<uint64_t> {
    if (object == sql::the_database || object == sql::public_schema) return object;
    return ids.contains(object) ? std::optional{ids.at(object)} : std::nullopt;
  });
  return access;
}

}  // namespace

Renumbering::Renumbering(sql::Schema saved) : saved_{std::move(saved)} {
  each_id(saved_, [&](uint64_t& id) { ids_.emplace(id, 0); });
  each_table(saved_, [&](const sql::Table& table) {
    stored_.emplace(table.id, table.rows);
    for (const sql::Index& index : table.indexes) stored_.emplace(table.id, index.id);
  });
}

Bytes Renumbering::signature() const {
  Bytes all;
  for (const auto& [saved, id] : ids_) codec::append_key_prefix(all, 0, saved);
  for (const auto& [table, part] : stored_) codec::append_key_prefix(all, table, part);
  return all;
}

void Renumbering::begin_at(uint64_t first) {
  for (auto& [saved, id] : ids_) id = first++;
}

sql::Schema Renumbering::objects(uint64_t version, Timestamp now) const {
  sql::Schema schema = saved_;
  each_id(schema, [&](uint64_t& id) { id = ids_.at(id); });
  sort_by_id(schema.tables);
  for (const auto map : sql::object_maps) sort_by_id(schema.*map);
  sort_by_id(schema.triggers);
  sort_by_id(schema.policies);
  each_table(schema, [&](sql::Table& table) {
    table.version = version;
    table.since = now;
    table.readable.clear();
    for (sql::Index& index : table.indexes) index.moved = version;
  });
  for (sql::OpenMigration& open : schema.open) {
    open.gateways.clear();
    for (sql::Passage& passage : open.passages) passage.moved = version;
  }
  if (schema.access) schema.access = std::make_shared<const sql::Access>(renumbered(*schema.access, ids_));
  return schema;
}

std::optional<uint64_t> Renumbering::id(uint64_t saved) const {
  const auto found = ids_.find(saved);
  return found == ids_.end() ? std::nullopt : std::optional{found->second};
}

std::optional<Bytes> Renumbering::key(BytesView saved) const {
  if (codec::is_stored_in_group(saved)) {  // GR8
    const Bytes logical = codec::logical_key(saved);
    BytesView parts = logical;
    const auto was = codec::take_logical_prefix(parts);
    if (!was || !stored_.contains({was->table, was->index}) || !ids_.contains(was->group)) return std::nullopt;
    return codec::stored_key(
        codec::logical_prefix({ids_.at(was->group), ids_.at(was->table), ids_.at(was->index), was->hash}).append(parts));
  }
  uint64_t table = 0, part = 0;
  if (!codec::take_key_prefix(saved, table, part) || !stored_.contains({table, part})) return std::nullopt;
  Bytes key;
  codec::append_key_prefix(key, ids_.at(table), part == 0 ? 0 : ids_.at(part));
  key += saved;
  return key;
}

std::optional<Bytes> Renumbering::prefix(BytesView saved) const {
  for (const auto& [table, part] : stored_) {
    Bytes was, is;
    codec::append_key_prefix(was, table, 0);
    codec::append_key_prefix(is, ids_.at(table), 0);
    was.pop_back();
    is.pop_back();
    if (was == saved) return is;
  }
  if (auto moved = key(saved)) return moved;
  const bool is_tenant = codec::tenant_prefix(saved) == saved;
  const auto group = id(codec::take_group_prefix(saved));
  return group && (is_tenant || saved.empty()) ? std::optional{codec::group_prefix(*group).append(saved)} : std::nullopt;
}

}  // namespace ddb::backup
