#include "sql/schema_text/identities.hpp"

#include <algorithm>
#include <set>
#include <vector>

#include "base/assert.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/old_definitions.hpp"
#include "sql/schema_text/sequence_text.hpp"
#include "sql/schema_text/stored_names.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

namespace {

ObjectKind kind_of_index(const Table& table, const Index& index) {
  const IndexDescriptor& declared = descriptor_of(index);
  if (index.origin == IndexOrigin::unique || declared.is_constraint() || declared.is_deferrable() || declared.exclusion)
    return ObjectKind::constraint;
  return index.identity.kind == ObjectKind::unstated ? implied_kind(table, index) : index.identity.kind;
}

ObjectPlace place_for(const Schema& schema, uint64_t id, std::string_view stored) {
  const ObjectPlace place = implied_place(schema, stored);
  return place.schema.empty() || (place.schema == temporary_schema && id < temporary_ids) ? ObjectPlace{"public", stored} : place;
}

std::string_view bare_stored_name(const SchemaObject& object) {
  return is_routine(object) ? without_arguments(object.name) : object.name;
}

class Identifier {
 public:
  explicit Identifier(Schema& schema) : schema_{schema} {}

  void run(const ObjectMap& namespaces_before) {
    DDB_ASSERT(!schema_.names.known);  // a sealed schema does not change
    file_by_kind();
    for (const auto& [id, space] : namespaces_before)
      if (!schema_.namespaces.contains(id) || schema_.namespaces.at(id).name != space.name)
        changed_namespaces_.insert(to_lower(space.identity.name));
    for (ObjectMap* const objects : {&schema_.views, &schema_.types, &schema_.routines})
      for (auto& [id, object] : *objects)
        if (is_due(object)) object.identity = identity_for(object.kind(), id, bare_stored_name(object));
    for (const auto& [id, table] : schema_.tables)
      if (has_due_parts(table)) identify(schema_.tables.edit(id));
    for (auto& [id, trigger] : schema_.triggers) {
      if (trigger.identity.kind == ObjectKind::unstated) trigger.identity = implied_identity(trigger);
      if (trigger.identity.schema.empty() || is_in_changed_namespace(trigger.table))
        trigger.identity.schema = identity_for(ObjectKind::table, id, trigger.table).schema;
    }
  }

 private:
  /// Until now, an object without a kind has been among the views, as it is to SQLite.
  void file_by_kind() {
    std::vector<SchemaObject> unfiled;
    for (const auto& [id, object] : schema_.views)
      if (object.kind() == ObjectKind::unstated) unfiled.push_back(object);
    for (SchemaObject& object : unfiled) {
      object.identity = {descriptor_of(object).kind};
      if (const auto* const extension = object_as<ExtensionDescriptor>(object))
        object.identity = {ObjectKind::extension, "public", extension->name};
      if (const auto* const space = object_as<NamespaceDescriptor>(object)) {
        object.identity.name = space->name;
        changed_namespaces_.insert(to_lower(space->name));
      }
      schema_.put(std::move(object));
    }
  }

  bool is_in_changed_namespace(std::string_view stored) const {
    return !changed_namespaces_.empty() && changed_namespaces_.contains(to_lower(implied_schema(stored)));
  }

  template <class Object>
  bool is_due(const Object& object) const {
    return object.identity.schema.empty() || is_in_changed_namespace(object.name);
  }

  bool has_due_parts(const Table& table) const {
    return is_due(table) || std::ranges::any_of(table.indexes, [&](const Index& index) { return is_due(index); });
  }

  ObjectIdentity identity_for(ObjectKind kind, uint64_t id, std::string_view stored) const {
    const ObjectPlace place = place_for(schema_, id, stored);
    return {kind, std::string{place.schema}, std::string{place.name}};
  }

  void identify(Table& table) const {
    if (is_due(table))
      table.identity = identity_for(Sequence::of(table) ? ObjectKind::sequence : ObjectKind::table, table.id, table.name);
    for (Index& index : table.indexes) {
      if (is_due(index)) index.identity = identity_for(kind_of_index(table, index), table.id, index.name);
      index.identity.schema = table.identity.schema;
    }
    for (Table& second : table.second) identify(second);
  }

  Schema& schema_;
  std::set<std::string> changed_namespaces_;  // in lower case
};

}  // namespace

void identify_objects(Schema& schema, const ObjectMap& namespaces_before) { Identifier{schema}.run(namespaces_before); }

std::string misplaced_object(const Schema& schema) {
  for (const auto& [id, table] : schema.tables)
    if (place_for(schema, id, table.name).schema != table.identity.schema) return table.name;
  for (const ObjectMap* const objects : {&schema.views, &schema.types, &schema.routines})
    for (const auto& [id, object] : *objects)
      if (place_for(schema, id, bare_stored_name(object)).schema != object.identity.schema) return object.name;
  return {};
}

Result<void> check_stated_schemas(const Schema& before, const Schema& after, const StatedSchema& stated) {
  Result<void> fits;
  const auto check = [&](const auto& object, const std::string& stored) {
    const std::string_view wanted = stated(stored);
    if (wanted.empty() || wanted == temporary_schema || same_name(wanted, object.identity.schema)) return;
    if (before.find_table(object.name) != nullptr || before.find_object(object.name) != nullptr) return;
    if (wanted != "public" && after.find_namespace(wanted) == nullptr)
      fits = fail(SqlState::invalid_schema_name, "schema \"" + std::string{wanted} + "\" does not exist");
    else fits = fail(SqlState::serialization_failure, "another transaction has created a schema", "run the statement again");
  };
  if (!stated) return fits;
  for (const auto& [id, table] : after.tables) check(table, table.name);
  for (const ObjectMap* const objects : {&after.views, &after.types, &after.routines})
    for (const auto& [id, object] : *objects) check(object, std::string{bare_stored_name(object)});
  return fits;
}

std::string new_namespace(const Schema& schema, const std::string& name) {
  std::vector<std::string> outside;
  const auto add = [&](std::string_view stored) {
    if (same_name(implied_schema(stored), name)) outside.emplace_back(stored);
  };
  for (const auto& [id, table] : schema.tables) {
    add(table.name);
    for (const Index& index : table.indexes) add(index.name);
    for (const TableDescriptor::Column& column : descriptor_of(table).columns) add(column.sequence.name);
  }
  for (const auto& [id, object] : schema.objects()) add(bare_stored_name(object));
  return with_names_outside(NamespaceDescriptor{name}.encode(), outside);
}

}  // namespace ddb::sql
