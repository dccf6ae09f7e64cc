#include "sql/schema_text/identities.hpp"

#include <algorithm>
#include <set>
#include <vector>

#include "base/assert.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/old_definitions.hpp"
#include "sql/schema_text/record_text.hpp"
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

bool states_namespace(const StatedIdentities& stated) {
  return std::ranges::any_of(stated, [](const StatedIdentity& one) { return one.identity.kind == ObjectKind::schema; });
}

class Identifier {
 public:
  Identifier(Schema& schema, const StatedIdentities& stated) : schema_{schema}, stated_{stated} {}

  void run(const ObjectMap& namespaces_before) {
    DDB_ASSERT(!schema_.names.known);  // a sealed schema does not change
    file_by_kind();
    for (ObjectMap* const objects : {&schema_.views, &schema_.types, &schema_.routines})
      for (auto& [id, object] : *objects) read_record(object);
    for (const auto& [id, space] : namespaces_before)
      if (!schema_.namespaces.contains(id) || schema_.namespaces.at(id).name != space.name)
        changed_namespaces_.insert(to_lower(space.identity.name));
    if (states_namespace(stated_)) changed_namespaces_.clear();
    for (ObjectMap* const objects : {&schema_.views, &schema_.types, &schema_.routines, &schema_.collations})
      for (auto& [id, object] : *objects)
        if (is_due(object)) object.identity = placed(object.kind(), stated_for(object), id, bare_stored_name(object));
    for (const auto& [id, table] : schema_.tables)
      if (has_due_parts(table)) identify(schema_.tables.edit(id));
    for (auto& [id, trigger] : schema_.triggers)
      if (trigger.identity.schema.empty() || is_in_changed_namespace(trigger.table)) identify(trigger);
  }

 private:
  using Stated = std::optional<ObjectIdentity>;

  Stated stated_for(const SchemaObject& object) const {
    Stated relation = find_stated(stated_, NameGroup::relations, object.name);
    const bool has_arguments = without_arguments(object.name) != object.name;
    if (!has_arguments || (relation && !is_routine(object))) return relation;
    return find_stated(stated_, NameGroup::routines, without_arguments(object.name));
  }

