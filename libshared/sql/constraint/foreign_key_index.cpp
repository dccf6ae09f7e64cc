#include "sql/constraint/foreign_key_index.hpp"

#include <utility>

#include "sql/constraint/key_order.hpp"

namespace ddb::sql {

ForeignKeyIndex::ForeignKeyIndex(const Schema& schema, const ForeignKeyIndex* earlier) {
  if (earlier != nullptr) numbers_ = earlier->numbers_;
  std::vector<ForeignKey> own = foreign_keys(schema);
  at_once = parents_that_show(schema, own);
  add(std::move(own));
  // SE17: anybody can write the mark, so that of a parent does not turn off the key of another owner.
  for (auto& [table, roles] : by_table[false]) {
    if (!descriptor_of(schema.tables.at(table)).ignores_keys) continue;
    const auto is_off = [&, parent = table](const ConstraintId& id) {
      return !schema.access || schema.access->owner_of(id.child) == schema.access->owner_of(parent) ||
             descriptor_of(schema.tables.at(id.child)).ignores_keys;
    };
    roles.as_child.clear();
    std::erase_if(roles.as_parent, is_off);
  }
  if (schema.beyond != nullptr) add(keys_beyond(schema, *schema.beyond));
}

/// By the columns that refer: the parent may be renamed, or come later.
size_t ForeignKeyIndex::number_of(const ForeignKey& key) {
  std::string columns = std::to_string(key.beyond) + " " + std::to_string(key.child->id);
  for (const size_t column : key.child_columns) columns += " " + std::to_string(key.child->columns[column].id);
  size_t number = numbers_.try_emplace(columns, numbers_.size()).first->second;
  while (keys.contains({key.beyond, key.child->id, number}))
    number = numbers_.try_emplace(columns += " again", numbers_.size()).first->second;
  return number;
}

void ForeignKeyIndex::add(std::vector<ForeignKey> more) {
  for (ForeignKey& key : more) {
    auto& roles = by_table[key.beyond];
    const ConstraintId id{key.beyond, key.child->id, number_of(key)};
    roles[key.child->id].as_child.push_back(id);
    if (key.parent != nullptr) (key.mismatch ? roles[key.parent->id].as_mismatch : roles[key.parent->id].as_parent).push_back(id);
    keys.emplace(id, std::move(key));
  }
}

}  // namespace ddb::sql
