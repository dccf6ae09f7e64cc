#include "backup/prerequisites.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <variant>
#include <vector>

#include "sql/access/listing.hpp"
#include "sql/access/scopes.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/partition_tree.hpp"
#include "sql/schema_text/policy_text.hpp"
#include "sql/schema_text/record_text.hpp"
#include "sql/schema_text/row_security.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::backup {

namespace {

/// By its stored name, or as PostgreSQL's clients write it.
bool is_among(const std::set<sql::PossibleName>& names, const auto& object) {
  const sql::ObjectIdentity& identity = object.identity;
  return names.contains({"", sql::to_lower(object.name)}) ||
         names.contains({identity.schema == "public" ? "" : sql::to_lower(identity.schema), sql::to_lower(identity.name)});
}

/// The definition of a type or a function without its comment; empty: it is another object.
std::string meaning_of(const sql::SchemaObject& object) {
  return object.record && object.kind() != sql::ObjectKind::materialized_query
             ? sql::printed_record("it", {object.record->definition})
             : "";
}

}  // namespace

bool is_same_trigger(const sql::Trigger& one, const sql::Trigger& other) {
  const sql::TriggerDescriptor &a = descriptor_of(one), &b = descriptor_of(other);
  return a.function && b.function && a.relation == b.relation && one.identity.name == other.identity.name;
}

std::multiset<std::string> statements_of(const sql::Schema& schema, const sql::Access& roles, uint64_t id) {
  const std::vector<std::string> rights = sql::restoring_statements(schema, roles, id);
  std::multiset<std::string> all{rights.begin(), rights.end()};
  const std::string name{sql::stored_name_of_object(schema, id)};
  for (const sql::Trigger& trigger : sql::stored_triggers_on(schema, name)) all.insert(trigger.sql);
  if (const auto partition = sql::Partition::find(schema, name)) {
    const sql::TableDescriptor& root = descriptor_of(*schema.find_table(partition->root));
    for (const auto& check : root.checks)
      if (check.partition && check.partition->condition == partition->condition) all.insert(check.sql);
    for (const auto& key : root.foreign_keys)
      if (key.condition == partition->condition) all.insert(key.sql);
  }
  if (!schema.tables.contains(id)) return all.insert(schema.objects().at(id).sql), all;
  const sql::Table& table = schema.tables.at(id);
  all.insert(table.sql);
  for (const sql::Index& index : table.indexes) all.insert(index.sql);
  for (const std::string& owned : sql::sequences_of(schema, table))
    if (const sql::Table* const sequence = schema.find_table(owned); sequence != nullptr && sequence->id != id)
      all.merge(statements_of(schema, roles, sequence->id));
  return all;
}

Prerequisites::Object& Prerequisites::add(const sql::Schema& saved, uint64_t id, const std::set<sql::PossibleName>& names) {
  const Object blank{std::string{sql::stored_name_of_object(saved, id)}, sql::describe_object(saved, id)};
  Object& object = objects_.try_emplace(id, blank).first->second;
  if (saved.types.contains(id)) object.meaning = meaning_of(saved.types.at(id));
  if (!saved.tables.contains(id)) return object;
  const sql::Table& table = saved.tables.at(id);
  for (const sql::Column& column : table.columns) {
    if (!names.contains({"", sql::to_lower(column.name)})) continue;
    object.columns[column.id] = {column.name, column.type};
    const std::set<sql::PossibleName> words =
        saved.types.empty() ? std::set<sql::PossibleName>{} : sql::possible_names(column.type);
    for (const auto& [number, type] : saved.types)
      if (is_among(words, type) || type.name == descriptor_of(table).column(column.name).domain) add(saved, number, {});
  }
  return object;
}

void Prerequisites::add(const sql::Schema& saved, const std::string& name, std::string_view text) {
  if (const uint64_t id = saved.relation_id(name); id != 0)
    add(saved, id, sql::possible_names(text)).is_target = saved.tables.contains(id) || saved.views.contains(id);
}

void Prerequisites::add_called_by(const sql::Schema& saved, std::string_view text) {
  const std::set<sql::PossibleName> names = sql::possible_names(text);
  for (const sql::ObjectMap* const objects : {&saved.types, &saved.routines})
    for (const auto& [id, object] : *objects)
      if (is_among(names, object)) add(saved, id, names).meaning = meaning_of(object);
  for (const auto& [id, table] : saved.tables)
    if (is_among(names, table) && sql::Sequence::of(table)) add(saved, id, {});
}