  /// Until now, an object without a kind has been among the views, as it is to SQLite.
  void file_by_kind() {
    std::vector<SchemaObject> unfiled;
    for (const auto& [id, object] : schema_.views)
      if (object.kind() == ObjectKind::unstated) unfiled.push_back(object);
    for (SchemaObject& object : unfiled) {
      const Stated stated = stated_for(object);
      const bool has_kind = stated && stated->kind >= ObjectKind::view;
      object.identity = {has_kind ? stated->kind : descriptor_of(object).kind};
      if (const auto* const extension = object_as<ExtensionDescriptor>(object))
        object.identity = has_kind ? *stated : ObjectIdentity{ObjectKind::extension, "public", extension->name};
      if (const auto* const space = object_as<NamespaceDescriptor>(object)) {
        object.identity.name = has_kind ? stated->name : space->name;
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

  /// A client may spell a schema in another case.
  ObjectIdentity placed(ObjectKind kind, const Stated& stated, uint64_t id, std::string_view stored) const {
    if (stated && !stated->schema.empty()) {
      const SchemaObject* const space = stated->schema == "public" ? nullptr : schema_.find_namespace(stated->schema);
      return {kind, space != nullptr ? space->identity.name : stated->schema, stated->name};
    }
    const ObjectPlace place = place_for(schema_, id, stored);
    return {kind, std::string{place.schema}, std::string{place.name}};
  }

  void identify(Table& table) const {
    if (is_due(table)) {
      const Stated stated = find_stated(stated_, NameGroup::relations, table.name);
      ObjectKind kind = stated ? stated->kind : ObjectKind::unstated;
      if (kind != ObjectKind::table && kind != ObjectKind::sequence)
        kind = Sequence::of(table) ? ObjectKind::sequence : ObjectKind::table;
      table.identity = placed(kind, stated, table.id, table.name);
    }
    for (Index& index : table.indexes) {
      if (is_due(index)) identify(index, table);
      index.identity.schema = table.identity.schema;
    }
    for (Table& second : table.second) identify(second);
  }

  void identify(Index& index, const Table& table) const {
    Stated stated = find_stated(stated_, NameGroup::relations, index.name);
    if (!stated) stated = named_after(table.name, table.identity.place(), index.name);
    if (stated && (stated->kind == ObjectKind::index || stated->kind == ObjectKind::constraint))
      index.identity.kind = stated->kind;
    index.identity.kind = kind_of_index(table, index);
    index.identity.name = stated ? stated->name : std::string{place_for(schema_, table.id, index.name).name};
  }

  void identify(Trigger& trigger) const {
    if (const Stated stated = find_stated(stated_, NameGroup::triggers, trigger.name)) trigger.identity = *stated;
    else if (trigger.identity.kind == ObjectKind::unstated) trigger.identity = implied_identity(trigger);
    if (const Table* const table = schema_.find_table(trigger.table)) trigger.identity.schema = table->identity.schema;
    else if (const View* const view = schema_.find_view(trigger.table)) trigger.identity.schema = view->identity.schema;
    else trigger.identity.schema = place_for(schema_, trigger.id, trigger.table).schema;
  }

  Schema& schema_;
  const StatedIdentities& stated_;
  std::set<std::string> changed_namespaces_;  // in lower case
};

}  // namespace

void identify_objects(Schema& schema, const ObjectMap& namespaces_before, const StatedIdentities& stated) {
  Identifier{schema, stated}.run(namespaces_before);
}

void identify_with_namespaces(Schema& schema) {
  std::set<std::string> names;
  for (const auto& [id, object] : schema.objects()) names.emplace(implied_schema(without_arguments(object.name)));
  for (const std::string& name : names)
    if (!name.empty()) schema.put({.id = schema.next_id++, .name = name + ".", .sql = NamespaceDescriptor{name}.encode()});
  identify_objects(schema);
}

std::string misplaced_object(const Schema& schema) {
  for (const auto& [id, table] : schema.tables)
    if (place_for(schema, id, table.name).schema != table.identity.schema) return table.name;
  for (const ObjectMap* const objects : {&schema.views, &schema.types, &schema.routines, &schema.collations})
    for (const auto& [id, object] : *objects)
      if (place_for(schema, id, bare_stored_name(object)).schema != object.identity.schema) return object.name;
  return {};
}

Result<void> check_stated_places(const Schema& before, const Schema& after, const StatedIdentities& stated) {
  Result<void> fits;
  const bool adds_namespace = after.namespaces.size() > before.namespaces.size();
  const auto check = [&](const auto& object, const auto& earlier, std::string_view stored) {
    const std::string& own = object.identity.schema;
    const auto was = earlier.find(object.id);
    const bool keeps_name = was != earlier.end() && was->second.name == object.name;
    if ((keeps_name && !adds_namespace) || place_for(after, object.id, stored).schema == own) return;
    if (own != "public" && after.find_namespace(own) == nullptr)
      fits = fail(SqlState::invalid_schema_name, "schema \"" + own + "\" does not exist");
    else
      fits = fail(SqlState::serialization_failure, "another transaction has changed what " + object.name + " means",
                  "run the statement again");
  };
  if (stated.empty()) return fits;
  for (const auto& [id, table] : after.tables) check(table, before.tables, table.name);
  for (const auto objects : {&Schema::views, &Schema::types, &Schema::routines, &Schema::collations})
    for (const auto& [id, object] : after.*objects) check(object, before.*objects, bare_stored_name(object));
  return fits;
}

bool can_name_namespace(const std::string& name) { return implied_schema(name + ".") == name; }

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