void Prerequisites::add_named_by(const sql::Schema& saved, std::string_view text) {
  const std::set<sql::PossibleName> names = sql::possible_names(text);
  for (const auto& [id, table] : saved.tables)
    if (is_among(names, table)) add(saved, id, names);
  for (const sql::ObjectMap* const objects : {&saved.views, &saved.types, &saved.routines})
    for (const auto& [id, object] : *objects)
      if (is_among(names, object)) add(saved, id, names);
}

void Prerequisites::add_role(const sql::Access& saved, uint64_t id) {
  if (const sql::Role* const role = saved.find(id)) roles_[id] = role->name;
}

void Prerequisites::add_roles_of(const sql::Access& saved, const sql::Policy& policy) {
  for (const std::string& name : policy.roles)
    if (const sql::Role* const role = saved.find(name)) roles_[role->id] = name;
}

void Prerequisites::add_roles_of(const sql::Access& saved, const sql::Access& rights) {
  for (const sql::Owner& owner : rights.owners) add_role(saved, owner.role);
  for (const sql::Grant& grant : rights.grants) add_role(saved, grant.role);
  for (const sql::Revocation& revocation : rights.revocations) add_role(saved, revocation.role);
  for (const sql::DefaultGrant& grant : rights.defaults) add_role(saved, grant.maker), add_role(saved, grant.role);
}

std::map<uint64_t, std::string> Prerequisites::targets() const {
  std::map<uint64_t, std::string> names;
  for (const auto& [id, object] : objects_)
    if (object.is_target) names[id] = object.name;
  return names;
}

std::optional<std::string> Prerequisites::first_change(const sql::Access& present, bool has_same_ids) const {
  for (const auto& [id, name] : roles_) {
    const sql::Role* const same = has_same_ids ? present.find(id) : nullptr;
    if (same != nullptr && same->name != name) return fmt::format("role {} is called {} now", name, same->name);
    if (present.find(name) == nullptr) return "the cluster has no role " + name;
  }
  return std::nullopt;
}

std::optional<std::string> Prerequisites::first_change(const sql::Schema& present, bool has_same_ids,
                                                       const Returns& returns) const {
  const auto is_replaced = [&](sql::Policy now) {
    now.id = replaced_->second.id, now.table = replaced_->second.table;  // a rebuilt table gives it new ones
    return now == replaced_->second;
  };
  if (replaced_ && std::ranges::none_of(sql::policies_of(present, replaced_->first), is_replaced))
    return "the policy has changed since";
  for (const auto& [table, name] : policies_)
    if (std::ranges::contains(sql::policies_of(present, table), name, &sql::Policy::name))
      return fmt::format("table {} has a policy {} again", table, name);
  for (const sql::Trigger& saved : triggers_) {
    const std::string& relation = descriptor_of(saved).relation;
    for (const sql::Trigger* const other : sql::triggers_on(present, relation))
      if (is_same_trigger(saved, *other) && descriptor_of(saved).function != descriptor_of(*other).function)
        return fmt::format("table {} has a trigger {} again", relation, saved.identity.name);
  }
  for (const auto& [id, object] : objects_) {
    const std::string_view name_now = has_same_ids ? sql::stored_name_of_object(present, id) : "";
    if (!name_now.empty() && name_now != object.name) return fmt::format("{} is called {} now", object.described, name_now);
    const sql::Table* const table = present.find_table(object.name);
    const sql::SchemaObject* const other = present.find_object(object.name);
    if (table == nullptr && other == nullptr && !returns(object.name))
      return object.described + " has been renamed or dropped since";
    if (other != nullptr && !object.meaning.empty() && meaning_of(*other) != object.meaning)
      return object.described + " has changed since";
    if (table == nullptr) continue;
    for (const auto& [column, was] : object.columns) {
      const sql::Column* const now = table->find_column(was.name);
      if (now == nullptr || (!name_now.empty() && table->column(column) != nullptr && now->id != column))
        return fmt::format("column {} of {} has been renamed or dropped since", was.name, object.described);
      if (!sql::same_name(sql::without_affinity_suffix(now->type), sql::without_affinity_suffix(was.type)))
        return fmt::format("column {} of {} has another type now", was.name, object.described);
    }
  }
  return std::nullopt;
}

}  // namespace ddb::backup
